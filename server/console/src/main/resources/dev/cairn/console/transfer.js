// Export and import, in the JSON of "etcdctl get -w json".

import { call } from "./api.js";
import { batches, BulkWrite, readAll } from "./batches.js";
import { decode, keyText, prefixRange } from "./bytes.js";
import { change } from "./change.js";
import { ask } from "./dialog.js";
import { download, h, heading, keyList, keyName, muted } from "./dom.js";
import { count, counted, size } from "./format.js";
import { checkbox, field, warnings } from "./forms.js";
import { parseImport } from "./import-file.js";
import { mayRead, mayWrite } from "./user.js";
import { comparison } from "./value.js";

/** The browser holds the whole file. */
const FILE_BYTES_MAX = 250e6;
const PAGE_KEYS = 200;
const DIFFERENCES_SHOWN = 20;

const keysOf = (pairs) => keyList(pairs.map(({ key }) => key));

/** All pages are read at one revision. It writes nothing, but has the progress and the Cancel of a change. */
export function exportKeys(prefix) {
  const content = h(
    "p",
    {},
    prefix ? ["All keys that begin with ", keyName(prefix)] : "All keys",
    ", with their values.",
  );
  return change("Export", "Export", content, async (values, job) => {
    const request = { ...prefixRange(prefix), limit: PAGE_KEYS };
    const lines = [];
    let bytes = 0;
    for (let more = true; more;) {
      const page = await call("kv/range", request, job.signal);
      job.progress(lines.length, lines.length + Number(page.count ?? 0));
      // An empty value is written too, which tells the file from the output of --keys-only.
      for (const { key, value = "", lease } of page.kvs ?? []) {
        lines.push(JSON.stringify({ key, value, lease }));
        bytes += lines.at(-1).length + 2;
        request.key = btoa(decode(key) + "\0");
      }
      if (bytes > FILE_BYTES_MAX) {
        throw new Error(
          `An export has at most ${size(FILE_BYTES_MAX)}. Use a longer prefix, or etcdctl snapshot save.`,
        );
      }
      if (lines.length === 0) {
        throw new Error("No key has this prefix.");
      }
      request.revision ??= page.header.revision;
      request.serializable = true;
      more = page.more;
    }
    const start = `{"header":{"revision":${request.revision}},"count":${lines.length},"kvs":[\n`;
    download(`keys-${request.revision}.json`, [start, lines.join(",\n"), "\n]}\n"]);
    return `Exported ${counted(lines.length, "key")}.`;
  });
}

export function importKeys() {
  const content = [
    muted("A file from Export, or from etcdctl get -w json. You see what would change before anything is written."),
    field("File", "file", { type: "file", required: true }),
  ];
  return ask("Import", "Review", content, async ({ file }, dialog) => {
    if (file.size > FILE_BYTES_MAX) {
      throw new Error(`An import has at most ${size(FILE_BYTES_MAX)}.`);
    }
    const parsed = parseImport(file.name, new Uint8Array(await file.arrayBuffer()));
    const forbidden = parsed.pairs.map(({ key }) => decode(key)).find((key) => !mayRead(key) || !mayWrite(key));
    if (forbidden) {
      throw new Error(
        `An import needs the rights to read and write all its keys. You may not ${mayRead(forbidden) ? "write" : "read"} ${keyText(forbidden)}.`,
      );
    }
    await review(file.name, parsed, await plan(parsed.pairs, dialog));
  });
}

/** Compares the file with the store. Only the first different pairs keep the value that they would replace. */
async function plan(pairs, work) {
  const added = [];
  const different = [];
  const equal = [];
  for (const batch of batches(pairs)) {
    work.progress(added.length + different.length + equal.length, pairs.length);
    const stored = await readAll(
      batch.map(({ key }) => ({ key })),
      work.signal,
    );
    batch.forEach((pair, i) => {
      const { mod_revision: seen, lease, value = "" } = stored[i] ?? {};
      if (!seen) {
        added.push(pair);
      } else if (value !== pair.value) {
        different.push({ ...pair, seen, lease, before: different.length < DIFFERENCES_SHOWN ? value : undefined });
      } else {
        equal.push(pair);
      }
    });
  }
  return { added, different, equal };
}

async function differences(different, keysOnly) {
  const describe = async ({ key, before, value }, i) =>
    h(
      "details",
      { open: i === 0 },
      h("summary", {}, keyName(decode(key))),
      await comparison(decode(key), decode(before), decode(value)),
    );
  if (keysOnly) {
    return [keysOf(different), muted('These are left alone. To empty one, give it "value": "" in the file.')];
  }
  const leased = different.filter(({ lease }) => lease);
  return [
    await Promise.all(different.slice(0, DIFFERENCES_SHOWN).map(describe)),
    different.length > DIFFERENCES_SHOWN && muted(`and ${count(different.length - DIFFERENCES_SHOWN)} more`),
    leased.length > 0 && [
      h(
        "p",
        { className: "warning" },
        `${counted(leased.length, "key")} with a lease. A replaced key keeps its lease, and is deleted when that ends:`,
      ),
      keysOf(leased),
    ],
    checkbox(`Replace ${counted(different.length, "value")}`, "replace"),
  ];
}

async function review(name, parsed, { added, different, equal }) {
  const content = [
    h("p", {}, `${count(added.length)} new, ${count(different.length)} different, ${count(equal.length)} unchanged.`),
    added.length > 0 && [heading("New"), keysOf(added)],
    different.length > 0 && [heading("Different"), await differences(different, parsed.keysOnly)],
    warnings(parsed.warnings, "Import it anyway"),
  ];
  let bulk;
  let replaced;
  let unchanged;
  return change(`Import ${name}`, "Import", content, async ({ replace }, job) => {
    replaced ??= replace ? different : [];
    // The review has promised that these keys have the file's values afterwards, too.
    unchanged ??= await plan(equal, job);
    bulk ??= new BulkWrite([...added, ...unchanged.added, ...replaced]);
    await bulk.run(job);
    const changed = [...unchanged.different.map(({ key }) => key), ...bulk.changed];
    const skipped = [
      unchanged.equal.length > 0 && `${count(unchanged.equal.length)} equal`,
      different.length > replaced.length && `${count(different.length)} different`,
      changed.length > 0 && `${count(changed.length)} that changed after the review`,
    ].filter(Boolean);
    return {
      text: `Imported ${counted(bulk.written, "key")}${skipped.length ? `, skipped ${skipped.join(" and ")}` : ""}.`,
      details: changed.length > 0 && keyList(changed),
    };
  });
}
