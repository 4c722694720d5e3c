// The changes under a prefix as they happen. After an interruption, the watch continues where it was.

import { watch } from "./api.js";
import { decode, prefixRange } from "./bytes.js";
import { bar, card, data, h, keyLink, muted, table } from "./dom.js";
import { counted, time } from "./format.js";
import { button, filter, keyFields } from "./forms.js";
import { rights } from "./hints.js";
import { live } from "./live.js";
import { prefixIn } from "./user.js";
import { preview } from "./value.js";

const ROWS_MAX = 200;
const DRAW_MILLIS = 250;

export function show(parameters, signal) {
  const prefix = prefixIn(parameters);
  return [
    rights("watch"),
    filter("watch", "Watch", keyFields(["Prefix", "prefix", prefix])),
    parameters.prefix === undefined
      ? muted("Changes under the prefix appear here as they happen.")
      : card(null, eventList(new Feed(prefix, signal), signal)),
  ];
}

function eventList(feed, signal) {
  const stop = button("Stop", () => {
    feed.stop();
    stop.remove();
    list.reload();
  });
  const draw = ({ newest, total, hasGap, isStopped }) => [
    muted(
      `${isStopped ? "Stopped" : "Watching"}; ${counted(total, "event")}`,
      total > ROWS_MAX && `, the newest ${ROWS_MAX} shown`,
    ),
    hasGap && h("p", { className: "warning" }, "Changes are missing: they were compacted during an interruption."),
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
  ];
  const list = live(signal, DRAW_MILLIS, () => feed.read(), draw);
  return [bar(stop), list];
}

class Feed {
  #state = { newest: [], total: 0, hasGap: false, isStopped: false };
  #stopping = new AbortController();
  #prefix;
  #signal;

  /** The first revision that has not been received whole; undefined for the present. */
  #next;

  /** Resolves when the watch is established. Null while there is none. */
  #connection = null;

  constructor(prefix, signal) {
    this.#prefix = prefix;
    this.#signal = AbortSignal.any([signal, this.#stopping.signal]);
  }

  stop() {
    this.#state.isStopped = true;
    this.#stopping.abort();
  }

  /** Fails unless the watch runs. */
  async read() {
    if (!this.#state.isStopped) {
      await (this.#connection ??= new Promise((resolve, reject) => this.#follow(resolve).catch(reject)));
    }
    return this.#state;
  }

  async #follow(established) {
    // The events of a revision count only when its last fragment has come, because a new watch sends all again.
    let pending = { newest: [], total: 0 };
    try {
      const request = { ...prefixRange(this.#prefix), start_revision: this.#next, fragment: true };
      for await (const { header, events = [], fragment } of watch(request, this.#signal)) {
        established();
        this.#next ??= after(header.revision);
        add(pending, events.slice(-ROWS_MAX).reverse().map(summary), events.length);
        if (!fragment && pending.total > 0) {
          add(this.#state, pending.newest, pending.total);
          this.#next = after(pending.newest[0].revision);
          pending = { newest: [], total: 0 };
        }
      }
    } catch (error) {
      if (error.isCompacted) {
        this.#state.hasGap = true;
        this.#next = undefined;
      }
      throw error;
    } finally {
      this.#connection = null;
    }
  }
}

const after = (revision) => String(BigInt(revision) + 1n);

function add(list, newest, total) {
  list.newest = newest.concat(list.newest).slice(0, ROWS_MAX);
  list.total += total;
}

function summary({ type = "PUT", kv }) {
  const key = decode(kv.key);
  return { received: Date.now(), revision: kv.mod_revision, type, key, preview: preview(key, decode(kv.value)) };
}
