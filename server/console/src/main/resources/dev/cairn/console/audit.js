// The newest lines of this member's audit.

import { call } from "./api.js";
import { parseKey } from "./bytes.js";
import { badge, card, checkbox, data, field, filter, h, muted, prose, repeated, table } from "./dom.js";
import { time } from "./format.js";

const REFRESH_MILLIS = 3000;
const KEYS_SHOWN = 3;

export function show(parameters, signal) {
  const { all, user = "", call: name = "", key = "", failed } = parameters;
  const load = async () => {
    const { lines = [] } = await call("cairn/audit", { console_only: !all }, signal);
    const found = lines.map((line) => JSON.parse(line)).filter((line) => matches(line, parameters));
    return [
      table(["When", "Who", "From", "Call", "What", "Revision", "Outcome"], found.map(row), "No calls."),
      found.length < lines.length && muted(`${found.length} of ${lines.length} calls match.`),
    ];
  };
  return [
    filter(
      "audit",
      "Show",
      field("User or address", "user", { value: user, size: 12 }),
      field("Call", "call", { value: name, size: 10 }),
      field("Key or subject", "key", { value: key }),
      checkbox("Only failed", "failed", !!failed),
      checkbox("Outside the console too", "all", !!all),
    ),
    card(null, repeated(REFRESH_MILLIS, signal, load)),
    muted("The newest 200 calls to this member since its start. Calls from outside the console need --audit-log."),
  ];
}

/** A key is also found in a range that contains it, such as that of a deleted prefix. */
export function matches(line, { user = "", call: name = "", key = "", failed }) {
  const has = (part, ...texts) => texts.some((text = "") => text.toLowerCase().includes(part.toLowerCase()));
  const covers = ({ key: start = "", end }) =>
    has(key, start) || (end && parseKey(key) >= parseKey(start) && (end === "%00" || parseKey(key) < parseKey(end)));
  return (
    has(user, line.user, line.certificate, line.address) &&
    has(name, line.call) &&
    (has(key, line.subject, line.lease) || (line.keys ?? []).some(covers)) &&
    !(failed && isSuccess(line))
  );
}

const isSuccess = ({ outcome }) => outcome === "OK" || outcome === "REQUESTED";

function row(line) {
  const keys = (line.keys ?? [])
    .filter(({ op }) => op !== "get" || line.kind === "read")
    .map(({ op, key, end }) => `${op} ${key}${end ? " to " + end : ""}`);
  const hidden = keys.length - KEYS_SHOWN + (line.more_keys ?? 0);
  const what = [
    ...keys.slice(0, KEYS_SHOWN),
    hidden > 0 && `and ${hidden} more`,
    line.subject,
    line.lease && `lease ${line.lease}`,
  ];
  return [
    time(Date.parse(line.time)),
    data(line.user ?? line.certificate ?? "–"),
    `${line.address ?? ""} ${line.via}`,
    line.call,
    data(what.filter(Boolean).join("\n")),
    line.revision,
    isSuccess(line) ? badge("good", line.outcome) : h("span", { className: "error" }, prose(line.outcome)),
  ];
}
