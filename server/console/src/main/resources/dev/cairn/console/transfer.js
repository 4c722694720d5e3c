// Export and import, in the JSON of "etcdctl get -w json".

import { call } from "./api.js";
import { batches, readAll, writeAll } from "./batches.js";
import { decode, prefixRange } from "./bytes.js";
import {
  ask,
  change,
  checkbox,
  download,
  field,
  h,
  heading,
  keyList,
  keyName,
  muted,
  notify,
  warnings,
} from "./dom.js";
import { count, counted, size } from "./format.js";
import { parseImport } from "./import-file.js";
import { comparison } from "./value.js";

/** The browser holds the whole file. */
const FILE_BYTES_MAX = 250e6;
const PAGE_KEYS = 200;
const DIFFERENCES_SHOWN = 20;

/** All pages are read at one revision. */
export async function exportKeys(prefix) {
  const request = { ...prefixRange(prefix), limit: PAGE_KEYS, serializable: true };
  const lines = [];
  let bytes = 0;
  for (let more = true; more;) {
    const page = await call("kv/range", request);
    // An empty value is written too, which tells the file from the output of --keys-only.
    for (const { key, value = "", lease } of page.kvs ?? []) {
      lines.push(JSON.stringify({ key, value, lease }));
      bytes += lines.at(-1).length + 2;
      request.key = btoa(decode(key) + "\0");
    }
    if (bytes > FILE_BYTES_MAX) {
      throw new Error(`An export has at most ${size(FILE_BYTES_MAX)}. Use a longer prefix, or etcdctl snapshot save.`);
    }
    if (lines.length === 0) {
      throw new Error("No key has this prefix.");
    }
    request.revision ??= page.header.revision;
    more = page.more;
    notify(`${more ? "Read" : "Exported"} ${counted(lines.length, "key")}.`);
  }
  const start = `{"header":{"revision":${request.revision}},"count":${lines.length},"kvs":[\n`;
  download(`keys-${request.revision}.json`, [start, lines.join(",\n"), "\n]}\n"]);
}

export function importKeys() {
  const content = [
    muted("A file from Export, or from etcdctl get -w json. You see what would change before anything is written."),
    field("File", "file", { type: "file", required: true }),
  ];
  return ask("Import", "Review", content, async ({ file }) => {
    if (file.size > FILE_BYTES_MAX) {
      throw new Error(`An import has at most ${size(FILE_BYTES_MAX)}.`);
    }
    const parsed = parseImport(file.name, new Uint8Array(await file.arrayBuffer()));
    return review(file.name, parsed, await plan(parsed));
  });
}

/** Compares the file with the store. Only the first changed pairs keep the value that they would replace. */
async function plan({ pairs, keysOnly }) {
  const added = [];
  const changed = [];
  for (const batch of batches(pairs)) {
    const stored = await readAll(batch.map(({ key }) => ({ key, keys_only: keysOnly })));
    batch.forEach((pair, i) => {
      const { mod_revision: seen, lease, value = "" } = stored[i] ?? {};
      if (!seen) {
        added.push(pair);
      } else if (!keysOnly && value !== pair.value) {
        changed.push({ ...pair, seen, lease, before: changed.length < DIFFERENCES_SHOWN ? value : undefined });
      }
    });
  }
  return { added, changed };
}

async function review(name, parsed, { added, changed }) {
  const kept = parsed.pairs.length - added.length - changed.length;
  const describe = async ({ key, before, value }, i) =>
    h(
      "details",
      { open: i === 0 },
      h("summary", {}, keyName(decode(key))),
      await comparison(decode(key), decode(before), decode(value)),
    );
  const content = [
    h("p", {}, `${count(added.length)} new, ${count(changed.length)} different, ${count(kept)} unchanged.`),
    added.length > 0 && [heading("New"), keyList(added.map(({ key }) => key))],
    changed.length > 0 && [
      heading("Different"),
      await Promise.all(changed.slice(0, DIFFERENCES_SHOWN).map(describe)),
      changed.length > DIFFERENCES_SHOWN && muted(`and ${count(changed.length - DIFFERENCES_SHOWN)} more`),
      checkbox(`Replace the ${counted(changed.length, "value")} that exist`, "replace"),
    ],
    warnings(parsed.warnings, "Import it anyway"),
  ];
  return change(`Import ${name}`, "Import", content, async ({ replace }) => {
    const chosen = replace ? added.concat(changed) : added;
    const written = await writeAll(batches(chosen));
    const raced = written < chosen.length ? ` and ${count(chosen.length - written)} that changed after the review` : "";
    return `Imported ${counted(written, "key")}, skipped ${count(parsed.pairs.length - chosen.length)} that exist${raced}.`;
  });
}
