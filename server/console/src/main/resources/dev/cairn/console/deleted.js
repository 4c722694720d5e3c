// Keys that were deleted after the last compaction, grouped by the revision that deleted them, and their restoration.

import { limited, watch } from "./api.js";
import { BulkWrite, readAll } from "./batches.js";
import { decode, parseKey, prefixRange } from "./bytes.js";
import { change } from "./change.js";
import { badge, card, h, keyLink, keyList, muted, table } from "./dom.js";
import { count, counted, size } from "./format.js";
import { button, checkbox, filter, keyFields } from "./forms.js";
import { readOnly, rights } from "./hints.js";
import { live, ONCE } from "./live.js";
import { search } from "./search.js";
import { mayWrite, prefixIn } from "./user.js";

/** The browser holds the names of all of them. */
const KEYS_MAX = 100_000;
const CALLS_MAX = 1000;
const DELETIONS_SHOWN = 100;
const KEYS_SHOWN = 3;

export function show(parameters, signal) {
  const prefix = prefixIn(parameters);
  const text = parseKey(parameters.search ?? "");
  const request = { prefix: btoa(prefix), text: btoa(text), among: "DELETED" };
  // A dialog outlasts the view, as at a new login, so it has a signal of its own.
  const load = (ending) => search(request, KEYS_MAX, CALLS_MAX, ending);
  return [
    rights("deleted"),
    filter("deleted", "Find", keyFields(["Prefix", "prefix", prefix], ["Key contains", "search", text])),
    live(
      signal,
      ONCE,
      () => load(signal),
      (found) => describe(found, { prefix, text, next: found.next, load }),
    ),
    muted("Deleted keys are kept until the next compaction. A key's history names who deleted it."),
    readOnly("restore keys"),
  ];
}

function describe({ entries, next }, searched) {
  const byRevision = Map.groupBy(entries, (entry) => entry.deleted_revision);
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
    mayWrite(decode(keys[0].key)) &&
      button("Restore", async () => restore(keys, await writtenAgain(keys, searched), searched)),
  ];
  return card(
    [
      counted(entries.length, "deleted key"),
      byRevision.size > 1 && mayWrite() && button("Restore all", () => restore(entries, [], searched)),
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

/** A search lists a key under its last deletion only. A watch tells which other keys that revision has deleted. */
async function writtenAgain(entries, { prefix, text, next }) {
  const revision = entries[0].deleted_revision;
  const listed = new Set(entries.map(({ key }) => key));
  const range = { ...prefixRange(prefix), ...(next && { range_end: next }) };
  const request = { ...range, start_revision: revision, filters: ["NOPUT"], fragment: true };
  const others = [];
  for await (const { events = [], fragment } of watch(request, limited())) {
    for (const { kv } of events) {
      if (kv.mod_revision === revision && !listed.has(kv.key) && decode(kv.key).includes(text)) {
        others.push(kv.key);
      }
    }
    if (events.length > 0 && (!fragment || events.at(-1).kv.mod_revision !== revision)) {
      break;
    }
  }
  return others;
}

/** Keys with a lease are left out by default: a lock that came back without its lease would be held for ever. */
function restore(entries, others, { load }) {
  const leased = entries.filter(({ lease }) => lease).length;
  const content = [
    keyList(entries.map(({ key }) => key)),
    muted("Each gets its last value as a new revision. Keys that exist again are left alone."),
    others.length > 0 && [
      h(
        "p",
        { className: "warning" },
        `Not included: ${counted(others.length, "key")} that this revision has deleted too, but that somebody wrote again later. `,
        "If such a key was deleted again, it is in a newer row.",
      ),
      keyList(others),
    ],
    leased > 0 && checkbox(`Also the ${counted(leased, "key")} that had a lease; they will not expire`, "leased"),
  ];
  let bulk;
  return change(`Restore ${counted(entries.length, "key")}`, "Restore", content, async (values, job) => {
    bulk ??= new BulkWrite(lastDeletions(entries, await load(job.signal), values.leased), lastValues);
    await bulk.run(job);
    const { written, changed } = bulk;
    const skipped = [
      written + changed.length < entries.length &&
        `${count(entries.length - written - changed.length)} that had a lease`,
      changed.length > 0 && `${count(changed.length)} that exist again`,
      others.length > 0 && `${count(others.length)} that were written again`,
    ].filter(Boolean);
    return `Restored ${counted(written, "key")}${skipped.length ? `; skipped ${skipped.join(" and ")}` : ""}.`;
  });
}

/** A key may have been written and deleted again since it was listed. */
function lastDeletions(entries, found, withLeased) {
  const newest = new Map(found.entries.map((entry) => [entry.key, entry]));
  return entries
    .map((entry) => newest.get(entry.key) ?? entry)
    .filter(({ lease }) => withLeased || !lease)
    .map((entry) => ({ ...entry, lease: undefined }));
}

async function lastValues(batch, signal) {
  const ranges = batch.map(({ key, deleted_revision }) => ({ key, revision: String(BigInt(deleted_revision) - 1n) }));
  return (await readAll(ranges, signal)).map(({ value = "" }) => value);
}
