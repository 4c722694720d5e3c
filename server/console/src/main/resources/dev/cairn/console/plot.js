// Line plots over time. The drawing stretches to any width; the labels are HTML, so they do not stretch with it.

import { card, fill, h } from "./dom.js";
import { clock } from "./format.js";
import { GAP_MILLIS, runs, ticks, valueAt } from "./series.js";

const COLORS = 7;

function svg(tag, attributes, children = []) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  Object.entries(attributes).forEach(([name, value]) => element.setAttribute(name, value));
  element.append(...children);
  return element;
}

/**
 * `members` are {name, lines}; a line is a list of points, and the second one is dashed. `frame` is shared by all plots:
 * `from` and `to` in milliseconds, `outages` as pairs of those, and point(), which takes the share of the width that
 * is left of the pointer, or null. Returns the element, and the function that shows the values at such a share.
 */
export function plot(title, members, format, frame) {
  const { from, to } = frame;
  const scale = ticks(Math.max(0, ...members.flatMap(({ lines }) => lines.flat()).map(({ value }) => value)));
  const x = (time) => (100 * (time - from)) / (to - from);
  const y = (value) => 100 - (100 * value) / scale.at(-1);
  // "h0" makes a dot of a single point.
  const path = (points) =>
    runs(points)
      .map((run) => `M${run.map(({ time, value }) => `${x(time)},${y(value)}`).join("L")}h0`)
      .join("");
  const cursor = svg("path", { class: "cursor" });
  const drawing = svg(
    "svg",
    { viewBox: "0 0 100 100", preserveAspectRatio: "none", role: "img", "aria-label": title },
    [
      svg("path", {
        class: "outage",
        d: frame.outages.map(([a, b]) => `M${x(Math.max(from, a))},0V100H${x(b)}V0z`).join(""),
      }),
      svg("path", { class: "grid", d: scale.map((value) => `M0,${y(value)}H100`).join("") }),
      ...members.flatMap(({ lines }, i) =>
        lines.map((points, j) =>
          svg("path", { class: `line series-${i % COLORS} ${j ? "dashed" : ""}`, d: path(points) }),
        ),
      ),
      cursor,
    ],
  );
  drawing.onpointermove = ({ clientX }) => {
    const { left, width } = drawing.getBoundingClientRect();
    frame.point((clientX - left) / width);
  };
  drawing.onpointerleave = () => frame.point(null);

  const when = h("small");
  const legend = h("figcaption");
  const showValues = (share) => {
    const time = share === null ? null : from + share * (to - from);
    const newest = (points) => (points.at(-1)?.time >= to - GAP_MILLIS ? points.at(-1).value : null);
    const text = (points) => {
      const value = time === null ? newest(points) : valueAt(points, time);
      return value === null ? "–" : format(value);
    };
    cursor.setAttribute("d", time === null ? "" : `M${x(time)},0V100`);
    fill(when, time === null ? "now" : `at ${clock(time)}`);
    fill(
      legend,
      members.map(({ name, lines }, i) =>
        h(
          "span",
          {},
          h("i", { className: `series-${i % COLORS}` }),
          name,
          " ",
          h("b", {}, lines.map(text).join(" / ")),
        ),
      ),
    );
  };
  const labels = (className, texts) =>
    h(
      "div",
      { className },
      texts.map((text) => h("span", {}, text)),
    );
  const times = [0, 1, 2].map((half) => clock(from + (half * (to - from)) / 2));
  const figure = h("figure", {}, labels("values", scale.map(format)), drawing, labels("times", times), legend);
  return { element: card([title, when], figure), showValues };
}
