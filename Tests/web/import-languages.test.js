// Exports from phones in other languages, and archives from other programs.

import assert from "node:assert/strict";
import { draftOf, isExport, openExport } from "../../Sources/Web/app/features/import/export-file.js";
import { crc32 } from "../../Sources/Web/app/lib/zip.js";
import { allLocales, EVERY_HOUR, exportsOf, faultsIn } from "./export-locales.js";

const SURROUNDINGS = { now: Date.UTC(2026, 0), usualOrder: "dmy", serverBytesMax: 1e8 };
const L = "\u200e", ANDROID = "14/03/2024, 21:05 - ", IOS = "[14/03/2024, 21:05:33] ";
const NO_FAULTS = { refused: [], wrong: [] };

/** @param {File | string[]} input */
async function read(input, name = "chat.txt") {
  const opened = await openExport(input instanceof File ? input : new File([input.join("\n")], name), SURROUNDINGS);
  return draftOf(opened, opened.orders[0], "UTC");
}

/** @param {string[]} lines */
const refusal = (...lines) => read(lines).then(() => "accepted", ({ code }) => code);
/** @param {{ time: number }} entry */
const minuteOf = ({ time }) => new Date(time).toISOString().slice(0, 16);
/** @param {string} text */
const utf8 = (text) => [...new TextEncoder().encode(text)];
/** @param {number} length @param {number[]} values */
const little = (length, ...values) =>
  values.flatMap((value) => Array.from({ length }, (_, at) => Math.floor(value / 256 ** at) % 256));

/** @typedef {{ path: string | number[], content?: string, extra?: number[] }} Packed */

/** As a program that streams: ZIP64, sizes after the data, and no UTF-8 flag. @param {Packed[]} files */
async function packed(files, name = "export.zip") {
  const body = [], directory = [], UNKNOWN = 0xffff_ffff;
  for (const { path, content = "", extra = [] } of files) {
    const bytes = typeof path === "string" ? utf8(path) : path, blob = new Blob([content]);
    const data = await new Response(blob.stream().pipeThrough(new CompressionStream("deflate-raw"))).bytes();
    const crc = await crc32(blob) >>> 0, fields = little(2, 45, 8, 8, 0, 0);
    const extras = [...extra, ...little(2, 1, 24), ...little(8, blob.size, data.length, body.length)];
    directory.push(...little(4, 0x02014b50), 45, 0, ...fields, ...little(4, crc, UNKNOWN, UNKNOWN));
    directory.push(...little(2, bytes.length, extras.length, 0, 0, 0), ...little(4, 0, UNKNOWN), ...bytes, ...extras);
    body.push(...little(4, 0x04034b50), ...fields, ...little(4, 0, 0, 0), ...little(2, bytes.length, 0), ...bytes);
    body.push(...data, ...little(4, 0x08074b50, crc), ...little(8, data.length, blob.size));
  }
  const end = [
    [...little(4, 0x06064b50, 44, 0, 0, 0, 0), ...little(8, files.length, files.length, directory.length, body.length)],
    [...little(4, 0x07064b50, 0), ...little(8, body.length + directory.length), ...little(4, 1)],
    little(4, 0x06054b50, 0, UNKNOWN, UNKNOWN, UNKNOWN).concat(0, 0),
  ];
  return new File([new Uint8Array([body, directory, ...end].flat())], name);
}

/** Each entry's text, its file's name and that file's content. @param {string[]} messages @param {Packed[]} files */
async function attached(messages, files, chat = "_chat.txt") {
  const content = messages.map((text) => `${ANDROID}Ida: ${text}`).join("\n");
  const { entries, packs } = await read(await packed([{ path: chat, content }, ...files]));
  return Promise.all(entries.map(async ({ text, fileName }) => {
    const file = await packs.flat().find(({ name }) => name === fileName)?.read();
    return file ? [text, fileName, await file.text()] : [text];
  }));
}

for (
  const header of [
    "14/3/24, 9:05 μ.μ. - ",
    "14/3/24, 9:05 PTG - ",
    "2024-03-14 9:05 em - ",
    "14.03.2024 ÖS 9:05 - ",
    "[21:05:33, 14/3/24] ",
    "9:05 CH, 14/3/24 - ",
    "14.03.24 г., 21:05 - ",
    "[14.03.24 г., 9:05:33 ч. сл.об.] ",
    "2024-03-14 21 h 05 - ",
    "[2024-03-14, 21 h 05 min 33 s] ",
    "14/3/67 21:05 น. - ",
    "[14/3/2567 BE, 21:05:33] ",
    "[R6/03/14 21:05:33] ",
    "[令和6/03/14 21:05:33] ",
    "[民國113/3/14 晚上9:05:33] ",
    "۱۴۰۲/۱۲/۲۴،\u200f ۲۱:۰۵ - ",
    "[14/3/2024 م، 9:05:33 م] ",
    "14.03.2024 r., 21:05 - ",
    "2024년 3월 14일 오후 9:05 - ",
    "၁၄/၃/၂၄ ၂၁:၀၅ - ",
    "𞥑𞥔/𞥓/𞥒𞥐𞥒𞥔 𞥒𞥑:𞥐𞥕 - ",
    "14/03/24, 21:05 zq. - ",
    "14.03.24 9:05:33 nachm.: ",
    "14. 3. 2024. 21:05:33 ",
  ]
) {
  Deno.test(`the header ${header}`, async () => {
    const { entries } = await read([header + "Ida: hi"]);
    assert.deepEqual(entries.map((each) => [minuteOf(each), each.name, each.text]), [[
      "2024-03-14T21:05",
      "Ida",
      "hi",
    ]]);
  });
}

Deno.test("words that browsers' data no longer has", async () => {
  const { entries } = await read([
    "14/3/67 9:05 น. - Ida: a",
    "14/3/67 傍晚6:05 - Ida: b",
    "15/3/67 午夜12:00 - Ida: c",
  ]);
  assert.deepEqual(entries.map(minuteOf), ["2024-03-14T09:05", "2024-03-14T18:05", "2024-03-15T00:00"]);
});

Deno.test("parts of the day that were longer in older data", async () => {
  const times = ["12:05 vorm.", "3:05 vorm.", "12:05 nachm.", "11:05 nachm.", "11:05 da tarde", "4:05 at night"];
  const { entries } = await read(times.map((time) => `14.03.2024, ${time} - Ida: hi`));
  assert.deepEqual(entries.map((entry) => minuteOf(entry).slice(11, 13)), ["00", "03", "12", "23", "23", "04"]);
});

Deno.test("every locale is read, at every hour and from one hour alone", async () => {
  const locales = allLocales();
  assert.ok(locales.length > 100);
  for (const hours of [EVERY_HOUR, [21]]) assert.deepEqual(await faultsIn(exportsOf(locales, hours)), NO_FAULTS);
});

Deno.test("a calendar is converted, or refused with advice", async () => {
  const locales = ["en", "en-GB", "de", "ja", "th", "zh-TW", "ar", "fa", "tr", "am"];
  for (const calendar of ["buddhist", "japanese", "persian", "roc"]) {
    assert.deepEqual(await faultsIn(exportsOf(locales, [9, 21], calendar)), NO_FAULTS);
  }
  for (const calendar of ["islamic-umalqura", "hebrew", "ethiopic", "coptic", "indian"]) {
    const all = exportsOf(locales, [9, 21], calendar), { refused } = await faultsIn(all);
    assert.equal(refused.filter((each) => each.endsWith("(no_dates)")).length, all.length, calendar);
  }
  const { entries } = await read(["[H31/04/30 10:00:00] Ida: a", "[R1/05/01 10:00:00] Tom: b"]);
  assert.deepEqual(entries.map(minuteOf), ["2019-04-30T10:00", "2019-05-01T10:00"]);
  assert.equal(await refusal("14/9/45, 21:05 - Ida: hi"), "no_dates");
  assert.equal(await refusal("Mar 14, 2014, 9:05 PM - Ida: hi"), "no_dates");
});

Deno.test("unknown parts of the day are read only if the order of the messages proves them", async () => {
  /** @param {string} times */
  const lines = (times) => times.split(",").map((time) => `${time.replace(" ", "/3/24 ")} - Ida: hi`);
  const { entries } = await read(lines("13 8:00 qy,14 9:05 zq,14 9:05 qy,15 12:10 zq,15 12:10 qy"));
  assert.deepEqual(entries.map((entry) => minuteOf(entry).slice(11)), ["20:00", "09:05", "21:05", "00:10", "12:10"]);
  assert.equal(await refusal(...lines("14 9:05 qy")), "no_times");
  assert.equal(await refusal(...lines("14 9:05 zq,15 9:05 qy")), "no_times");
  assert.equal(await refusal(...lines("14 9:05 zq,14 9:06 qy,14 9:07 zq,15 9:05 zq,15 9:06 qy")), "no_times");
  assert.equal(await refusal(...lines("14 9:05 晚上,15 9:05 qy")), "no_times");
});

Deno.test("a date in a message is not a header", async () => {
  const text = [
    "Plans:",
    "15/03/2024, 10:30 sharp - Place: here",
    "15/03/2024 10 to 12 - Lunch: there",
    "am 15/03/2024, 10:30 - Probe: dort",
    "10:30, 15/03/2024 - Tom: pasted",
  ].join("\n");
  assert.deepEqual((await read([`${ANDROID}Ida: ${text}`])).entries.map((entry) => entry.text), [text]);
  assert.equal(await isExport(new File(["14/03/2024 10:30 sharp - be there"], "notes.txt")), false);
  assert.equal(await refusal("Agenda", "Monday 10:30 - Topic: money"), "not_export");
});

Deno.test("a notice with a colon has no author", async () => {
  const notices = [
    "Tom added you to a group in the community: Choir",
    "You joined a group via invite in the community: Choir",
    "Tom hat dich zu einer Gruppe in der Community hinzugefügt: Choir",
    "Том добавил вас в группу в сообществе: Хор",
    "Tom 已将你添加到以下社群中的一个群组: Choir",
  ];
  const names = ["Maria de los Angeles de la Cruz", "Tom from the gym", "محمد بن عبد الله بن سعيد", "+1 555 010 0000"];
  const talker = "the man who fixed the roof";
  const lines = [...notices, ...[...names, talker].map((name) => name + ": hi"), talker + ": bye"];
  const draft = await read(lines.map((line) => ANDROID + line));
  assert.deepEqual(draft.entries.filter(({ name, note }) => !name && note).map(({ text }) => text), notices);
  assert.deepEqual(draft.names, [...names, talker]);
});

Deno.test("on iOS, an author needs no space after the colon", async () => {
  const { names } = await read(["Ida:hi", "Tom set the time to 10:30"].map((line) => IOS + line));
  assert.deepEqual(names, ["Ida"]);
});

Deno.test("the mark of an edit, in any language", async () => {
  /** @param {string} header @param {string[]} lines */
  const texts = async (header, ...lines) =>
    (await read(lines.map((line) => header + line))).entries.map(({ text, edited }) => edited ? [text] : text);
  for (
    const mark of ["Ce message a été modifié", "Dit bericht is bewerkt", "Сообщение изменено", "Bu mesaj düzenlendi"]
  ) {
    assert.deepEqual(await texts(ANDROID, `Ida: hi <${mark}>`), [["hi"]]);
  }
  const unlisted = "<Ujumbe huu umehaririwa>";
  assert.deepEqual(await texts(IOS, `Ida: a ${L}${unlisted}`), [["a"]]);
  assert.deepEqual(await texts(ANDROID, `Ida: a ${unlisted}`, `Tom: b ${unlisted}`, `Ida: c ${unlisted}`), [["a"], [
    "b",
  ], ["c"]]);
  const kept = [
    "Dear <Your name here>",
    "a <Media omitted>",
    "b <Media omitted>",
    "c <Media omitted>",
    "<Media omitted>",
  ];
  assert.deepEqual(await texts(ANDROID, ...kept.map((text, at) => `${at % 2 ? "Ida" : "Tom"}: ${text}`)), kept);
});

Deno.test("the chat's name, from a file's name in any language", async () => {
  const forms = "WhatsApp-chat met %|Discussion WhatsApp avec %|Чат WhatsApp с %|Trò chuyện WhatsApp với %|" +
    "% ile WhatsApp Sohbeti|WhatsApp Sohbeti - %|%님과의 WhatsApp 대화|%とのWhatsAppチャット|% के साथ WhatsApp चैट|" +
    "WhatsApp 與 % 的對話|Chat WhatsApp s uživatelem %|WhatsApp-keskustelu henkilön % kanssa|دردشة في واتساب مع %|" +
    "WhatsApp Chat with % (2)|WhatsApp Chat %|%";
  for (const form of forms.split("|")) {
    for (const title of ["Choir", "Sing with Us - Altos"]) {
      assert.equal((await read([ANDROID + "Ida: hi"], form.replace("%", title) + ".txt")).title, title, form);
    }
  }
});

Deno.test("a file is attached whatever words are around its name", async () => {
  const files = ["1.jpg", "01.jpg", "a (1).pdf", "b.pdf", "c.pdf", "README"].map((path) => ({ path, content: path }));
  const messages = [
    `${L}<01.jpg eklendi>`,
    `Look ${L}< pièce jointe\u00a0: a (1).pdf >`,
    "فایل پیوست شد b.pdf",
    "<attached: c.pdf> two <attached: README>",
    "did you see c.pdf?",
    "<attached: 21.jpg>",
  ];
  assert.deepEqual(await attached(messages, files), [
    ["", "01.jpg", "01.jpg"],
    ["Look", "a (1).pdf", "a (1).pdf"],
    [messages[2], "b.pdf", "b.pdf"],
    ["two", "c.pdf", "c.pdf"],
    ["", "README", "README"],
    [messages[4]],
    [messages[5]],
  ]);
});

Deno.test("a file is attached whichever program packed it", async () => {
  const PDF = utf8(".pdf"), unicode = [1, 0, 0, 0, 0, ...utf8("ą😀.pdf")];
  /** @type {Record<string, Packed>} */
  const files = {
    "Müller.pdf": { path: [0x4d, 0x81, ...utf8("ller.pdf")] },
    "Möller.pdf": { path: [0x4d, 0x94, ...utf8("ller.pdf")] },
    "Łódź 1.pdf": { path: [0x9d, 0xa2, 0x64, 0xab, ...utf8(" 1.pdf")] },
    "Да.pdf": { path: [0x84, 0xa0, ...PDF] },
    "Но.pdf": { path: [0x8d, 0xae, ...PDF] },
    // In Shift JIS, its second byte is a backslash.
    "表.pdf": { path: [0x95, 0x5c, ...PDF] },
    "中文.pdf": { path: [0xd6, 0xd0, 0xce, 0xc4, ...PDF] },
    "ą😀.pdf": { path: "a__.pdf", extra: [...little(2, 0x7075, unicode.length), ...unicode] },
    "Plan ő.pdf": { path: "Plan ?.pdf" },
    "한글 é.pdf": { path: "chat/media/한글 é.pdf".normalize("NFD") },
    "x.pdf": { path: "chat\\x.pdf" },
    "At 9:05\u202fPM.PNG": { path: "at 9_05 PM.png" },
  };
  const names = Object.keys(files),
    others = [{ path: "chat/" }, { path: "old/x.pdf" }, { path: "__MACOSX/chat/._x.pdf" }];
  const members = [...names.map((content) => ({ ...files[content], content })), ...others];
  assert.deepEqual(
    await attached(names.map((name) => name + " (file attached)"), members, "chat/_chat.txt"),
    names.map((name) => ["", name, name]),
  );
  const cut = [{ path: "DOC-1" }, { path: "AUD-1.m4a" }];
  assert.deepEqual(await attached(["DOC-1. (file attached)", "AUD-1. (file attached)"], cut), [
    ["", "DOC-1", ""],
    ["", "AUD-1.m4a", ""],
  ]);
  const chat = { path: [...utf8("WhatsApp Chat with "), 0x84, 0xa0, ...utf8(".txt")], content: ANDROID + "Да: hi" };
  assert.equal((await read(await packed([chat]))).title, "Да");
});

Deno.test("a schedule in a message stays there, though a locale has its words", async () => {
  for (
    const [header, ...lines] of [
      ["14.03.24, 21:05 - ", "15.03.24, 19:00 Uhr - Probe", "16.03.2024 um 10:00 Uhr - Konzert: Kirche"],
      ["14/3/24, 9:05 p. m. - ", "15/3/24 a las 7:30 p. m. - Cena: en casa"],
      [ANDROID, "15/03/2024 - 19:00 - Ensaio", "16/03/2024 10:00 h - Missa"],
    ]
  ) {
    const text = ["Plans:", ...lines].join("\n"),
      { entries } = await read([`${header}Ida: ${text}`, header + "Tom: ok"]);
    assert.deepEqual(entries.map((entry) => entry.text), [text, "ok"]);
  }
});

Deno.test("a wordy contact who writes once is an author, and a notice about a long name is not", async () => {
  const names = ["Ida", "Tom from the gym downstairs", "mamá de juan del cole", "محمد بن عبد الله بن سعيد آل حمد"];
  const notice = "Anna Maria Müller hat dich zu einer Gruppe in der Community hinzugefügt: Chor";
  for (const header of [ANDROID, IOS]) {
    assert.deepEqual((await read([...names.map((name) => `${header}${name}: hi`), header + notice])).names, names);
  }
  assert.deepEqual((await read([ANDROID + "Tom lisäsi sinut ryhmään yhteisössä: Kuoro"])).names, []);
});

Deno.test("the word after a file's name is not the mark of an edit", async () => {
  const files = ["1.jpg", "2.jpg", "3.jpg"].map((path) => ({ path, content: path }));
  assert.deepEqual(
    await attached(files.map(({ path }) => `${path} ${L}<添付済み>`), files),
    files.map(({ path }) => ["", path, path]),
  );
});

Deno.test("a chat's own name can have WhatsApp in it", async () => {
  const title = "Year 4 parents WhatsApp group";
  for (const form of ["WhatsApp Chat with %", "WhatsApp Chat - %", "% ile WhatsApp Sohbeti"]) {
    assert.equal((await read([ANDROID + "Ida: hi"], form.replace("%", title) + ".txt")).title, title, form);
  }
});

Deno.test("a later message that names an attached file keeps its words", async () => {
  const files = ["a.pdf", "b.pdf"].map((path) => ({ path, content: path }));
  const later = ["To do:\na.pdf (sign by Friday)\nb.pdf (only read)", "<see a.pdf for the details>"];
  assert.deepEqual(await attached(["a.pdf (file attached)", "b.pdf (file attached)", ...later], files), [
    ["", "a.pdf", "a.pdf"],
    ["", "b.pdf", "b.pdf"],
    ...later.map((text) => [text]),
  ]);
});

Deno.test("a first notice does not settle the words of the headers", async () => {
  const lines = [
    "14/3/24 a la 1:05 - Ida creó el grupo",
    "14/3/24 a las 21:05 - Ida: hi",
    "14/3/24 a las 21:06 - Tom: ok",
  ];
  assert.deepEqual((await read(lines)).names, ["Ida", "Tom"]);
});

Deno.test("a region's own part of the day can stand before a new author", async () => {
  const { entries } = await read(["14.03.24, 2:05 ноћу - Ida: a", "14.03.24, 1:05 у подне - Tom: b"]);
  assert.deepEqual(entries.map((entry) => minuteOf(entry) + entry.name), [
    "2024-03-14T02:05Ida",
    "2024-03-14T13:05Tom",
  ]);
});
