// Accounting and quotas of prefixes.

import { call } from "./api.js";
import { decode, keyText, parseKey } from "./bytes.js";
import {
  badge,
  button,
  card,
  change,
  choice,
  field,
  filter,
  h,
  keyName,
  link,
  meter,
  muted,
  pending,
  table,
} from "./dom.js";
import { count, size } from "./format.js";
import { homePrefix, mayAdminister, ownPrefixes, prefixField } from "./user.js";

const LIMITS = {
  max_keys: "Refuse more keys than",
  max_bytes: "Refuse more bytes than",
  max_history_bytes: "Refuse more bytes of history than (without this, rewrites can fill the store)",
  soft_keys: "Warn of more keys than",
  soft_bytes: "Warn of more bytes than",
};

export function show(parameters, signal) {
  const { separator = "/", depth = 1, order = "bytes" } = parameters;
  const prefix = parameters.prefix || homePrefix();
  return [
    ownPrefixes("usage"),
    filter(
      "usage",
      "Count",
      prefixField(prefix),
      field("Separator", "separator", { value: separator, size: 2, required: true }),
      field("Depth", "depth", { type: "number", min: 1, value: depth, required: true }),
      choice("Order", "order", ["bytes", "keys", "writes", "reads"], order),
    ),
    card(
      "Space and load",
      pending(() => usage({ prefix, separator, depth, order }, signal)),
    ),
    card(
      ["Quotas", mayAdminister() && button("New quota", () => set({ prefix: btoa(parseKey(prefix)) }))],
      pending(quotaTable),
    ),
  ];
}

async function usage(parameters, signal) {
  const { prefix, separator, depth, order } = parameters;
  const request = {
    prefix: btoa(parseKey(prefix)),
    separator: btoa(parseKey(separator)),
    depth,
    order: order.toUpperCase(),
  };
  const { groups = [], total, revision, window_millis, incomplete } = await call("cairn/usage", request, signal);
  const space = (group) => Number(group.bytes ?? 0) + Number(group.history_bytes ?? 0);
  const rate = (operations = 0) => count((1000 * operations) / window_millis);
  const figures = (group) => [
    count(group.keys),
    size(group.bytes),
    size(group.history_bytes),
    count(group.leased_keys),
    rate(group.writes),
    rate(group.reads),
  ];
  const row = (group) => [
    group.prefix
      ? link("usage", { ...parameters, prefix: keyText(decode(group.prefix)) }, keyName(decode(group.prefix)))
      : "(no separator)",
    meter(space(group), space(total), "Share of the space", "share"),
    ...figures(group),
  ];
  return [
    table(
      ["Prefix", "Share", "Keys", "Live", "History", "Leased keys", "Writes/s", "Reads/s"],
      [...groups.map(row), ["Total", "", ...figures(total)]],
    ),
    muted(
      `At revision ${revision}. Rates are sampled; reads are those of this member.`,
      incomplete && " There are too many prefixes to rank all; use a longer prefix or a smaller depth.",
    ),
  ];
}

async function quotaTable() {
  const { quotas = [] } = await call("cairn/quota/list");
  const cell = (format, used = 0, max, soft) => [
    h(
      "div",
      { className: Number(used) >= max ? "error" : Number(used) > soft ? "warning" : "" },
      format(used),
      max && ` of ${format(max)}`,
    ),
    max && meter(used, max, "Share of the limit"),
    soft && h("small", {}, ` warns above ${format(soft)}`),
  ];
  const row = ({ quota, keys, bytes, history_bytes }) => [
    quota.prefix ? keyName(decode(quota.prefix)) : "(all keys)",
    cell(count, keys, quota.max_keys, quota.soft_keys),
    cell(size, bytes, quota.max_bytes, quota.soft_bytes),
    quota.max_history_bytes ? cell(size, history_bytes, quota.max_history_bytes) : badge("warning", "no limit"),
    mayAdminister() && [button("Change", () => set(quota)), button("Remove", () => remove(quota))],
  ];
  return table(["Prefix", "Keys", "Bytes", "History", ""], quotas.map(row), "No quotas.");
}

function set(quota) {
  const fields = Object.entries(LIMITS).map(([name, label]) =>
    field(label, name, { type: "number", min: 1, value: quota[name] ?? "" }),
  );
  return change(
    "Set quota",
    "Save",
    [field("Prefix", "prefix", { value: keyText(decode(quota.prefix)) }), fields],
    ({ prefix, ...limits }) => {
      const given = Object.entries(limits).filter(([, value]) => value);
      if (given.length === 0) {
        throw new Error("A quota needs at least one limit.");
      }
      return call("cairn/quota/set", { prefix: btoa(parseKey(prefix)), ...Object.fromEntries(given) });
    },
  );
}

const remove = ({ prefix }) =>
  change("Remove quota", "Remove", keyName(decode(prefix)), () => call("cairn/quota/set", { prefix }));
