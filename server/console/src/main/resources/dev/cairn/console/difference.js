// The difference of two texts, by lines.

import { data, h, muted } from "./dom.js";
import { count } from "./format.js";

/** Beyond this size of the table of common lengths, everything between the common start and end counts as changed. */
const CELLS_MAX = 4_000_000;
const CONTEXT_LINES = 3;
const SHOWN_LINES_MAX = 5000;

const linesOf = (text) => (text ? text.split("\n") : []);

export function difference(before, after) {
  const lines = edits(linesOf(before), linesOf(after));
  const isNear = (i) =>
    lines.slice(Math.max(0, i - CONTEXT_LINES), i + CONTEXT_LINES + 1).some((line) => line[0] !== " ");
  const shown = lines.flatMap((line, i) => (isNear(i) ? [line] : isNear(i - 1) ? ["…"] : []));
  return [
    h(
      "pre",
      { tabIndex: 0 },
      shown.slice(0, SHOWN_LINES_MAX).map((line) => h({ "+": "ins", "-": "del" }[line[0]] ?? "div", {}, data(line))),
    ),
    shown.length > SHOWN_LINES_MAX && muted(`The first ${count(SHOWN_LINES_MAX)} lines are shown.`),
  ];
}

/** The lines of both, each after "-", "+" or a blank. */
export function edits(before, after) {
  const shorter = Math.min(before.length, after.length);
  let start = 0;
  let end = 0;
  while (start < shorter && before[start] === after[start]) {
    start++;
  }
  while (start + end < shorter && before.at(-1 - end) === after.at(-1 - end)) {
    end++;
  }
  const middle = (lines) => lines.slice(start, lines.length - end);
  return [
    marked(" ", before.slice(0, start)),
    align(middle(before), middle(after)),
    marked(" ", before.slice(before.length - end)),
  ].flat();
}

const marked = (mark, lines) => lines.map((line) => `${mark} ${line}`);

/** Keeps a longest common subsequence. */
function align(before, after) {
  if (before.length * after.length > CELLS_MAX) {
    return marked("-", before).concat(marked("+", after));
  }
  const common = Array.from({ length: before.length + 1 }, () => new Uint16Array(after.length + 1));
  for (let i = before.length - 1; i >= 0; i--) {
    for (let j = after.length - 1; j >= 0; j--) {
      common[i][j] = before[i] === after[j] ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1]);
    }
  }
  const lines = [];
  let [i, j] = [0, 0];
  while (i < before.length && j < after.length) {
    if (before[i] === after[j]) {
      lines.push("  " + before[i++]);
      j++;
    } else {
      lines.push(common[i + 1][j] >= common[i][j + 1] ? "- " + before[i++] : "+ " + after[j++]);
    }
  }
  return lines.concat(marked("-", before.slice(i)), marked("+", after.slice(j)));
}
