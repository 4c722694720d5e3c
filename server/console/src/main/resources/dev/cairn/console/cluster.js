// Findings, members, alarms, backups and maintenance. This member asks the others; the page calls no other host.

import { badge, card, data, h, link, meter, table } from "./dom.js";
import { newestEvents } from "./events.js";
import { findings } from "./findings.js";
import { count, duration, hexId, latency, size, time } from "./format.js";
import { button } from "./forms.js";
import { live } from "./live.js";
import { disarm, maintenance } from "./maintenance.js";
import { consoleLink, diagnose, nameOf } from "./status.js";
import { mayAdminister } from "./user.js";

const REFRESH_MILLIS = 2000;
const EVENTS_SHOWN = 5;

const STATES = {
  UNKNOWN: ["neutral", "responds"],
  HEALTHY: ["good", "healthy"],
  DOWN: ["bad", "down"],
  STUCK: ["bad", "stuck"],
  BEHIND: ["warning", "behind"],
  REPAIRING: ["warning", "under repair"],
  NO_LEADER: ["bad", "no leader"],
  UNSTARTED: ["warning", "not started"],
};

const stacked = (first, second) => [h("div", {}, first), h("small", {}, second)];
const release = (text = "") => h("span", { className: "release", title: text }, text);
const ownOf = ({ members, member }) => members.find(({ id }) => id === member);

export const show = (parameters, signal) => [
  live(signal, REFRESH_MILLIS, diagnose, describe),
  card(["Recent events", link("events", {}, "All events")], newestEvents(EVENTS_SHOWN, signal)),
  mayAdminister() && maintenance(),
];

function describe(diagnosis) {
  const { members, alarms } = diagnosis;
  const withBackups = members.filter((member) => member.report?.backups);
  return [
    findings(diagnosis),
    alarms &&
      card(
        "Alarms",
        table(
          ["Alarm", "Raised by", ""],
          alarms.map((alarm) => alarmRow(alarm, members)),
        ),
      ),
    tiles(diagnosis),
    card(
      "Members",
      table(
        ["Name", "State", "Role", "Version", "Uptime", "Lag", "Store", "Free disk", "Memory", "Disk sync"],
        members.map((member) => memberRow(member, diagnosis)),
      ),
    ),
    withBackups.length > 0 &&
      card(
        "Backups",
        table(
          ["Member", "Last full backup", "Size", "Revision", "Archived to", "Bucket", "State"],
          withBackups.map((member) => backupRow(member, diagnosis)),
        ),
      ),
  ];
}

function tiles(diagnosis) {
  const { members, leader, term } = diagnosis;
  // There are no reports without a login.
  const { vitals, db_bytes_in_use } = ownOf(diagnosis)?.report ?? {};
  const leading = members.find(({ id }) => id === leader);
  const backups = members.map(({ report }) => report?.backups).filter(Boolean);
  const backedUpAt = 1000 * Math.max(0, ...backups.map((each) => each.last_success_seconds ?? 0));
  const isComplete = vitals && members.every(({ version }) => version);
  const tile = (title, value, note) =>
    h("div", { className: "card" }, h("small", {}, title), h("b", {}, value || "–"), h("small", {}, note));
  return h(
    "div",
    { className: "tiles" },
    tile("Leader", leading ? nameOf(leading) : "none", term && `term ${count(term)}`),
    tile(
      "Revision",
      vitals && count(vitals.revision),
      vitals && (vitals.compact_revision > 0 ? `compacted at ${count(vitals.compact_revision)}` : "never compacted"),
    ),
    tile(
      "Store in use",
      vitals && size(db_bytes_in_use),
      vitals?.file_bytes && `${size(vitals.file_bytes)} on disk, compressed`,
    ),
    tile(
      "Last backup",
      backedUpAt ? `${duration(diagnosis.time_millis - backedUpAt)} ago` : isComplete ? "none" : "unknown",
      backedUpAt ? time(backedUpAt) : isComplete && backups.length === 0 && "no member has --backup-dir",
    ),
  );
}

function memberRow(member, diagnosis) {
  const { id, report, version, state = "UNKNOWN" } = member;
  const vitals = report?.vitals;
  const newest = Math.max(...diagnosis.members.map((each) => each.report?.applied_index ?? 0));
  const role = id === diagnosis.leader ? "leader" : member.learner ? "learner" : "follower";
  return [
    stacked(id === diagnosis.member ? `${nameOf(member)} (this)` : (consoleLink(member) ?? nameOf(member)), hexId(id)),
    badge(...STATES[state]),
    // The role of a member that does not respond is not known.
    version &&
      stacked(state === "NO_LEADER" && !member.learner ? "voter" : role, vitals && `term ${count(vitals.term)}`),
    version ? stacked(version, release(report?.release ?? (diagnosis.detail && "etcd"))) : "no response",
    vitals && duration(vitals.uptime_millis),
    report && diagnosis.leader && stacked(count(newest - (report.applied_index ?? 0)), "entries"),
    report && store(report),
    vitals?.disk_bytes && stacked(size(vitals.disk_free_bytes), `of ${size(vitals.disk_bytes)}`),
    vitals && stacked(vitals.resident_bytes ? size(vitals.resident_bytes) : "–", `heap ${size(vitals.heap_bytes)}`),
    vitals?.syncs?.count && stacked(latency(vitals.syncs.p99_micros), "p99"),
  ].map((cell) => cell || "–");
}

function store({ db_bytes_in_use: used, db_quota_bytes: quota }) {
  return quota > 0
    ? stacked(meter(used, quota, "Share of the quota"), `${size(used)} of ${size(quota)}`)
    : stacked(size(used), "no quota");
}

function alarmRow(alarm, members) {
  const id = alarm.member ?? "0";
  const name = nameOf(members.find((member) => member.id === id) ?? { id });
  return [badge("bad", alarm.type), data(name), mayAdminister() && button("Disarm", () => disarm(alarm, name))];
}

function bucket({ upload_failing, upload_window_seconds, upload_age_seconds = 0 }, leads) {
  if (upload_failing) {
    return badge("bad", "failing");
  }
  if (!upload_window_seconds) {
    return "none";
  }
  return leads ? `newest state ${duration(1000 * upload_age_seconds)} old` : "another member uploads";
}

function backupRow(member, { leader }) {
  const { backups } = member.report;
  const { last_success_seconds: seconds, last_revision = "–", archive_revision = "–" } = backups;
  return [
    data(nameOf(member)),
    seconds ? time(seconds * 1000) : "–",
    // A member knows the size and the revision only of a backup that it has taken since its start.
    backups.last_bytes ? size(backups.last_bytes) : "–",
    last_revision,
    archive_revision,
    bucket(backups, backups.writing || member.id === leader),
    backups.failing ? badge("bad", "failing") : seconds ? badge("good", "good") : "none taken here",
  ];
}
