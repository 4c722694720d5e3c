// Accounting and quotas of prefixes.

import { call } from "./api.js";
import { decode, keyText, parseKey } from "./bytes.js";
import {
  bar,
  button,
  change,
  choice,
  count,
  field,
  filter,
  h,
  heading,
  keyName,
  link,
  muted,
  pending,
  size,
  table,
} from "./dom.js";
import { writable } from "./settings.js";

const LIMITS = {
  max_keys: "Refuse more keys than",
  max_bytes: "Refuse more bytes than",
  soft_keys: "Warn of more keys than",
  soft_bytes: "Warn of more bytes than",
};

export function show({ prefix = "", separator = "/", depth = 1, order = "bytes" }, signal) {
  return [
    filter(
      "usage",
      "Count",
      field("Prefix", "prefix", { value: prefix }),
      field("Separator", "separator", { value: separator, size: 2, required: true }),
      field("Depth", "depth", { type: "number", min: 1, value: depth, required: true }),
      choice("Order", "order", ["bytes", "keys", "writes", "reads"], order),
    ),
    pending(() => usage({ prefix, separator, depth, order }, signal)),
    heading("Quotas"),
    pending(() => quotas(parseKey(prefix))),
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
    h("progress", { value: space(group), max: space(total) || 1, ariaLabel: "Share of the space" }),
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

async function quotas(prefix) {
  const { quotas = [] } = await call("cairn/quota/list");
  const cells = (format, used = 0, soft, max) => [
    h("span", { className: Number(used) >= max ? "error" : Number(used) > soft ? "warning" : "" }, format(used)),
    soft ? format(soft) : "–",
    max ? format(max) : "–",
  ];
  const row = ({ quota, keys, bytes }) => [
    quota.prefix ? keyName(decode(quota.prefix)) : "(all keys)",
    ...cells(count, keys, quota.soft_keys, quota.max_keys),
    ...cells(size, bytes, quota.soft_bytes, quota.max_bytes),
    writable && [button("Change", () => set(quota)), button("Remove", () => remove(quota))],
  ];
  return [
    table(["Prefix", "Keys", "Soft", "Limit", "Bytes", "Soft", "Limit", ""], quotas.map(row), "No quotas."),
    writable && bar(button("New quota", () => set({ prefix: btoa(prefix) }))),
  ];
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
