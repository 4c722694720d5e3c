// The newest lines of this member's audit.

import { call } from "./api.js";
import { checkbox, data, filter, muted, repeated, table, time } from "./dom.js";

const REFRESH_MILLIS = 3000;
const KEYS_SHOWN = 3;

export function show({ all }, signal) {
  return [
    filter("audit", "Show", checkbox("Calls from outside the console too", "all", !!all)),
    repeated(REFRESH_MILLIS, signal, async () => {
      const { lines = [] } = await call("cairn/audit", { console_only: !all }, signal);
      return table(
        ["When", "Who", "From", "Call", "What", "Revision", "Outcome"],
        lines.map((line) => row(JSON.parse(line))),
        "No calls.",
      );
    }),
    muted("The newest calls to this member since its start. Calls from outside the console need --audit-log."),
  ];
}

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
    data(line.outcome),
  ];
}
