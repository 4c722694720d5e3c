// Searches that take the server many calls, each of a fifth of a second at most.

import { call } from "./api.js";
import { decode } from "./bytes.js";
import { h, keyName } from "./dom.js";

const LEASED_KEYS_MAX = 5000;
const LEASED_CALLS_MAX = 50;

/**
 * Continues until it has `entriesMin` entries, or has made `callsMax` calls. Returns the entries, the number of keys
 * examined, and `next` unless the search is complete.
 */
export async function search(request, entriesMin, callsMax, signal) {
  const found = { entries: [], examined: 0, next: request.from };
  let calls = 0;
  do {
    const page = await call("cairn/search", { ...request, from: found.next }, signal);
    found.entries.push(...(page.entries ?? []));
    found.examined += Number(page.examined ?? 0);
    found.next = page.next;
  } while (found.next && found.entries.length < entriesMin && ++calls < callsMax);
  return found;
}

export const searchLeased = (prefix, text, signal) =>
  search({ prefix: btoa(prefix), text: btoa(text), among: "LEASED" }, LEASED_KEYS_MAX, LEASED_CALLS_MAX, signal);

export const stoppedBefore = (next) =>
  next &&
  h("p", { className: "warning" }, "The search has stopped before ", keyName(decode(next)), ". Use a longer prefix.");
