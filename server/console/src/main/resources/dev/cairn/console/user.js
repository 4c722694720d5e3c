// What the user may do, so that the page offers nothing else. The server decides.

import { decode, parseKey, prefixOf } from "./bytes.js";
import { writable } from "./settings.js";

/** The last response of cairn/identity. It outlasts the login, for the dialogs that are still open. */
let identity = {};

export function setIdentity(response) {
  identity = response;
}

/** `type` is READ or WRITE. */
export const granted = (type) =>
  (identity.permissions ?? []).filter(({ permType = "READ" }) => permType.includes(type));

const prefixes = (type) => [...new Set(granted(type).map(prefixOf))].filter((each) => each !== null).sort();

function may(type, key) {
  const covers = (permission) => {
    const [start, end] = [decode(permission.key), decode(permission.range_end)];
    return key === undefined || (end ? key >= start && (end === "\0" || key < end) : key === start);
  };
  return isRoot() || granted(type).some(covers);
}

export const userName = () => identity.user;
export const isRoot = () => !!identity.root;
export const usesKeys = () => may("READ") || may("WRITE");
export const readsPrefixes = () => isRoot() || prefixes("READ").length > 0;
export const mayAdminister = () => writable && isRoot();
export const mayRead = (key) => may("READ", key);

/** Without a key, whether any may be written. */
export const mayWrite = (key) => writable && may("WRITE", key);

export const writesUnseen = () => writable && granted("WRITE").some(({ key }) => !mayRead(decode(key)));

/** The prefix that the parameters of a view name, or else the first that the user may read. */
export const prefixIn = ({ prefix = "" }) => parseKey(prefix) || (isRoot() ? "" : (prefixes("READ")[0] ?? ""));

/** The shortest prefix of a key that the user may list; undefined if there is none. */
export const listablePrefixOf = (key) => (isRoot() ? "" : prefixes("READ").find((each) => key.startsWith(each)));

/** How the name of a new key begins: with the folder if the user may write there. */
export const startOfNewKey = (folder) =>
  mayWrite(folder) ? folder : (prefixes("WRITE")[0] ?? decode(granted("WRITE")[0]?.key));
