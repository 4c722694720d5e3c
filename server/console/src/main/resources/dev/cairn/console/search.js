// Searches that take the server many calls, each of a fifth of a second at most.

import { call } from "./api.js";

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
