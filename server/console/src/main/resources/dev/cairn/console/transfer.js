// Export and import, in the JSON of "etcdctl get -w json": {"kvs": [{"key": BASE64, "value": BASE64}, ...]}.

import { call } from "./api.js";
import { decode, prefixRange } from "./bytes.js";
import { change, checkbox, count, download, field, muted, notify, size } from "./dom.js";

/** The browser holds the whole file. */
const FILE_BYTES_MAX = 250e6;
const PAGE_KEYS = 200;

// Well below the defaults of --max-txn-ops and --max-request-bytes.
const BATCH_KEYS = 50;
const BATCH_BYTES = 500e3;

/** All pages are read at one revision. */
export async function exportKeys(prefix) {
  const request = { ...prefixRange(prefix), limit: PAGE_KEYS, serializable: true };
  const lines = [];
  let bytes = 0;
  for (let more = true; more;) {
    const page = await call("kv/range", request);
    for (const { key, value } of page.kvs ?? []) {
      lines.push(JSON.stringify({ key, value }));
      bytes += lines.at(-1).length + 2;
      request.key = btoa(decode(key) + "\0");
    }
    if (bytes > FILE_BYTES_MAX) {
      throw new Error(`An export has at most ${size(FILE_BYTES_MAX)}. Use a longer prefix, or etcdctl snapshot save.`);
    }
    request.revision ??= page.header.revision;
    more = page.more;
    notify(`${more ? "Read" : "Exported"} ${count(lines.length)} keys.`);
  }
  download(`keys-${request.revision}.json`, ['{"kvs":[\n', lines.join(",\n"), "\n]}\n"]);
}

export function importKeys() {
  const content = [
    muted("A file from Export, or from etcdctl get -w json. Keys are written in batches, without leases."),
    field("File", "file", { type: "file", required: true }),
    checkbox("Replace keys that exist", "replace"),
  ];
  return change("Import", "Import", content, async ({ file, replace }) => {
    const pairs = await read(file);
    let written = 0;
    try {
      for (const batch of batches(pairs)) {
        const { responses } = await call("kv/txn", { success: batch.map((pair) => operation(pair, replace)) });
        written += responses.filter((response) => response.response_txn.succeeded).length;
      }
    } catch (error) {
      throw new Error(`Stopped after ${count(written)} keys: ${error.message}`);
    }
    return `Imported ${count(written)} keys, skipped ${count(pairs.length - written)} that exist.`;
  });
}

const operation = (pair, replace) => ({
  request_txn: {
    compare: replace ? [] : [{ key: pair.key, target: "VERSION", version: 0 }],
    success: [{ request_put: pair }],
  },
});

/** Checks the whole file before anything is written. */
async function read(file) {
  if (file.size > FILE_BYTES_MAX) {
    throw new Error(`An import has at most ${size(FILE_BYTES_MAX)}.`);
  }
  const bytes = new Uint8Array(await file.arrayBuffer());
  // PowerShell saves the output of etcdctl in UTF-16.
  const encoding =
    bytes[0] === 0xff || bytes[1] === 0 ? "utf-16le" : bytes[0] === 0xfe || bytes[0] === 0 ? "utf-16be" : "utf-8";
  try {
    const { kvs } = JSON.parse(new TextDecoder(encoding).decode(bytes));
    if (!Array.isArray(kvs)) {
      throw new Error('it has no list "kvs"');
    }
    return kvs.map(checked);
  } catch (error) {
    throw new Error(`${file.name} is not the output of Export or etcdctl get -w json: ${error.message}`);
  }
}

function checked({ key, value = "" }, index) {
  const isBase64 = (text) => typeof text === "string" && text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text);
  if (!key || !isBase64(key) || !isBase64(value)) {
    throw new Error(`entry ${index + 1} needs a key and a value in Base64`);
  }
  return { key, value };
}

function* batches(pairs) {
  let batch = [];
  let bytes = 0;
  for (const pair of pairs) {
    const more = 2 * pair.key.length + pair.value.length;
    if (batch.length === BATCH_KEYS || (batch.length > 0 && bytes + more > BATCH_BYTES)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(pair);
    bytes += more;
  }
  if (batch.length > 0) {
    yield batch;
  }
}
