// Accounting and quotas of prefixes.

import { call } from "./api.js";
import { decode, keyText, parseKey } from "./bytes.js";
import { change } from "./change.js";
import { badge, card, h, keyName, link, meter, muted, table } from "./dom.js";
import { count, size } from "./format.js";
import { button, choice, field, filter, keyFields } from "./forms.js";
import { rights } from "./hints.js";
import { live, ONCE } from "./live.js";
import { mayAdminister, prefixIn } from "./user.js";

const QUOTAS_MILLIS = 3000;

const LIMITS = {
  max_keys: "Refuse more keys than",
  max_bytes: "Refuse more bytes than",
  max_history_bytes: "Refuse more bytes of history than (without this, rewrites can fill the store)",
  soft_keys: "Warn of more keys than",
  soft_bytes: "Warn of more bytes than",
};

export function show(parameters, signal) {
  const { separator = "/", depth = 1, order = "bytes" } = parameters;
  const prefix = prefixIn(parameters);
  const request = { prefix: btoa(prefix), separator: btoa(parseKey(separator)), depth, order: order.toUpperCase() };
  const draw = (response) => usage(response, { separator, depth, order });
  return [
    rights("usage"),
    filter(
      "usage",
      "Count",
      keyFields(
        ["Prefix", "prefix", prefix],
        ["Separator", "separator", parseKey(separator), { size: 2, required: true }],
      ),
      field("Depth", "depth", { type: "number", min: 1, value: depth, required: true }),
      choice("Order", "order", ["bytes", "keys", "writes", "reads"], order),
    ),
    card(
      "Space and load",
      live(signal, ONCE, () => call("cairn/usage", request, signal), draw),
    ),
    card(
      ["Quotas", mayAdminister() && button("New quota", () => create(prefix))],
      live(signal, QUOTAS_MILLIS, () => call("cairn/quota/list", {}, signal), quotaTable),
    ),
  ];
}

function usage({ groups = [], total = {}, revision, window_millis, incomplete }, parameters) {
  const space = (group) => Number(group.bytes ?? 0) + Number(group.history_bytes ?? 0);
  const rate = (operations = 0) => (window_millis ? count((1000 * operations) / window_millis) : "–");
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

function quotaTable({ quotas = [] }) {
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
    prefixOf(quota),
    cell(count, keys, quota.max_keys, quota.soft_keys),
    cell(size, bytes, quota.max_bytes, quota.soft_bytes),
    quota.max_history_bytes ? cell(size, history_bytes, quota.max_history_bytes) : badge("warning", "no limit"),
    mayAdminister() && [button("Change", () => edit(quota)), button("Remove", () => remove(quota))],
  ];
  return table(["Prefix", "Keys", "Bytes", "History", ""], quotas.map(row), "No quotas.");
}

const prefixOf = ({ prefix }) => (prefix ? keyName(decode(prefix)) : "(all keys)");

const limitFields = (quota) =>
  Object.entries(LIMITS).map(([name, label]) =>
    field(label, name, { type: "number", min: 1, value: quota[name] ?? "" }),
  );

const limitsText = (quota) =>
  Object.keys(LIMITS)
    .filter((name) => quota?.[name])
    .map((name) => `${name}=${quota[name]}`)
    .join(", ");

/** The server replaces a quota without a comparison, so this reads it just before. */
async function write(job, seen, wanted) {
  const { quotas = [] } = await call("cairn/quota/list", {}, job.signal);
  const stored = limitsText(quotas.find(({ quota }) => decode(quota.prefix) === decode(wanted.prefix))?.quota);
  if (stored !== limitsText(seen) && stored !== limitsText(wanted)) {
    job.warn(
      stored ? `This prefix now has a quota with ${stored}, which this replaces.` : "The quota has been removed.",
    );
  }
  return job.write("cairn/quota/set", wanted);
}

function quotaOf(prefix, limits) {
  const given = Object.entries(limits).filter(([, value]) => value);
  if (given.length === 0) {
    throw new Error("A quota needs at least one limit.");
  }
  return { prefix, ...Object.fromEntries(given) };
}

const create = (start) =>
  change(
    "New quota",
    "Save",
    [keyFields(["Prefix", "prefix", start]), limitFields({})],
    ({ prefix, ...limits }, job) => {
      const wanted = quotaOf(btoa(prefix), limits);
      if (!prefix) {
        job.warn("An empty prefix limits the whole store.");
      }
      return write(job, undefined, wanted);
    },
  );

const edit = (quota) =>
  change("Change quota", "Save", [prefixOf(quota), limitFields(quota)], (limits, job) =>
    write(job, quota, quotaOf(quota.prefix, limits)),
  );

const remove = (quota) =>
  change("Remove quota", "Remove", prefixOf(quota), (values, job) => write(job, quota, { prefix: quota.prefix }));
