import assert from "node:assert/strict";
import test from "node:test";
import { fromText, plainText } from "../../main/resources/dev/cairn/console/bytes.js";
import * as layout from "../../main/resources/dev/cairn/console/layout.js";
import { LineEnds } from "../../main/resources/dev/cairn/console/line-ends.js";

test("lines keep their ends when others are added and removed", () => {
  const ends = new LineEnds("a\r\nb\nc\rd");
  assert.equal(ends.join(["a", "b", "c", "d"]), "a\r\nb\nc\rd");
  ends.apply({ action: "insert", start: { row: 2 }, end: { row: 3 }, lines: ["new", ""] });
  assert.equal(ends.join(["a", "b", "new", "c", "d"]), "a\r\nb\nnew\r\nc\rd");
  ends.apply({ action: "remove", start: { row: 0 }, end: { row: 1 }, lines: ["a", ""] });
  assert.equal(ends.join(["b", "new", "c", "d"]), "b\nnew\r\nc\rd");
});

test("lines keep their ends when they are moved or pasted", () => {
  const ends = new LineEnds("a\r\nb\nc");
  const all = { start: { row: 0 }, end: { row: 2 }, lines: ["a", "b", "c"] };
  ends.apply({ action: "remove", ...all });
  ends.apply({ action: "insert", ...all });
  assert.equal(ends.join(all.lines), "a\r\nb\nc");
  ends.expect("x\ry");
  ends.apply({ action: "insert", start: { row: 2 }, end: { row: 3 }, lines: ["x", "y"] });
  assert.equal(ends.join(["a", "b", "x", "yc"]), "a\r\nb\nx\ryc");
});

test("Undo and Redo put back the end that each step has removed", () => {
  const ends = new LineEnds("a\r\nb\nc\rd");
  const step = (command, action) => {
    ends.run(command);
    ends.apply({ action, start: { row: 0 }, end: { row: 1 }, lines: ["", ""] });
    return ends.join(["", "", ""]);
  };
  step("del", "remove");
  assert.equal(step("del", "remove"), "\r");
  assert.equal(step("insertstring", "insert"), "\r\n\r");
  step("undo", "remove");
  assert.equal(step("undo", "insert"), "\n\r");
  assert.equal(step("undo", "insert"), "\r\n\n\r");
  step("redo", "remove");
  step("redo", "remove");
  assert.equal(step("redo", "insert"), "\r\n\r");
});

test("a key is plain text unless it has hidden bytes", () => {
  assert.equal(plainText(fromText("/é/https%3A%25")), "/é/https%3A%25");
  for (const bytes of ["/a\n", "/\xff", fromText("/\u202e")]) {
    assert.equal(plainText(bytes), null);
  }
});

test("formats XML, but not inside elements with text", () => {
  const xml = '<?xml version="1.0"?><a x="1>2"><!-- <c> --><b> one <i>two</i></b>\n\n<c><d/></c><e> </e></a>';
  const lines = [
    '<?xml version="1.0"?>',
    '<a x="1>2">',
    "  <!-- <c> -->",
    "  <b> one <i>two</i></b>",
    "  <c>",
    "    <d/>",
    "  </c>",
    "  <e> </e>",
    "</a>",
    "",
  ];
  assert.equal(layout.formatXml(xml), lines.join("\n"));
  assert.equal(layout.formatXml(lines.join("\n")), lines.join("\n"));
});

test("keeps a blank between elements of XML", () => {
  assert.equal(layout.formatXml("<p><b>x</b> <i>y</i></p>"), "<p><b>x</b> <i>y</i></p>\n");
});

test("formats TOML, but not inside strings and comments", () => {
  const kept = `"""\nx=1,2  \n\\""" """ # it's a=b\n`;
  assert.equal(layout.formatToml(`a=[1,2 ,"3,4"]  \nb  =${kept}c='='`), `a = [1, 2, "3,4"]\nb = ${kept}c = '='`);
});

test("formats properties, but not their values", () => {
  assert.equal(
    layout.formatProperties("  a : 1 \n# b = 2\n\nc\\ d  x\\\n  y = z\ne\n"),
    "a=1 \n# b = 2\n\nc\\ d=x\\\n  y = z\ne=\n",
  );
});

test("finds broken escapes and repeated keys in properties", () => {
  assert.equal(layout.faultOfProperties("a=\\u00e9 c:\\\\users\n# \\u\nb=2"), undefined);
  assert.equal(layout.faultOfProperties("a=1\nb=c:\\users").offset, 4);
  assert.match(layout.faultOfProperties("a=1\na:2").message, /twice/);
});
