// Locks and elections. Each contender has a key NAME/LEASE, with its lease in hex, and the oldest key wins.

import { call } from "./api.js";
import { decode, parseKey, prefixRange } from "./bytes.js";
import { badge, card, data, h, keyLink, keyName, link, muted, pager, table } from "./dom.js";
import { count, counted, hexId } from "./format.js";
import { filter, keyFields } from "./forms.js";
import { rights } from "./hints.js";
import { live } from "./live.js";
import { searchLeased, stoppedBefore } from "./search.js";
import { prefixIn } from "./user.js";
import { preview } from "./value.js";

const NAMES_MILLIS = 5000;
const CONTENDERS_MILLIS = 2000;
const PAGE_LOCKS = 20;
const CONTENDERS_MAX = 100;

/** The name of the lock that a key contends for, with its slash; null if it is not such a key. */
export function lockOf(key, lease) {
  const id = hexId(lease);
  return key.endsWith(`/${id}`) ? key.slice(0, -id.length) : null;
}

/** The first key-values in the order in which they get the lock, and the `total` of all. */
export async function contenders(name, signal) {
  const order = { sort_target: "CREATE", sort_order: "ASCEND", limit: CONTENDERS_MAX };
  const { kvs = [], count: total = 0 } = await call(
    "kv/range",
    { ...prefixRange(name), ...order, serializable: true },
    signal,
  );
  return { name, kvs, total };
}

export const place = (index) => (index === 0 ? badge("good", "holder") : badge("neutral", `waiter ${index}`));

export function show(parameters, signal) {
  const prefix = prefixIn(parameters);
  const text = parseKey(parameters.search ?? "");
  const from = Number(parameters.from ?? 0);
  const load = async () => {
    const { entries, next } = await searchLeased(prefix, text, signal);
    const names = new Set(entries.map(({ key, lease }) => lockOf(decode(key), lease)));
    return { names: [...names].filter((name) => name?.startsWith(prefix)), next };
  };
  const draw = ({ names, next }, drawing) => {
    const queues = () => Promise.all(names.slice(from, from + PAGE_LOCKS).map((name) => contenders(name, drawing)));
    return [
      stoppedBefore(next),
      names.length === 0 && card(null, muted("Nobody holds a lock or campaigns in an election here.")),
      live(drawing, CONTENDERS_MILLIS, queues, (all) => all.map(describe)),
      pager("locks", parameters, PAGE_LOCKS, names.length),
    ];
  };
  return [
    rights("locks"),
    filter("locks", "Find", keyFields(["Prefix", "prefix", prefix], ["Name contains", "search", text])),
    live(signal, NAMES_MILLIS, load, draw),
    muted("The holder of an election is its leader, and the value is what it has proclaimed."),
  ];
}

function describe({ name, kvs, total }) {
  const row = ({ key, value, lease, create_revision }, i) => [
    place(i),
    keyLink(decode(key)),
    data(preview(decode(key), decode(value))),
    lease ? link("leases", { id: lease }, hexId(lease)) : h("span", { className: "warning" }, "none: it never ends"),
    create_revision,
  ];
  return card(
    [keyName(name.slice(0, -1)), total > 0 && h("small", {}, counted(total - 1, "waiter"))],
    table(["Place", "Key", "Value", "Lease", "Since revision"], kvs.map(row), "It is free now."),
    total > kvs.length && muted(`and ${count(total - kvs.length)} more`),
  );
}
