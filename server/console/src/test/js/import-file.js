import assert from "node:assert/strict";
import test from "node:test";
import { Buffer } from "node:buffer";
import { parseImport } from "../../main/resources/dev/cairn/console/import-file.js";

const header = { revision: 9 };
const pair = (key, value) => ({ key: btoa(key), value: value === undefined ? undefined : btoa(value) });
const parseText = (text) => parseImport("f.json", new TextEncoder().encode(text));
const parse = (file) => parseText(JSON.stringify(file));

test("accepts a complete file without a warning, also with binary keys and empty values", () => {
  const kvs = [pair("\xff\0", "1"), pair("/b")];
  assert.deepEqual(parse({ header, kvs, count: 2 }), {
    pairs: [kvs[0], pair("/b", "")],
    keysOnly: false,
    warnings: [],
  });
  assert.deepEqual(parse({ header, kvs: [pair("/a", "")] }).warnings, []);
  assert.deepEqual(parse({ kvs: [pair("/a", "1")] }).warnings, []);
});

test("warns of the output of --keys-only", () => {
  const { keysOnly, warnings } = parse({ header, kvs: [pair("/a"), pair("/b")], count: 2 });
  assert.ok(keysOnly);
  assert.match(warnings.join(), /--keys-only/);
});

test("warns of a file that lacks keys", () => {
  for (const rest of [{ more: true, count: 5 }, { count: "5" }]) {
    assert.match(parse({ header, kvs: [pair("/a", "1")], ...rest }).warnings.join(), /1 of 5 keys/);
  }
});

test("warns of plain text that is valid Base64", () => {
  assert.match(parse({ kvs: [{ key: "/app/foo", value: "true" }] }).warnings.join(), /plain text: \/app\/foo/);
});

test("warns of keys that lose their lease", () => {
  assert.match(parse({ header, kvs: [{ ...pair("/a", "1"), lease: 7 }] }).warnings.join(), /1 key with a lease/);
});

test("refuses a file that is cut off anywhere", () => {
  const text = JSON.stringify({ header, kvs: [pair("/a", "1"), pair("/b", "2")] });
  for (let length = 0; length < text.length; length++) {
    assert.throws(() => parseText(text.slice(0, length)), /f.json is not .* cut off/);
  }
});

test("refuses other JSON, and names the entry", () => {
  for (const file of [null, [], { "/a": "1" }, { kvs: [] }]) {
    assert.throws(() => parse(file), /no list "kvs"/);
  }
  assert.throws(() => parse({ kvs: [pair("/a", "1"), null] }), /entry 2 needs/);
  assert.throws(() => parse({ kvs: [pair("/a", "1"), pair("/a", "2")] }), /entries 1 and 2 have the same key/);
});

test("reads UTF-8 with and without a byte order mark, and names the encoding of UTF-16", () => {
  const text = JSON.stringify({ kvs: [pair("/a", "1")] }) + "\r\n";
  for (const marked of [text, "\uFEFF" + text]) {
    assert.deepEqual(parseImport("f.json", Buffer.from(marked)).pairs, [pair("/a", "1")]);
    assert.throws(() => parseImport("f.json", Buffer.from(marked, "utf16le")), /f\.json .* not JSON in UTF-8/);
  }
});
