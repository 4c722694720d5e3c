// Reads and checks a file in the JSON of "etcdctl get -w json": {"kvs": [{"key": BASE64, "value": BASE64}, ...]}.

import { keyText, toText } from "./bytes.js";
import { count, counted } from "./format.js";

/**
 * Returns the `pairs`, the `warnings` that the user has to accept, and `keysOnly` if no entry has a value. Throws if
 * anything in the file cannot be imported.
 */
export function parseImport(name, bytes) {
  try {
    const file = parse(bytes);
    if (!Array.isArray(file?.kvs) || file.kvs.length === 0) {
      throw new Error('it has no list "kvs" with keys');
    }
    const pairs = checked(file.kvs);
    const keysOnly = file.kvs.every(({ value }) => value === undefined);
    return { pairs, keysOnly, warnings: warnings(file, keysOnly) };
  } catch (error) {
    throw new Error(`${name} is not the output of Export or etcdctl get -w json: ${error.message}`, { cause: error });
  }
}

function parse(bytes) {
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch (error) {
    throw new Error(`it is cut off, or is not JSON in UTF-8 (${error.message})`, { cause: error });
  }
}

function checked(entries) {
  const isBase64 = (text) => typeof text === "string" && text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text);
  const numbers = new Map();
  return entries.map((entry, i) => {
    const { key, value = "" } = entry ?? {};
    if (!key || !isBase64(key) || !isBase64(value)) {
      throw new Error(`entry ${i + 1} needs a key and a value in Base64`);
    }
    if (numbers.has(key)) {
      throw new Error(`entries ${numbers.get(key)} and ${i + 1} have the same key`);
    }
    numbers.set(key, i + 1);
    return { key, value };
  });
}

function warnings({ header, kvs, more, count: total }, keysOnly) {
  // Text such as "/app/foo" is valid Base64, but does not decode to text. Files of etcdctl and Export have a header.
  const garbled = !header && kvs.find(({ key }) => !/^\P{Cc}+$/u.test(toText(atob(key)) ?? ""));
  const leased = kvs.filter(({ lease }) => lease).length;
  return [
    keysOnly &&
      "No entry has a value, as in the output of --keys-only. New keys would be empty; existing ones are not replaced.",
    (more || total > kvs.length) &&
      `The file is incomplete, as with --limit: it has ${count(kvs.length)} of ${total ? count(total) : "more"} keys.`,
    garbled &&
      `Keys and values must be in Base64, and these look like plain text: ${garbled.key} would become ${keyText(atob(garbled.key))}.`,
    leased > 0 && `The file has ${counted(leased, "key")} with a lease. New keys get none, and do not expire.`,
  ].filter(Boolean);
}
