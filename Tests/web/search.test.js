// The matching rules and the index with which the SDK searches encrypted conversations.

import assert from "node:assert/strict";
import { applyChange, emptyState, gapsOf, storedBlock } from "../../Sources/Web/sdk/e2ee/search/index-changes.js";
import { lookUp } from "../../Sources/Web/sdk/e2ee/search/index-lookup.js";
import { union, without } from "../../Sources/Web/sdk/e2ee/search/ranges.js";
import { patternOf } from "../../Sources/Web/sdk/e2ee/search/search-pattern.js";
import { fold } from "../../Sources/Web/sdk/text/folding.js";
import { findWords } from "../../Sources/Web/sdk/text/search-marks.js";
import cases from "./search-cases.json" with { type: "json" };
import { CHAT, message, range } from "./support.js";

const DAY_MS = 86_400_000;

/** An ID with a restore number. */
const idOf = (seq, restore = 0) =>
  `00000000-0000-8000-8000-${(seq * 2 ** 14 + restore).toString(16).padStart(12, "0")}`;
const entry = (seq, fields, expiresAt) => (
  { message: message(seq, { message_id: idOf(seq), encrypted: true, ...fields }), expiresAt }
);
const adding = (...entries) => ({ kind: "add", entries });
const updating = (seq, fields) => ({ kind: "update", update: { message_id: idOf(seq), seq, ...fields } });

class Index {
  state = emptyState(CHAT, 0);
  entries = new Map();
  now = 0;

  apply(...changes) {
    for (const change of changes) this.state = applyChange(this.state, this.entries, change, this.now);
    return this;
  }

  get stored() {
    return storedBlock(CHAT, [...this.entries.values()], this.now);
  }

  find(query, fields) {
    return lookUp([this.stored.terms], patternOf({ query, ...fields }), 100, this.now).hits.map(({ seq }) => seq);
  }
}

Deno.test("the cases that the server passes too", () => {
  const index = new Index().apply(adding(...cases.messages.map((fields, at) => entry(at + 1, fields))));
  for (const { query, has, finds } of cases.searches) {
    assert.deepEqual(index.find(query, { has }).map((seq) => seq - 1), finds, `${query} ${has ?? ""}`);
  }
});

Deno.test("the kinds of text that the server passes too", () => {
  for (const { content, message_type = "text", finds = [], misses = [], link } of cases.kinds) {
    const index = new Index().apply(adding(entry(1, { content, message_type })));
    assert.deepEqual([...finds, ...misses].filter((query) => index.find(query).length), finds, content);
    if (link !== undefined) assert.equal(index.find("", { has: "link" }).length > 0, link, content);
  }
});

Deno.test("what a search finds is highlighted", () => {
  for (const { content, finds = [], marks = {} } of cases.kinds) {
    for (const query of finds) assert.ok(findWords(content, query).length, `${query} in ${content}`);
    for (const [query, words] of Object.entries(marks)) {
      assert.deepEqual(findWords(content, query).map((range) => content.slice(...range)), words, query);
    }
  }
});

Deno.test("an index with the terms of an earlier version is read again", () => {
  const index = new Index().apply(adding(entry(1), entry(2)));
  index.state.version -= 1;
  assert.deepEqual(gapsOf(index.state, 2), [[1, 2]]);
  index.apply(adding(entry(2)));
  assert.deepEqual([index.find("text"), gapsOf(index.state, 2)], [[2], [[1, 1]]]);
});

Deno.test("every character folds as in the server's table", () => {
  const source = Deno.readTextFileSync("Sources/Core/Codec/Text/UnicodeTables.swift");
  for (const item of /folded = ScalarTable\(\s*"""([^"]*)/.exec(source)[1].trim().split(/\s+/)) {
    const [codes, ...values] = item.split(":"),
      [first, last = first] = codes.split("-").map((hex) => parseInt(hex, 16));
    for (const code of range(first, last)) {
      const expected = String.fromCodePoint(...values.map((hex) => parseInt(hex, 16) + code - first));
      assert.equal(fold(String.fromCodePoint(code)), expected.normalize("NFC"), code.toString(16));
    }
  }
});

Deno.test("ranges", () => {
  assert.deepEqual(union([[5, 6], [1, 2]], [[3, 3], [9, 8]]), [[1, 3], [5, 6]]);
  assert.deepEqual(without([[1, 10], [20, 30]], [[2, 2], [9, 21], [30, 40]]), [[1, 1], [3, 8], [22, 29]]);
});

Deno.test("a page that is older than an edit, a deletion or a clearing does not undo it", () => {
  const old = adding(entry(1), entry(2), entry(3), entry(4));
  const changes = [
    { kind: "cut", seq: 1 },
    updating(2, { change: "deleted" }),
    updating(3, { change: "edited", content: "new", edited_at: 9 }),
  ];
  const index = new Index().apply(old, ...changes, old);
  assert.deepEqual([index.find("text"), index.find("new")], [[4], [3]]);
  const late = new Index().apply(...changes, old);
  assert.deepEqual([late.find("text"), late.state.unsettled], [[4], [[3, 3]]]);
});

Deno.test("a disappearing message leaves with its first key", () => {
  const index = new Index().apply(adding(entry(1, {}, 50)), adding(entry(1, { edited_at: 1 }, 90), entry(2)));
  const { terms, expiresAt } = index.stored;
  assert.equal(expiresAt, 50);
  index.now = 50;
  assert.equal(lookUp([terms], patternOf({ query: "text" }), 9, 50).hits.length, 1, "even before it is purged");
  assert.doesNotMatch(JSON.stringify(index.stored), /text 1|text,1/);
});

Deno.test("a page covers its range, and a restore starts the index anew", () => {
  const index = new Index().apply(adding(entry(4), entry(9)), { ...adding(entry(3)), range: [2, 5] });
  assert.deepEqual([index.find("text"), gapsOf(index.state, 10)], [[9, 3], [[1, 1], [6, 8], [10, 10]]]);
  index.apply(adding(entry(7, { message_id: idOf(7, 1) })));
  assert.deepEqual([index.find("text"), gapsOf(index.state, 7)], [[7], [[1, 6]]]);
});

Deno.test("unreadable messages are read again with new keys and daily, and all of them monthly", () => {
  const unreadable = adding(entry(2, { unreadable: "locked", content: undefined }));
  const index = new Index().apply({ kind: "check", keys: "a" }, adding(entry(1)), unreadable);
  const due = (keys, days) => {
    index.now = days * DAY_MS;
    const { due } = index.apply({ kind: "check", keys }).state;
    index.apply(unreadable);
    return due;
  };
  assert.deepEqual([due("a", 0), due("b", 0), due("b", 2), due("b", 31)], [[], [[2, 2]], [[2, 2]], [[1, 2]]]);
});

Deno.test("pages of any size add up to all hits", () => {
  const blockOf = (seqs) => storedBlock(CHAT, seqs.map((seq) => entry(seq, { timestamp: 1 + (seq >> 1) })), 0).terms;
  const blocks = [0, 1, 2].map((rest) => blockOf(range(1, 30).filter((seq) => Math.floor(seq / 4) % 3 === rest)));
  for (const limit of [1, 4, 30]) {
    const seqs = [];
    let before;
    do {
      const { hits, end } = lookUp(blocks, patternOf({ query: "text", before }), limit, 0);
      seqs.push(...hits.map(({ seq }) => seq));
      before = end;
    } while (before);
    assert.deepEqual(seqs, range(1, 30).reverse());
  }
});
