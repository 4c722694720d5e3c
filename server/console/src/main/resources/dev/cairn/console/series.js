// The arithmetic of plots. A point is {time, value}; the value null is a gap.

/** Members take a sample every five seconds. A longer distance means that the member did not run. */
export const GAP_MILLIS = 10_000;

/** Adds newer samples, and drops those that ended before a time. */
export function merge(known, samples, fromMillis) {
  const newest = Number(known.at(-1)?.end_millis ?? 0);
  return [...known, ...samples.filter((each) => each.end_millis > newest)].filter(
    (each) => each.end_millis >= fromMillis,
  );
}

export const pointsOf = (samples, read) =>
  samples.map((sample) => ({
    time: Number(sample.end_millis),
    value: sample.millis > GAP_MILLIS ? null : read(sample),
  }));

/** The runs of points that a line connects. */
export function runs(points) {
  const result = [];
  points.forEach((point, i) => {
    const before = points[i - 1];
    if (point.value !== null) {
      if (!before || before.value === null || point.time - before.time > GAP_MILLIS) {
        result.push([]);
      }
      result.at(-1).push(point);
    }
  });
  return result;
}

/** The value of the interval that contains the time; null in a gap. */
export function valueAt(points, time) {
  const point = points.find((each) => each.time >= time);
  return point && point.time - time <= GAP_MILLIS / 2 ? point.value : null;
}

/** Round values from 0 to at least the peak. */
export function ticks(peak) {
  const least = (peak || 1) / 4;
  const power = 10 ** Math.floor(Math.log10(least));
  const step = power * [1, 2, 5, 10].find((factor) => factor * power >= least);
  return Array.from({ length: Math.ceil((peak || 1) / step) + 1 }, (_, i) => i * step);
}
