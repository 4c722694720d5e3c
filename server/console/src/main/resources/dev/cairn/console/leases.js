// Leases with their time left, and the keys of one.

import { call } from "./api.js";
import { decode } from "./bytes.js";
import { bar, count, h, heading, hexId, keyLink, link, muted, repeated, table } from "./dom.js";

const PAGE_LEASES = 25;
const KEYS_MAX = 500;
const REFRESH_MILLIS = 2000;

const left = ({ TTL = 0 }) => (TTL < 0 ? "ended" : `${count(TTL)} s`);
const times = async (ids) => table(["Lease", "Time left", "Granted"], await Promise.all(ids.map(row)), "No leases.");

async function row(ID) {
  const lease = await call("lease/timetolive", { ID });
  return [link("leases", { id: ID }, hexId(ID)), left(lease), `${count(lease.grantedTTL)} s`];
}

export async function show({ id, from = 0 }, signal) {
  if (id) {
    const { keys = [] } = await call("lease/timetolive", { ID: id, keys: true }, signal);
    return [
      repeated(REFRESH_MILLIS, signal, () => times([id])),
      heading(`Keys: ${count(keys.length)}`),
      h(
        "ul",
        {},
        keys.slice(0, KEYS_MAX).map((key) => h("li", {}, keyLink(decode(key)))),
      ),
      keys.length > KEYS_MAX && muted(`The first ${KEYS_MAX} are shown.`),
    ];
  }
  const { leases = [] } = await call("lease/leases", {}, signal);
  // The server's order changes with each renewal.
  const ids = leases.map((lease) => lease.ID).sort();
  const end = Number(from) + PAGE_LEASES;
  return [
    heading(`Leases: ${count(ids.length)}`),
    repeated(REFRESH_MILLIS, signal, () => times(ids.slice(from, end))),
    bar(
      from > 0 && link("leases", { from: Math.max(0, from - PAGE_LEASES) }, "Previous"),
      end < ids.length && link("leases", { from: end }, "Next"),
    ),
  ];
}
