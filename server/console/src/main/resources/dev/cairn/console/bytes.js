// Keys and values are "bytes": strings with one character for each byte, as atob() returns them.

const strictUtf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export const decode = (base64) => atob(base64 ?? "");
export const toArray = (bytes) => Uint8Array.from(bytes, (byte) => byte.charCodeAt(0));
export const fromText = (text) =>
  Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join("");
export const hex = (byte) => byte.charCodeAt(0).toString(16).padStart(2, "0");

/** Null if the bytes are not UTF-8. */
export function toText(bytes) {
  try {
    return strictUtf8.decode(toArray(bytes));
  } catch {
    return null;
  }
}

/** A key as one line, with %XX for what cannot be seen. The server and etcdutl write keys the same way. */
export function keyText(bytes) {
  const escape = (raw) => Array.from(raw, (byte) => "%" + hex(byte).toUpperCase()).join("");
  return (
    toText(bytes)?.replace(/[%\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (hidden) => escape(fromText(hidden))) ??
    bytes.replace(/%|[^ -~]/g, escape)
  );
}

/** A key as a person would type it; null if it has bytes that only keyText() can show. */
export const plainText = (bytes) => (/%(?!25)/.test(keyText(bytes)) ? null : toText(bytes));

export const parseKey = (text) =>
  fromText(text).replace(/%([0-9a-f]{2})/gi, (_, digits) => String.fromCharCode(parseInt(digits, 16)));

/** The fields of a request for all keys with a prefix. */
export function prefixRange(prefix) {
  const stem = prefix.replace(/\xff+$/, "");
  const end = stem ? stem.slice(0, -1) + String.fromCharCode(stem.charCodeAt(stem.length - 1) + 1) : "\0";
  return { key: btoa(prefix || "\0"), range_end: btoa(end) };
}

/** The prefix whose keys a permission covers; null if it is for other keys. */
export function prefixOf(permission) {
  const prefix = decode(permission.key).replace(/^\0$/, "");
  return prefixRange(prefix).range_end === permission.range_end ? prefix : null;
}
