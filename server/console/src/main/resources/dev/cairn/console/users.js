// Users and roles. They are read only on request, because etcd sends these reads through its log.

import { call } from "./api.js";
import { prefixRange } from "./bytes.js";
import { change, guardedChange } from "./change.js";
import { bar, card, data, h, link, muted, table } from "./dom.js";
import { button, checkbox, choice, field, keyFields } from "./forms.js";
import { keysOf, readOnly } from "./hints.js";
import { live, ONCE } from "./live.js";
import { writable } from "./settings.js";
import { userName } from "./user.js";

const nameField = () => field("Name", "name", { required: true });
const passwordField = () =>
  field("Password", "password", { type: "password", required: true, autocomplete: "new-password" });

/** A button for a dialog that makes one call, with the fixed fields and those of the dialog. */
const action = (title, content, path, fixed) =>
  writable &&
  button(title, () => change(title, "Save", content(), (values, job) => job.write(path, { ...fixed, ...values })));
const deletion = (title, name, path, request) =>
  writable && button(title, () => guardedChange(title, "Delete", name, [], (values, job) => job.write(path, request)));

export function show(parameters, signal) {
  const read = async (path, request, list) => (await call(`auth/${path}`, request, signal))[list] ?? [];
  const load = async () => {
    const { user, role } = parameters;
    const [users, roles] = await Promise.all([read("user/list", {}, "users"), read("role/list", {}, "roles")]);
    return {
      users,
      roles,
      ofUser: users.includes(user) && (await read("user/get", { name: user }, "roles")),
      ofRole: roles.includes(role) && (await read("role/get", { role }, "perm")),
    };
  };
  return [live(signal, ONCE, load, (found) => describe(found, parameters)), readOnly("change users and roles")];
}

function describe({ users, roles, ofUser, ofRole }, { user, role }) {
  const list = (kind, names) =>
    h(
      "ul",
      { className: "tree" },
      names.map((name) =>
        h(
          "li",
          { className: "row" },
          Object.assign(link("users", { [kind]: name }, data(name)), { className: "node" }),
        ),
      ),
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
      ofUser && describeUser(user, ofUser, roles),
      ofRole && describeRole(role, ofRole),
    ),
  ];
}

function describeUser(name, roles, allRoles) {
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

function describeRole(role, perm) {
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

function grant(name) {
  const fields = [
    choice("Permission", "permType", ["READ", "WRITE", "READWRITE"]),
    keyFields(["Key", "key", ""]),
    checkbox("All keys with this prefix", "prefix", true),
    checkbox("Every key of the store", "everything"),
  ];
  return change("Grant permission", "Save", fields, async ({ permType, key, prefix, everything }, job) => {
    if (!key === !everything) {
      throw new Error('Enter a key, or tick "Every key of the store", but not both.');
    }
    const range = prefix || everything ? prefixRange(key) : { key: btoa(key) };
    const { perm = [] } = await call("auth/role/get", { role: name }, job.signal);
    const same = perm.find((each) => each.key === range.key && each.range_end === range.range_end);
    const replaced = same && (same.permType ?? "READ");
    if (replaced && !permType.includes(replaced)) {
      job.warn(`${permType} replaces ${replaced}, which the role has for these keys.`);
    }
    return job.write("auth/role/grant", { name, perm: { permType, ...range } });
  });
}
