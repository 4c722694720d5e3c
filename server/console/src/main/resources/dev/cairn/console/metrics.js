// Rates, errors, latencies, memory and size of all members over the last hour.

import { call } from "./api.js";
import { bar, h, link, muted } from "./dom.js";
import { latency, rounded, size } from "./format.js";
import { live } from "./live.js";
import { plot } from "./plot.js";
import { merge, pointsOf } from "./series.js";
import { byName, nameOf } from "./status.js";

const REFRESH_MILLIS = 5000;
const HOUR_MILLIS = 3_600_000;
const OVERLAP_MILLIS = 20_000;
const SPANS_MINUTES = [5, 15, 60];

const rate = (name) => [(sample) => (1000 * (sample[name] ?? 0)) / sample.millis];

/** An interval without a call has no latency, rather than one of 0. */
const quantiles = (name) =>
  ["p99_micros", "p50_micros"].map(
    (quantile) => (sample) => (sample[name]?.count ? Number(sample[name][quantile] ?? 0) : null),
  );

const footprint = (...readers) => readers.map((read) => (sample) => read(sample.footprint ?? {}));
const bytes = (name) => (figures) => Number(figures[name] ?? 0);
const pausedMicros = ({ collection_millis = 0 }) => 1000 * collection_millis;
const meanPauseMicros = (figures) => (figures.collections ? pausedMicros(figures) / figures.collections : null);

const PLOTS = [
  ["Writes per second", rate("writes"), rounded],
  ["Write latency, p99 / p50", quantiles("write_latency"), latency],
  ["Reads per second", rate("reads"), rounded],
  ["Read latency, p99 / p50", quantiles("read_latency"), latency],
  ["Errors per second", rate("errors"), rounded],
  ["Disk sync, p99 / p50", quantiles("sync_latency"), latency],
  ["Heap, used / committed", footprint(bytes("heap_bytes"), bytes("heap_committed_bytes")), size],
  ["Collector pauses, sum in 5 s / mean", footprint(pausedMicros, meanPauseMicros), latency],
  ["Store, in use / total", footprint(bytes("db_bytes_in_use"), bytes("db_bytes")), size],
];

/** The samples by member. Those of a member that has died are only here. */
let known = new Map();

/** When the last call began, and which members answered it. */
let last = { at: 0, ids: [] };

async function newSamples(signal) {
  const at = Date.now();
  const ask = async (millis) =>
    (await call("cairn/timeline", { last_millis: Math.min(millis, HOUR_MILLIS) }, signal)).members;
  const answering = (members) => members.filter(({ samples }) => samples).map(({ id }) => id);
  let members = await ask(at - last.at + OVERLAP_MILLIS);
  // A member that was cut off has older samples to hand in.
  if (last.at && answering(members).some((id) => !last.ids.includes(id))) {
    members = await ask(HOUR_MILLIS);
  }
  last = { at, ids: answering(members) };
  return members.sort(byName);
}

export function show(parameters, signal) {
  const minutes = SPANS_MINUTES.find((each) => each === Number(parameters.minutes)) ?? 15;
  const choice = (each) =>
    Object.assign(link("metrics", { minutes: each }, `${each} min`), { ariaCurrent: each === minutes ? "true" : null });
  const pointer = { share: null };
  const load = async () => {
    const members = await newSamples(signal);
    const to = Math.max(...members.map(({ samples }) => samples?.at(-1).end_millis ?? 0));
    known = new Map(members.map(({ id, samples = [] }) => [id, merge(known.get(id) ?? [], samples, to - HOUR_MILLIS)]));
    return { members: members.map(({ id, name }) => ({ id, name })), to };
  };
  const draw = ({ members, to }) => plots(members, to - 60_000 * minutes, to, pointer);
  return [
    bar(h("div", { className: "segments" }, SPANS_MINUTES.map(choice))),
    live(signal, REFRESH_MILLIS, load, draw),
    muted(
      "The second figure of a title is dashed. Red bands: a member knew no leader. Gaps: no calls, or the member did not run.",
    ),
  ];
}

function plots(members, earliest, to, pointer) {
  const samplesOf = ({ id }) => known.get(id).filter((sample) => sample.end_millis >= earliest);
  const all = members.flatMap(samplesOf);
  const from = Math.min(...all.map((sample) => sample.end_millis));
  if (!(from < to)) {
    return muted("Plots begin ten seconds after the start.");
  }
  const outages = all.filter((each) => each.leaderless).map((each) => [each.end_millis - each.millis, each.end_millis]);
  const point = (share) => {
    pointer.share = share;
    drawn.forEach((each) => each.showValues(share));
  };
  const drawn = PLOTS.map(([title, readers, format]) => {
    const linesOf = (member) => ({
      name: nameOf(member),
      lines: readers.map((read) => pointsOf(samplesOf(member), read)),
    });
    return plot(title, members.map(linesOf), format, { from, to, outages, point });
  });
  point(pointer.share);
  return h(
    "div",
    { className: "plots" },
    drawn.map(({ element }) => element),
  );
}
