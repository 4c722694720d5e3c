// Says what the user may do here, and how to get more.

import { decode, keyText, prefixOf } from "./bytes.js";
import { ask } from "./dialog.js";
import { data, h, keyLink, keyName, link, muted, table } from "./dom.js";
import { writable } from "./settings.js";
import { granted, isRoot, userName } from "./user.js";

const code = (text) => h("code", {}, text);

export const explainReadOnly = () =>
  ask("This console is read-only", null, [
    muted("Restart the member with a flag to get more. Users and roles still decide what each person may do."),
    table(
      ["To", "Use"],
      [
        ["edit, import and restore keys, and administer", code("--console=write")],
        ["open the console from other machines", [code("--console=read"), " or ", code("--console=write")]],
        ["see who has changed a key", code("--audit-log=FILE")],
        ["see backups", code("--backup-dir=DIRECTORY")],
      ],
    ),
  ]);

export const readOnly = (purpose) =>
  !writable && muted(`This console is read-only. To ${purpose}, start the member with `, code("--console=write"), ".");

export const withoutRights = () =>
  h(
    "p",
    { className: "callout" },
    data(userName()),
    " may neither read nor write any key. The user root can grant a role under Users, or with ",
    code("etcdctl user grant-role"),
    ".",
  );

const NEEDED = { isRoot: "the role root", usesKeys: "a right to a key", readsPrefixes: "the right to read a prefix" };

/** Stands above the view that is shown in place of that of this tab. */
export const notOffered = (tab) =>
  h("p", { className: "callout" }, `The view ${tab.textContent.trim()} needs ${NEEDED[tab.dataset.needs]}.`);

/** The keys that a permission covers. */
export function keysOf(permission) {
  const prefix = prefixOf(permission);
  if (prefix !== null) {
    return prefix ? ["prefix ", keyName(prefix)] : "all keys";
  }
  const [start, end] = [decode(permission.key), decode(permission.range_end)];
  return [keyName(start), end && (end === "\0" ? " and all later keys" : [" up to ", keyName(end)])];
}

/** The rights of a user without the role root. What the view can show is a link. */
export function rights(view) {
  const readable = (permission) => {
    const prefix = prefixOf(permission);
    if (prefix !== null) {
      return link(view, { prefix: keyText(prefix) }, keysOf(permission));
    }
    const [start, end] = [decode(permission.key), decode(permission.range_end)];
    return end ? link("keys", { start: keyText(start), end: keyText(end) }, keysOf(permission)) : keyLink(start);
  };
  const list = (label, items) =>
    h("div", {}, h("b", {}, label), " ", items.length ? items.map((item, i) => [i > 0 && ", ", item]) : "no key");
  return (
    !isRoot() && [
      list("You may read", granted("READ").map(readable)),
      list("You may write", granted("WRITE").map(keysOf)),
    ]
  );
}
