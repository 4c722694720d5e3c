// Changes of keys. Each is a transaction that fails if the keys have changed since the user saw them.

import { call } from "./api.js";
import { decode, fromText, hex, keyText, parseKey, prefixRange, toText } from "./bytes.js";
import { ask, change, checkbox, field, guardedChange, h, keyList, keyName, muted, warnings } from "./dom.js";
import { counted } from "./format.js";
import { jsonFault } from "./json.js";
import { comparison } from "./value.js";

const PREVIEW_KEYS = 10;

/** `seen` is the key-value that the user saw; undefined if the key did not exist. */
async function ifUnchanged(key, seen, operation) {
  const compare = [{ key: btoa(key), target: "MOD", mod_revision: seen?.mod_revision ?? 0 }];
  if (!(await call("kv/txn", { compare, success: [operation] })).succeeded) {
    throw new Error(seen ? "The key has changed since it was read. Nothing was written." : "The key exists already.");
  }
}

const put = (key, seen, value) =>
  ifUnchanged(key, seen, { request_put: { key: btoa(key), value: btoa(value), lease: seen?.lease } });

/** A text area would change carriage returns and hide control characters, so such values are edited in hex. */
function editor(value) {
  const text = toText(value);
  const inHex = text === null || /(?![\n\t])\p{Cc}/u.test(text);
  const area = h("textarea", {
    name: "value",
    rows: 12,
    spellcheck: false,
    value: inHex ? Array.from(value, hex).join(" ") : text,
  });
  const read = (values) => (values.hex ? parseHex(area.value) : fromText(area.value));
  return { fields: [h("label", {}, "Value", area), checkbox("The value is in hex", "hex", inHex)], read };
}

function parseHex(text) {
  const digits = text.replace(/\s/g, "");
  if (digits.length % 2 || /[^0-9a-f]/i.test(digits)) {
    throw new Error("Expected pairs of hexadecimal digits.");
  }
  return parseKey(digits.replace(/../g, "%$&"));
}

/** The second step of each write: the difference, and whether JSON would break. Resolves to whether it was written. */
async function review(title, verb, key, seen, value) {
  const before = decode(seen?.value);
  const fault = jsonFault(toText(value) ?? value, toText(before));
  const content = [
    keyName(key),
    (seen || value) && (await comparison(key, before, value)),
    warnings(fault ? [`This is not valid JSON: ${fault}`] : [], "Save it anyway"),
  ];
  return change(title, verb, content, () => put(key, seen, value));
}

export function createKey(prefix) {
  const { fields, read } = editor("");
  return ask("New key", "Review", [field("Key", "key", { value: keyText(prefix), required: true }), fields], (values) =>
    review("New key", "Create", parseKey(values.key), undefined, read(values)),
  );
}

export function editKey(key, seen) {
  const { fields, read } = editor(decode(seen.value));
  return ask("Edit key", "Review", [keyName(key), fields], (values) =>
    review("Edit key", "Save", key, seen, read(values)),
  );
}

export const restoreKey = (key, seen, revision, value) =>
  review(`Restore revision ${revision}`, "Restore", key, seen, value);

export const deleteKey = (key, seen) =>
  change("Delete key", "Delete", keyName(key), () =>
    ifUnchanged(key, seen, { request_delete_range: { key: btoa(key) } }),
  );

export async function deletePrefix(prefix) {
  const range = prefixRange(prefix);
  const found = await call("kv/range", { ...range, keys_only: true, limit: PREVIEW_KEYS });
  if (!found.count) {
    throw new Error("No key has this prefix.");
  }
  const preview = [
    keyList(
      found.kvs.map(({ key }) => key),
      Number(found.count),
    ),
    muted("They can be restored until the next compaction."),
  ];
  return guardedChange(
    `Delete ${counted(found.count, "key")}`,
    "Delete",
    keyText(prefix) || "all keys",
    preview,
    async () => {
      const compare = [
        { ...range, target: "MOD", result: "LESS", mod_revision: String(BigInt(found.header.revision) + 1n) },
      ];
      const { succeeded, responses } = await call("kv/txn", { compare, success: [{ request_delete_range: range }] });
      if (!succeeded) {
        throw new Error("Keys have changed since this preview. Nothing was deleted.");
      }
      return `Deleted ${counted(responses[0].response_delete_range.deleted, "key")}.`;
    },
  );
}
