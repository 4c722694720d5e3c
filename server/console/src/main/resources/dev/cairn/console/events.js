// Elections, changes of the membership, alarms and repairs, as the members remember them.

import { call } from "./api.js";
import { badge, card, data, muted, prose, table } from "./dom.js";
import { time } from "./format.js";
import { live } from "./live.js";

const REFRESH_MILLIS = 3000;

export const show = (parameters, signal) => [
  card(null, newestEvents(Infinity, signal)),
  muted("Each member remembers what it has seen since its start."),
];

export const newestEvents = (countMax, signal) =>
  live(
    signal,
    REFRESH_MILLIS,
    async () => (await call("cairn/events", {}, signal)).events?.slice(0, countMax),
    eventTable,
  );

const eventTable = (events = []) =>
  table(
    ["When", "Kind", "What", "Seen by"],
    events.map(({ time_millis, kind = "MEMBER", text, witnesses = [] }) => [
      time(time_millis),
      badge({ ALARM: "bad", REPAIR: "warning" }[kind] ?? "neutral", kind.toLowerCase()),
      prose(text),
      data(witnesses.join(", ")),
    ]),
    "No events.",
  );
