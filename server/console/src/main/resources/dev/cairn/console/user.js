// What the user may do, so that the page offers nothing else. The server decides.

import { decode, keyText, prefixOf } from "./bytes.js";
import { bar, field, keyLink, keyName, link } from "./dom.js";
import { writable } from "./settings.js";

/** The response of cairn/identity; null before a login. */
let identity = null;

export function setIdentity(response) {
  identity = response;
}

const granted = (type) => (identity?.permissions ?? []).filter(({ permType = "READ" }) => permType.includes(type));
const readablePrefixes = () => [...new Set(granted("READ").map(prefixOf))].filter((each) => each !== null).sort();

export const userName = () => identity?.user;
export const isUser = () => identity !== null;
export const isRoot = () => !!identity?.root;
export const readsKeys = () => isRoot() || granted("READ").length > 0;
export const readsPrefixes = () => isRoot() || readablePrefixes().length > 0;
export const mayAdminister = () => writable && isRoot();

/** Without a key, whether any may be written. */
export function mayWrite(key) {
  const covers = (permission) => {
    const [start, end] = [decode(permission.key), decode(permission.range_end)];
    return key === undefined || (end ? key >= start && (end === "\0" || key < end) : key === start);
  };
  return writable && (isRoot() || granted("WRITE").some(covers));
}

/** The prefix of a view whose address names none, as text. */
export const homePrefix = () => keyText(readablePrefixes()[0] ?? "");

export const prefixField = (prefix) => field("Prefix", "prefix", { value: prefix, placeholder: homePrefix() });

/** Links to what a user without the role root may read. */
export function ownPrefixes(view) {
  const prefixes = readablePrefixes().map((prefix) =>
    link(view, { prefix: keyText(prefix) }, prefix ? keyName(prefix) : "all keys"),
  );
  const others = view === "keys" ? granted("READ").filter((permission) => prefixOf(permission) === null) : [];
  return (
    !isRoot() &&
    bar(
      "You may read",
      prefixes,
      others.map(({ key }) => keyLink(decode(key))),
    )
  );
}
