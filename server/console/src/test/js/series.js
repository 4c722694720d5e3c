import assert from "node:assert/strict";
import test from "node:test";
import { merge, pointsOf, runs, ticks, valueAt } from "../../main/resources/dev/cairn/console/series.js";

const sample = (seconds, value, length = 5) => ({ end_millis: `${seconds * 1000}`, millis: `${length * 1000}`, value });
const values = (list) => list.map(({ value }) => value);

test("an interval without a value, a frozen member and a restart are gaps", () => {
  const samples = [
    sample(5, 1),
    sample(10, 2),
    sample(15, null),
    sample(20, 3),
    sample(60, 0, 40),
    sample(65, 4),
    sample(100, 5),
  ];
  const points = pointsOf(samples, ({ value }) => value);
  assert.deepEqual(runs(points).map(values), [[1, 2], [3], [4], [5]]);
  assert.deepEqual(
    [7, 12, 40, 58, 80, 99, 101].map((seconds) => valueAt(points, seconds * 1000)),
    [2, null, null, null, null, 5, null],
  );
});

test("merges overlapping samples, and drops old ones", () => {
  assert.deepEqual(values(merge([sample(5, 1), sample(95, 2)], [sample(95, 2), sample(100, 3)], 6000)), [2, 3]);
});

test("scales are round and reach the peak", () => {
  assert.deepEqual(ticks(1730), [0, 500, 1000, 1500, 2000]);
  assert.deepEqual(ticks(0), [0, 0.5, 1]);
});
