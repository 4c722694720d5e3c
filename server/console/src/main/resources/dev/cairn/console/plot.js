// Line plots over time.

import { h } from "./dom.js";

function svg(tag, attributes, children = []) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  Object.entries(attributes).forEach(([name, value]) => element.setAttribute(name, value));
  element.append(...children);
  return element;
}

const number = (value) => value.toLocaleString("en", { maximumSignificantDigits: 3 });
const clock = (sample) => new Date(Number(sample.end_millis)).toLocaleTimeString("sv");

/** `series` maps the name of each line to the function that reads it from a sample. */
export function plot(title, samples, series) {
  const lines = Object.entries(series).map(([name, read]) => ({ name, values: samples.map(read) }));
  const peak = Math.max(...lines.flatMap((line) => line.values));
  const points = (values) => values.map((value, i) => `${i},${98 - (94 * value) / (peak || 1)}`).join(" ");
  return h(
    "figure",
    {},
    h(
      "figcaption",
      {},
      title,
      lines.map(({ name, values }, i) =>
        h("span", { className: `series-${i}` }, ` · ${name} ${number(values.at(-1))}`),
      ),
    ),
    svg(
      "svg",
      { viewBox: `0 0 ${samples.length - 1} 100`, preserveAspectRatio: "none", role: "img", "aria-label": title },
      lines.map(({ values }, i) => svg("polyline", { class: `series-${i}`, points: points(values) })),
    ),
    h(
      "small",
      { className: "axis" },
      [clock(samples[0]), `peak ${number(peak)}`, clock(samples.at(-1))].map((text) => h("span", {}, text)),
    ),
  );
}
