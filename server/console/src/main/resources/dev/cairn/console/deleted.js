// Keys that were deleted after the last compaction, grouped by the revision that deleted them, and their restoration.

import { batches, readAll, writeAll } from "./batches.js";
import { decode, parseKey } from "./bytes.js";
import {
  badge,
  button,
  card,
  change,
  checkbox,
  field,
  filter,
  h,
  keyLink,
  keyList,
  muted,
  pending,
  table,
} from "./dom.js";
import { count, counted, size } from "./format.js";
import { search } from "./search.js";
import { homePrefix, mayWrite, ownPrefixes, prefixField } from "./user.js";

/** The browser holds the names of all of them. */
const KEYS_MAX = 100_000;
const CALLS_MAX = 1000;
const DELETIONS_SHOWN = 100;
const KEYS_SHOWN = 3;

export function show(parameters, signal) {
  const { search: text = "" } = parameters;
  const prefix = parameters.prefix || homePrefix();
  const request = { prefix: btoa(parseKey(prefix)), text: btoa(parseKey(text)), among: "DELETED" };
  return [
    ownPrefixes("deleted"),
    filter("deleted", "Find", prefixField(prefix), field("Key contains", "search", { value: text })),
    pending(async () => describe(await search(request, KEYS_MAX, CALLS_MAX, signal))),
    muted("Deleted keys are kept until the next compaction. A key's history names who deleted it."),
  ];
}

function describe({ entries, next }) {
  const byRevision = new Map();
  for (const entry of entries) {
    const revision = entry.deleted_revision;
    (byRevision.get(revision) ?? byRevision.set(revision, []).get(revision)).push(entry);
  }
  const newest = [...byRevision].sort(([one], [other]) => other - one).slice(0, DELETIONS_SHOWN);
  const row = ([revision, keys]) => [
    revision,
    count(keys.length),
    [
      keys
        .slice(0, KEYS_SHOWN)
        .map(({ key, lease }) => h("div", {}, keyLink(decode(key)), lease && [" ", badge("neutral", "leased")])),
      keys.length > KEYS_SHOWN && h("small", {}, `and ${count(keys.length - KEYS_SHOWN)} more`),
    ],
    size(keys.reduce((sum, { value_bytes = 0 }) => sum + Number(value_bytes), 0)),
    mayWrite(decode(keys[0].key)) && button("Restore", () => restore(keys)),
  ];
  return card(
    [
      counted(entries.length, "deleted key"),
      byRevision.size > 1 && mayWrite() && button("Restore all", () => restore(entries)),
    ],
    next &&
      h(
        "p",
        { className: "warning" },
        "The search has stopped before ",
        keyLink(decode(next)),
        ". Restore these and look again, or use a longer prefix.",
      ),
    table(
      ["Deleted at revision", "Keys", "Names", "Size", ""],
      newest.map(row),
      "No key was deleted here since the last compaction.",
    ),
    byRevision.size > DELETIONS_SHOWN &&
      muted(`The newest ${DELETIONS_SHOWN} of ${count(byRevision.size)} deletions are shown.`),
  );
}

/** Keys with a lease are left out by default: a lock that came back without its lease would be held for ever. */
function restore(entries) {
  const leased = entries.filter(({ lease }) => lease).length;
  const content = [
    keyList(entries.map(({ key }) => key)),
    muted("Each gets its last value as a new revision. Keys that exist again are left alone."),
    leased > 0 && checkbox(`Also the ${counted(leased, "key")} that had a lease; they will not expire`, "leased"),
  ];
  return change(`Restore ${counted(entries.length, "key")}`, "Restore", content, async (values) => {
    const chosen = entries.filter(({ lease }) => values.leased || !lease);
    const written = await writeAll(lastValues(chosen));
    const skipped = [
      chosen.length < entries.length && `${count(leased)} that had a lease`,
      written < chosen.length && `${count(chosen.length - written)} that exist again`,
    ].filter(Boolean);
    return `Restored ${counted(written, "key")}${skipped.length ? `; skipped ${skipped.join(" and ")}` : ""}.`;
  });
}

async function* lastValues(entries) {
  for (const batch of batches(entries, ({ key, value_bytes = 0 }) => 2 * key.length + Number(value_bytes))) {
    const ranges = batch.map(({ key, deleted_revision }) => ({ key, revision: String(BigInt(deleted_revision) - 1n) }));
    yield (await readAll(ranges)).map(({ key, value }) => ({ key, value }));
  }
}
