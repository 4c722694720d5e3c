// Leases with their time left and their keys.

import { call } from "./api.js";
import { decode, keyText, parseKey } from "./bytes.js";
import {
  bar,
  button,
  card,
  field,
  filter,
  guardedChange,
  h,
  keyLink,
  keyList,
  link,
  meter,
  muted,
  pending,
  repeated,
  table,
} from "./dom.js";
import { count, counted, hexId } from "./format.js";
import { search } from "./search.js";
import { homePrefix, isRoot, mayWrite, ownPrefixes, prefixField } from "./user.js";

const PAGE_LEASES = 25;
const KEYS_IN_LIST = 3;
const KEYS_OF_ONE = 500;
const SEARCHED_KEYS_MAX = 5000;
const SEARCH_CALLS_MAX = 50;
const REFRESH_MILLIS = 2000;

const keysOf = async (ID, signal) => (await call("lease/timetolive", { ID, keys: true }, signal)).keys ?? [];

export function show(parameters, signal) {
  const { id, search: text = "", from = 0 } = parameters;
  if (id) {
    return card(
      `Lease ${hexId(id)}`,
      pending(() => leaseTable([id], KEYS_OF_ONE, signal)),
    );
  }
  const prefix = parameters.prefix || homePrefix();
  const page = (first, label) => link("leases", { ...parameters, from: first }, label);
  const list = async () => {
    const { ids, next } = await find(parseKey(prefix), text, signal);
    const end = Number(from) + PAGE_LEASES;
    return card(
      counted(ids.length, "lease"),
      next &&
        h(
          "p",
          { className: "warning" },
          `The search has stopped before ${keyText(decode(next))}. Use a longer prefix.`,
        ),
      await leaseTable(ids.slice(from, end), KEYS_IN_LIST, signal),
      bar(from > 0 && page(Math.max(0, from - PAGE_LEASES), "Previous"), end < ids.length && page(end, "Next")),
    );
  };
  return [
    ownPrefixes("leases"),
    filter(
      "leases",
      "Find",
      prefixField(prefix),
      field(isRoot() ? "Key or ID contains" : "Key contains", "search", { value: text }),
    ),
    pending(list),
  ];
}

/** Only root may list all leases. Others find theirs by their keys. */
async function find(prefix, text, signal) {
  const listsAll = isRoot() && !prefix;
  const { leases = [] } = listsAll ? await call("lease/leases", {}, signal) : {};
  const request = { prefix: btoa(prefix), text: btoa(parseKey(text)), among: "LEASED" };
  const { entries = [], next } =
    text || !listsAll ? await search(request, SEARCHED_KEYS_MAX, SEARCH_CALLS_MAX, signal) : {};
  // etcdctl pads IDs with zeros.
  const byId = leases.map(({ ID }) => ID).filter((id) => hexId(id).padStart(16, "0").includes(text.toLowerCase()));
  // The server's order changes with each renewal.
  return { ids: [...new Set([...byId, ...entries.map(({ lease }) => lease)])].sort(), next };
}

/** The keys are read once, the times again and again. */
async function leaseTable(ids, keysShown, signal) {
  const describeKeys = (keys) => [
    keys.slice(0, keysShown).map((key) => h("div", {}, keyLink(decode(key)))),
    h(
      "small",
      {},
      keys.length > keysShown ? `and ${count(keys.length - keysShown)} more` : keys.length === 0 && "no keys",
    ),
  ];
  const keys = await Promise.all(ids.map((id) => keysOf(id, signal).then(describeKeys, (error) => error.message)));
  const row = async (ID, i) => {
    const { TTL = 0, grantedTTL } = await call("lease/timetolive", { ID }, signal);
    return [
      link("leases", { id: ID }, h("span", { className: "data" }, hexId(ID))),
      keys[i],
      TTL < 0 ? "ended" : [meter(TTL, grantedTTL, "Share of the time left", "share"), ` ${count(TTL)} s`],
      TTL >= 0 && `${count(grantedTTL)} s`,
      TTL >= 0 && mayWrite() && button("Revoke", () => revoke(ID)),
    ];
  };
  return repeated(REFRESH_MILLIS, signal, async () =>
    table(["Lease", "Keys", "Time left", "Granted", ""], await Promise.all(ids.map(row)), "No leases."),
  );
}

async function revoke(ID) {
  const keys = await keysOf(ID);
  const content = [
    muted(`This deletes ${counted(keys.length, "key")}. Whoever holds a lock with it loses the lock.`),
    keyList(keys),
  ];
  return guardedChange(`Revoke lease ${hexId(ID)}`, "Revoke", "revoke", content, () => call("lease/revoke", { ID }));
}
