// The state of the cluster at the top of every view, and the age of what the view shows.

import { call, session } from "./api.js";
import { badge, data, fill, h, link } from "./dom.js";
import { counted, duration, hexId } from "./format.js";

const POLL_MILLIS = 2000;
const TICK_MILLIS = 1000;

/** The member waits up to three seconds for the others. */
const SILENCE_MILLIS = 5000;
const TIMEOUT_MILLIS = 8000;

const LEVELS = { CRITICAL: ["bad", "Critical"], WARNING: ["warning", "Warning"], NOTICE: ["neutral", "Notice"] };

let diagnosis;
let answeredAt = Date.now();

/** When the oldest call without an answer began; -Infinity after a failure. */
let askedAt = Infinity;
let asking;

export const levelOf = ({ severity = "NOTICE" }) => LEVELS[severity];
export const nameOf = (member) => member.name ?? hexId(member.id);
export const byName = (one, other) => nameOf(one).localeCompare(nameOf(other), "en", { numeric: true });

/** Null unless the member runs Cairn and has an address that a browser can open. */
export function consoleLink(member) {
  const url = member.report && member.client_urls?.find((each) => /^https?:\/\//.test(each));
  return url ? h("a", { href: `${url}/console/#cluster` }, nameOf(member)) : null;
}

/** Asks the member, and shows the answer at the top. Callers that overlap share one call. */
export function diagnose() {
  asking ??= ask().finally(() => {
    asking = null;
    draw();
  });
  return asking;
}

async function ask() {
  askedAt = Math.min(askedAt, Date.now());
  try {
    diagnosis = await call("cairn/diagnose", {}, AbortSignal.timeout(TIMEOUT_MILLIS));
  } catch (error) {
    askedAt = -Infinity;
    throw error;
  }
  diagnosis.members?.sort(byName);
  [answeredAt, askedAt] = [Date.now(), Infinity];
  session.trouble = diagnosis.findings?.find(({ severity }) => severity === "CRITICAL")?.summary;
  return diagnosis;
}

export function followStatus() {
  // A failure shows as silence.
  const poll = () => document.hidden || diagnose().catch(() => {});
  document.addEventListener("visibilitychange", poll);
  setInterval(poll, POLL_MILLIS);
  setInterval(draw, TICK_MILLIS);
  poll();
}

function draw() {
  const isSilent = Date.now() - askedAt > SILENCE_MILLIS;
  const [level, label, ...text] = isSilent ? silence() : verdict();
  document.body.className = isSilent ? "silent" : "";
  document.querySelector("header").className = level;
  update("state", badge(level, label), h("span", {}, text));
  update("facts", isSilent ? otherConsoles() : diagnosis && facts());
  update("caveat", !isSilent && caveat());
  const loadedAt = Array.from(document.querySelectorAll("main [data-loaded]"), (place) => place.dataset.loaded);
  update("age", loadedAt.length > 0 && `As of ${duration(Date.now() - Math.min(...loadedAt))} ago`);
}

/** Leaves equal content alone, so that it keeps the focus and screen readers do not repeat it. */
function update(id, ...children) {
  const place = document.getElementById(id);
  const next = fill(place.cloneNode(), children);
  if (!next.isEqualNode(place)) {
    place.replaceChildren(...next.childNodes);
  }
}

const silence = () => [
  "bad",
  "No answer",
  `This member has not answered for ${duration(Date.now() - answeredAt)}. What you see is out of date.`,
];

/** The views read this member's own store, so that they work without a quorum. */
function caveat() {
  const { state } = diagnosis?.members?.find(({ id }) => id === diagnosis.member) ?? {};
  const reason = {
    NO_LEADER: "has no leader",
    BEHIND: "is behind the others",
    STUCK: "is stuck",
    REPAIRING: "is under repair",
  }[state];
  return (
    reason && h("p", { className: "callout" }, `This member ${reason}, so the keys that it shows may be out of date.`)
  );
}

function otherConsoles() {
  const others = (diagnosis?.members ?? []).filter(({ id }) => id !== diagnosis.member);
  const links = others.map(consoleLink).filter(Boolean);
  return links.length > 0 && ["Try", links];
}

function verdict() {
  if (!diagnosis) {
    return ["neutral", "Checking"];
  }
  const [worst, ...others] = (diagnosis.findings ?? []).filter(({ severity }) => severity);
  return worst
    ? [...levelOf(worst), link("cluster", {}, worst.summary, others.length > 0 && ` (+${others.length} more)`)]
    : ["good", "Healthy"];
}

function facts() {
  const { members = [], leader, alarms = [] } = diagnosis;
  const leading = members.find(({ id }) => id === leader);
  const responding = members.filter(({ version }) => version);
  return [
    `${responding.length} of ${counted(members.length, "member")} up`,
    leading ? ["leader ", data(nameOf(leading))] : "no leader",
    alarms.length ? `alarm ${[...new Set(alarms.map(({ type }) => type))].join(", ")}` : "no alarms",
  ].map((fact) => h("span", {}, fact));
}
