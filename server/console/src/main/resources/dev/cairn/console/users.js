// Users and roles. Each is read when it is opened, because etcd sends these reads through its log.

import { call } from "./api.js";
import { decode, parseKey, prefixOf, prefixRange } from "./bytes.js";
import {
  bar,
  button,
  card,
  change,
  checkbox,
  choice,
  data,
  field,
  guardedChange,
  h,
  keyName,
  link,
  muted,
  pending,
  table,
} from "./dom.js";
import { writable } from "./settings.js";
import { userName } from "./user.js";

const nameField = () => field("Name", "name", { required: true });
const passwordField = () =>
  field("Password", "password", { type: "password", required: true, autocomplete: "new-password" });

/** A button for a dialog that makes one call, with the fixed fields and those of the dialog. */
const action = (title, content, path, fixed) =>
  writable && button(title, () => change(title, "Save", content(), (values) => call(path, { ...fixed, ...values })));
const deletion = (title, name, path, request) =>
  writable && button(title, () => guardedChange(title, "Delete", name, [], () => call(path, request)));

export async function show({ user, role }) {
  const [{ users = [] }, { roles = [] }] = await Promise.all([call("auth/user/list"), call("auth/role/list")]);
  const list = (kind, names) =>
    h(
      "ul",
      { className: "tree" },
      names.map((name) => h("li", {}, link("users", { [kind]: name }, data(name)))),
    );
  return [
    !userName() && muted("Authentication is off. etcdctl auth enable turns it on."),
    h(
      "div",
      { className: "split" },
      h(
        "div",
        {},
        card(["Users", action("New user", () => [nameField(), passwordField()], "auth/user/add")], list("user", users)),
        card(["Roles", action("New role", nameField, "auth/role/add")], list("role", roles)),
      ),
      users.includes(user) && pending(() => describeUser(user, roles)),
      roles.includes(role) && pending(() => describeRole(role)),
    ),
  ];
}

async function describeUser(name, allRoles) {
  const { roles = [] } = await call("auth/user/get", { name });
  const row = (role) => [
    link("users", { role }, data(role)),
    action("Revoke role", () => data(role), "auth/user/revoke", { name, role }),
  ];
  return card(
    h("span", {}, "User ", data(name)),
    table(["Role", ""], roles.map(row), "No roles."),
    bar(
      action("Grant role", () => choice("Role", "role", [...new Set([...allRoles, "root"])]), "auth/user/grant", {
        user: name,
      }),
      action("Change password", passwordField, "auth/user/changepw", { name }),
      deletion("Delete user", name, "auth/user/delete", { name }),
    ),
  );
}

async function describeRole(role) {
  const { perm = [] } = await call("auth/role/get", { role });
  const row = ({ permType = "READ", ...range }) => [
    permType,
    keysOf(range),
    action("Revoke permission", () => keysOf(range), "auth/role/revoke", { role, ...range }),
  ];
  return card(
    h("span", {}, "Role ", data(role)),
    table(["Permission", "Keys", ""], perm.map(row), "No permissions."),
    bar(
      writable && button("Grant permission", () => grant(role)),
      deletion("Delete role", role, "auth/role/delete", { role }),
    ),
  );
}

function keysOf(range) {
  const prefix = prefixOf(range);
  if (prefix === null) {
    return [keyName(decode(range.key)), range.range_end && [" to ", keyName(decode(range.range_end))]];
  }
  return prefix ? ["prefix ", keyName(prefix)] : "all keys";
}

function grant(name) {
  const fields = [
    choice("Permission", "permType", ["READ", "WRITE", "READWRITE"]),
    field("Key", "key"),
    checkbox("All keys with this prefix", "prefix", true),
  ];
  return change("Grant permission", "Save", fields, ({ permType, key, prefix }) =>
    call("auth/role/grant", {
      name,
      perm: { permType, ...(prefix ? prefixRange(parseKey(key)) : { key: btoa(parseKey(key)) }) },
    }),
  );
}
