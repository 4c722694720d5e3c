// Selects lines of the audit. Their keys, and that of the filter, are written as by keyText().

import { parseKey } from "./bytes.js";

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

export const isSuccess = ({ outcome }) => outcome === "OK" || outcome === "REQUESTED";
