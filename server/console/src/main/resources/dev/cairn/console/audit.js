// The newest lines of this member's audit.

import { call } from "./api.js";
import { isSuccess, matches } from "./audit-filter.js";
import { parseKey } from "./bytes.js";
import { badge, card, data, h, keyName, muted, prose, table } from "./dom.js";
import { time } from "./format.js";
import { checkbox, field, filter, keyFields } from "./forms.js";
import { live } from "./live.js";

const REFRESH_MILLIS = 3000;
const KEYS_SHOWN = 3;

export function show(parameters, signal) {
  const { all, user = "", call: name = "", key = "", failed } = parameters;
  const load = () => call("cairn/audit", { console_only: !all }, signal);
  const draw = ({ lines = [] }) => {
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
      keyFields(["Key or subject", "key", parseKey(key)]),
      checkbox("Only failed", "failed", !!failed),
      checkbox("Outside the console too", "all", !!all),
    ),
    card(null, live(signal, REFRESH_MILLIS, load, draw)),
    muted("The newest 200 calls to this member since its start. Calls from outside the console need --audit-log."),
  ];
}

function row(line) {
  const keys = (line.keys ?? [])
    .filter(({ op }) => op !== "get" || line.kind === "read")
    .map(({ op, key, end }) => [`${op} `, keyName(parseKey(key ?? "")), end && [" to ", keyName(parseKey(end))]]);
  const hidden = keys.length - KEYS_SHOWN + (line.more_keys ?? 0);
  const what = [
    ...keys.slice(0, KEYS_SHOWN),
    hidden > 0 && `and ${hidden} more`,
    line.subject && data(line.subject),
    line.lease && `lease ${line.lease}`,
  ];
  return [
    time(Date.parse(line.time)),
    data(line.user ?? line.certificate ?? "–"),
    [h("div", {}, line.address), h("small", {}, line.via)],
    line.call,
    what.filter(Boolean).map((each) => h("div", { className: "narrow" }, each)),
    line.revision,
    isSuccess(line) ? badge("good", line.outcome) : h("span", { className: "error" }, prose(line.outcome)),
  ];
}
