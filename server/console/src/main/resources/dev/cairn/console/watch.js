// The changes under a prefix as they happen.

import { stream } from "./api.js";
import { decode, parseKey, prefixRange, toText } from "./bytes.js";
import { bar, button, card, data, fill, filter, h, keyLink, muted, problem, table } from "./dom.js";
import { count, size, time } from "./format.js";
import { homePrefix, ownPrefixes, prefixField } from "./user.js";
import { isSensitive } from "./value.js";

const ROWS_MAX = 200;
const PREVIEW_BYTES_MAX = 120;
const DRAW_MILLIS = 200;

export function show({ prefix }, signal) {
  return [
    ownPrefixes("watch"),
    filter("watch", "Watch", prefixField(prefix || homePrefix())),
    prefix === undefined
      ? muted("Changes under the prefix appear here as they happen.")
      : card(null, eventList(parseKey(prefix || homePrefix()), signal)),
  ];
}

function eventList(prefix, leaving) {
  const stopping = new AbortController();
  leaving.addEventListener("abort", () => stopping.abort());
  const status = h("span", {}, "Connecting…");
  const controls = bar(
    status,
    button("Stop", () => stopping.abort()),
  );
  const list = h("div");
  let newest = [];
  let total = 0;
  let drawing;

  const draw = () => {
    drawing = null;
    fill(status, `Watching; ${count(total)} events`, total > ROWS_MAX && `, the newest ${ROWS_MAX} shown`);
    fill(
      list,
      table(
        ["Received", "Revision", "Event", "Key", "Value"],
        newest.map((event) => [
          time(event.received),
          event.revision,
          event.type,
          keyLink(event.key),
          data(event.preview),
        ]),
        "No changes yet.",
      ),
    );
  };
  const follow = async () => {
    for await (const response of stream(
      "watch",
      { create_request: { ...prefixRange(prefix), fragment: true } },
      stopping.signal,
    )) {
      if (response.canceled) {
        throw new Error(response.cancel_reason ?? "The watch fell behind a compaction.");
      }
      const { events = [] } = response;
      total += events.length;
      newest = events.slice(-ROWS_MAX).reverse().map(summary).concat(newest).slice(0, ROWS_MAX);
      drawing ??= setTimeout(draw, DRAW_MILLIS);
    }
    throw new Error("The member has ended the watch.");
  };
  follow().catch((error) => {
    fill(controls, stopping.signal.aborted ? "Stopped." : problem(error));
    stopping.abort();
  });
  return [controls, list];
}

function summary({ type = "PUT", kv }) {
  const key = decode(kv.key);
  const value = decode(kv.value);
  const text = value.length > PREVIEW_BYTES_MAX ? null : toText(value);
  return {
    received: Date.now(),
    revision: kv.mod_revision,
    type,
    key,
    preview: value && isSensitive(key) ? "••••••••" : (text ?? `(${size(value.length)})`),
  };
}
