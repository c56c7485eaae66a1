// What becomes of text and files that are typed or pasted.

import assert from "node:assert/strict";
import { meansFiles } from "../../Sources/Web/app/features/composer/clipboard.js";
import { cardIn, phoneLink } from "../../Sources/Web/app/features/contacts/card.js";
import { readVCards, writeVCard } from "../../Sources/Web/app/features/contacts/vcard.js";
import { positionIn } from "../../Sources/Web/app/features/location/position.js";
import { excess } from "../../Sources/Web/app/lib/limits.js";
import { tidy } from "../../Sources/Web/app/lib/text.js";

Deno.test("limits count code points or bytes, as the server does", () => {
  assert.equal(excess("a".repeat(2_224), { characters: 2_000 }), 224);
  assert.deepEqual([64, 65].map((count) => excess("😀".repeat(count), { characters: 64 })), [0, 1]);
  assert.deepEqual([85, 86, 90].map((count) => excess("語".repeat(count), { bytes: 256 })), [0, 1, 5]);
  assert.equal(excess("a😀😀", { bytes: 6 }), 1);
});

Deno.test("a reader shows all that a field accepts", () => {
  const name = "𠮷".repeat(100);
  assert.equal(positionIn(JSON.stringify({ latitude: 1, longitude: 1, name: name + "x" })).name, name);
  assert.equal(cardIn(JSON.stringify({ name })).name, name);
});

Deno.test("a text keeps its indentation and its empty cells", () => {
  for (const text of ["\tQ1\tQ2\nNorth\t1\t", "  a:\n    b", "    return 1", "\tone\t", "\u3000┌┐\n\u3000└┘"]) {
    assert.equal(tidy(text), text);
    assert.equal(tidy(`\n \n${text}\n \n`), text);
  }
  assert.deepEqual([" hi ", "  hi\t\n", " \t\n"].map(tidy), ["hi", "hi", ""]);
});

/** @param {string[]} names */
const clipboard = (names, text, page = "") => ({
  files: names.map((name) => ({ name, type: name.endsWith(".png") ? "image/png" : "" })),
  getData: (type) => ({ "text/plain": text, "text/html": page })[type] ?? "",
});

Deno.test("a file that was copied with its name or path is attached", () => {
  for (
    const [names, text, page] of [
      [["image.png"], ""],
      [["a b.png", "c.png"], "a b.png\rc.png"],
      [["Cafe\u0301 1:2.png"], "Café 1/2"],
      [["a.png"], '"C:\\Users\\Ida\\a.png"'],
      [["100%.png", "b.png"], "/home/ida/100%.png\n/home/ida/b.png"],
      [["für dich.png"], "file:///home/ida/f%C3%BCr%20dich.png\r\n"],
      [["a.png"], "x-special/nautilus-clipboard\ncopy\nfile:///tmp/a.png\n"],
      [["Report.pdf"], "Bericht"],
      [["image.png"], "https://example.org/cat.jpg", '<meta charset="utf-8"><img src="https://example.org/cat.jpg">'],
    ]
  ) assert.ok(meansFiles(clipboard(names, text, page)), text);
});

Deno.test("text with a picture of it stays text", () => {
  for (
    const [text, page] of [
      ["\tQ1\nNorth\t1\n"],
      ["42"],
      ["image.png", "<table><tr><td>image.png</td></tr></table>"],
      ["See image.png"],
      ["https://example.org", '<p><img src="a.png">https://example.org</p>'],
    ]
  ) assert.ok(!meansFiles(clipboard(["image.png"], text, page)), text);
  assert.ok(!meansFiles(clipboard([], "a.png")));
});

Deno.test("numbers with extensions and pauses can be dialled", () => {
  for (
    const [written, link] of Object.entries({
      "+49 30 1234;ext=12": "+49301234;ext=12",
      "tel:+1-555-0100;EXT=1-2;tgrp=a": "+15550100;ext=12",
      "(555) 0100 x12": "5550100;ext=12",
      "555 0100, ext. 12": "5550100;ext=12",
      "+7 495 123-45-67 (доб. 12)": "+74951234567;ext=12",
      "03-1234-5678 内線１２": "0312345678;ext=12",
      "555 0100,,2#,456": "5550100,,2%23,456",
      "555 0100;12%23": "5550100;12%23",
      "555-0100x25,455": "5550100;25,455",
      "555-0100;ext=77#": "5550100;77%23",
      "555-0100p12w3": "5550100,12;3",
      "+15550100;postd=pp22": "+15550100,,22",
      "555-0100;phone-context=+1-914": "+19145550100",
      "7042;phone-context=example.org": "7042;phone-context=example.org",
    })
  ) assert.equal(phoneLink(written), "tel:" + link);
  for (const other of ["*21*555#;ext=1", "555*21#", ",123", "555 0100;ext=", "555 0100,<b>", "0800 CALL 123"]) {
    assert.equal(phoneLink(other), undefined, other);
  }
});

Deno.test("extensions and pauses pass through vCards", () => {
  const read = (text) => readVCards(new TextEncoder().encode(text))[0];
  const card = read("BEGIN:VCARD\nTEL;VALUE=uri:tel:+1-555-0100;ext=12\nTEL:555 0100\\,\\,7\\;8\nEND:VCARD");
  assert.deepEqual(card.phones.map(phoneLink), ["tel:+15550100;ext=12", "tel:5550100,,7;8"]);
  assert.deepEqual(read(writeVCard(card)).phones, card.phones);
});
