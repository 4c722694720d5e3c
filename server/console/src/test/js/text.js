import assert from "node:assert/strict";
import test from "node:test";
import { matches } from "../../main/resources/dev/cairn/console/audit-filter.js";
import { edits } from "../../main/resources/dev/cairn/console/difference.js";
import { indent, splitAtManagedFields } from "../../main/resources/dev/cairn/console/json.js";

test("the difference contains both texts", () => {
  const texts = Array.from({ length: 81 }, (_, i) => [...i.toString(3)]).concat([[]]);
  const without = (mark, lines) => lines.filter((line) => line[0] !== mark).map((line) => line.slice(2));
  for (const before of texts) {
    for (const after of texts) {
      const lines = edits(before, after);
      assert.deepEqual([without("+", lines), without("-", lines)], [before, after]);
    }
  }
});

test("indents JSON without changing its strings or numbers", () => {
  assert.equal(indent('{ "a b": [ ], "c":1.10 }'), '{\n  "a b": [],\n  "c": 1.10\n}');
});

test("folds managedFields and nothing else", () => {
  const metadata = { name: "a", managedFields: [{ manager: "]\n", list: [1] }], labels: [2] };
  const json = indent(JSON.stringify({ metadata }));
  const [start, fields, end] = splitAtManagedFields(json);
  assert.equal(start + fields + end, json);
  assert.deepEqual(JSON.parse(start + end), { metadata: { name: "a", labels: [2] } });
  assert.equal(splitAtManagedFields(indent('{"managedFields":[],"b":[1]}')), null);
});

test("the audit's filter finds a key in a deleted range", () => {
  const line = { user: "ada", call: "DeleteRange", outcome: "OK", keys: [{ op: "delete", key: "/a/", end: "/a0" }] };
  for (const filter of [{}, { user: "Ad", call: "delete" }, { key: "/a/b" }]) {
    assert.ok(matches(line, filter));
  }
  for (const filter of [{ user: "bob" }, { call: "Put" }, { key: "/b" }, { failed: "on" }]) {
    assert.ok(!matches(line, filter));
  }
});
