// Leases with their time left and their keys.

import { call } from "./api.js";
import { decode, keyText, parseKey } from "./bytes.js";
import { guardedChange } from "./change.js";
import { card, h, keyLink, keyList, link, meter, muted, pager, table } from "./dom.js";
import { count, counted, hexId } from "./format.js";
import { button, filter, keyFields } from "./forms.js";
import { rights } from "./hints.js";
import { live } from "./live.js";
import { contenders, lockOf, place } from "./locks.js";
import { searchLeased, stoppedBefore } from "./search.js";
import { isRoot, mayWrite, prefixIn } from "./user.js";

const PAGE_LEASES = 25;
const KEYS_IN_LIST = 3;
const KEYS_OF_ONE = 500;
const LIST_MILLIS = 5000;
const TIMES_MILLIS = 2000;

export function show(parameters, signal) {
  if (parameters.id) {
    if (!/^-?\d+$/.test(parameters.id)) {
      return muted("This address names no lease. Look for its ID under Leases.");
    }
    return card(`Lease ${hexId(parameters.id)}`, leaseTable([parameters.id], KEYS_OF_ONE, "", signal));
  }
  const prefix = prefixIn(parameters);
  const text = parseKey(parameters.search ?? "");
  const from = Number(parameters.from ?? 0);
  const load = async () => {
    const { ids, next } = await find(prefix, text, signal);
    return { ids: ids.slice(from, from + PAGE_LEASES), total: ids.length, next };
  };
  const draw = ({ ids, total, next }, drawing) =>
    card(
      counted(total, "lease"),
      stoppedBefore(next),
      leaseTable(ids, KEYS_IN_LIST, text, drawing),
      pager("leases", parameters, PAGE_LEASES, total),
    );
  const fields = keyFields(
    ["Prefix", "prefix", prefix],
    [isRoot() ? "Key or ID contains" : "Key contains", "search", text],
  );
  return [rights("leases"), filter("leases", "Find", fields), live(signal, LIST_MILLIS, load, draw)];
}

/** Only root may list all leases. Others find theirs by their keys. */
async function find(prefix, text, signal) {
  const listsAll = isRoot() && !prefix;
  const { leases = [] } = listsAll ? await call("lease/leases", {}, signal) : {};
  const { entries = [], next } = text || !listsAll ? await searchLeased(prefix, text, signal) : {};
  // etcdctl pads IDs with zeros.
  const byId = leases.map(({ ID }) => ID).filter((id) => hexId(id).padStart(16, "0").includes(text.toLowerCase()));
  // The server's order changes with each renewal.
  return { ids: [...new Set([...byId, ...entries.map(({ lease }) => lease)])].sort(), next };
}

/** A user who may not read all keys of a lease, or of a lock, still sees the rest. */
const unlessRefused = (response, otherwise) =>
  response.catch((error) => (error.isRefusal && !error.needsLogin ? otherwise() : Promise.reject(error)));

/** The keys that contain the text come first. */
function leaseTable(ids, keysShown, text, signal) {
  const load = () => {
    const queues = new Map();
    const placeOf = async (key, ID) => {
      const name = lockOf(decode(key), ID);
      if (name && !queues.has(name)) {
        queues.set(
          name,
          unlessRefused(contenders(name, signal), () => ({ kvs: [] })),
        );
      }
      return name ? (await queues.get(name)).kvs.findIndex((each) => each.key === key) : -1;
    };
    const lease = async (ID) => {
      const ask = (keys) => call("lease/timetolive", { ID, keys }, signal);
      const response = await unlessRefused(ask(true), async () => ({ ...(await ask(false)), keys: null }));
      const { TTL = 0, grantedTTL, keys = [] } = response;
      const bytes = (keys ?? []).map(decode).sort();
      const shown = [true, false]
        .flatMap((matches) => bytes.filter((key) => key.includes(text) === matches))
        .slice(0, keysShown)
        .map((key) => btoa(key));
      const places = await Promise.all(shown.map((key) => placeOf(key, ID)));
      return { ID, TTL, grantedTTL, shown, places, total: keys?.length };
    };
    return Promise.all(ids.map(lease));
  };
  const draw = (leases) => table(["Lease", "Keys", "Time left", "Granted", ""], leases.map(row), "No leases.");
  return live(signal, TIMES_MILLIS, load, draw);
}

function row({ ID, TTL, grantedTTL, shown, places, total }) {
  const rest =
    total === undefined
      ? "keys that you may not read"
      : total > shown.length
        ? `and ${count(total - shown.length)} more`
        : total === 0 && "no keys";
  return [
    link("leases", { id: ID }, h("span", { className: "data" }, hexId(ID))),
    [
      shown.map((key, i) => h("div", {}, keyLink(decode(key)), places[i] >= 0 && [" ", place(places[i])])),
      h("small", {}, rest),
    ],
    TTL < 0 ? "ended" : [meter(TTL, grantedTTL, "Share of the time left", "share"), ` ${count(TTL)} s`],
    TTL >= 0 && `${count(grantedTTL)} s`,
    TTL >= 0 && mayWrite() && total !== undefined && button("Revoke", () => revoke(ID)),
  ];
}

async function revoke(ID) {
  const { keys = [] } = await call("lease/timetolive", { ID, keys: true });
  const forbidden = keys.map(decode).find((key) => !mayWrite(key));
  if (forbidden) {
    throw new Error(`To revoke a lease needs the right to write all its keys. You lack it for ${keyText(forbidden)}.`);
  }
  const content = [
    muted(
      `This deletes ${counted(keys.length, "key")}, and any that get the lease meanwhile. Whoever holds a lock with it loses the lock.`,
    ),
    keyList(keys),
  ];
  return guardedChange(`Revoke lease ${hexId(ID)}`, "Revoke", "revoke", content, (values, job) =>
    job
      .write("lease/revoke", { ID })
      .catch((error) =>
        error.message.includes("lease not found") ? "The lease has ended already." : Promise.reject(error),
      ),
  );
}
