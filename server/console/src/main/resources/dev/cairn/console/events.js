// Elections, changes of the membership, alarms and repairs, as the members remember them.

import { call } from "./api.js";
import { badge, card, data, muted, prose, repeated, table } from "./dom.js";
import { time } from "./format.js";

const REFRESH_MILLIS = 3000;

export const show = (parameters, signal) => [
  card(
    null,
    repeated(REFRESH_MILLIS, signal, async () => eventTable((await call("cairn/events", {}, signal)).events)),
  ),
  muted("Each member remembers what it has seen since its start."),
];

export const eventTable = (events = []) =>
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
