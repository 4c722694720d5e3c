// Members, alarms, the last hour, backups and maintenance. This member asks the others; the page calls no other host.

import { call } from "./api.js";
import {
  bar,
  button,
  choice,
  count,
  data,
  field,
  guardedChange,
  h,
  heading,
  hexId,
  muted,
  repeated,
  size,
  table,
  time,
} from "./dom.js";
import { plot } from "./plot.js";
import { writable } from "./settings.js";

const REFRESH_MILLIS = 5000;

const nameOf = (member) => member.name ?? hexId(member.id);
const bad = (text) => h("span", { className: "error" }, text);

export function show(parameters, signal) {
  const action = (label, open) => button(label, async () => open(await call("cairn/overview")));
  return [
    repeated(REFRESH_MILLIS, signal, async () => describe(await call("cairn/overview", {}, signal))),
    writable && [
      heading("Maintenance"),
      bar(action("Compact", compact), action("Defragment", defragment), action("Move leader", moveLeader)),
    ],
  ];
}

function describe(overview) {
  const { members, samples = [] } = overview;
  const alarms = new Set(members.flatMap((member) => member.report?.alarms ?? []));
  return [
    heading("Members"),
    muted(
      `Revision ${overview.revision} · compacted at ${overview.compact_revision ?? 0} · `,
      !overview.leader && [bad("no leader"), " · "],
      alarms.size ? bad(`Alarms: ${[...alarms].join(", ")}`) : "no alarms",
    ),
    table(
      ["Name", "ID", "Role", "Version", "Lag in entries", "In use", "Size", "Quota", "Disk sync"],
      members.map((member) => memberRow(member, overview)),
    ),
    heading("Last hour of this member"),
    samples.length < 2 ? muted("Plots begin ten seconds after the start.") : plots(samples),
    heading("Backups"),
    table(
      ["Member", "Last full backup", "Size", "Revision", "Archived to", "State"],
      members.filter((member) => member.report?.backups).map(backupRow),
      "No member has --backup-dir.",
    ),
  ];
}

function memberRow(member, overview) {
  const { report } = member;
  const newest = Math.max(...overview.members.map((each) => each.report?.applied_index ?? 0));
  return [
    [data(nameOf(member)), member.id === overview.member && " (this)"],
    hexId(member.id),
    member.id === overview.leader ? "leader" : member.learner ? "learner" : "follower",
    member.version ? `${member.version}, ${report?.release ?? "etcd"}` : bad("no response"),
    ...(report
      ? [
          count(newest - (report.applied_index ?? 0)),
          size(report.db_bytes_in_use),
          size(report.db_bytes),
          report.db_quota_bytes < 0 ? "none" : size(report.db_quota_bytes),
          report.sync_micros ? `${(report.sync_micros / 1000).toFixed(2)} ms` : "–",
        ]
      : Array(5).fill("–")),
  ];
}

function backupRow(member) {
  const {
    last_success_seconds: seconds,
    last_bytes,
    last_revision = "–",
    archive_revision = "–",
    failing,
  } = member.report.backups;
  return [
    data(nameOf(member)),
    seconds ? time(seconds * 1000) : "–",
    seconds ? size(last_bytes) : "–",
    last_revision,
    archive_revision,
    failing ? bad("failing") : seconds ? "good" : "none taken here",
  ];
}

function plots(samples) {
  const rate = (name) => (sample) => (1000 * (sample[name] ?? 0)) / sample.millis;
  const millis = (name) => (sample) => (sample[name] ?? 0) / 1000;
  return h(
    "div",
    { className: "plots" },
    plot("Per second", samples, { writes: rate("writes"), reads: rate("reads") }),
    plot("Mean latency, ms", samples, { writes: millis("write_micros"), reads: millis("read_micros") }),
    plot("Mean disk latency, ms", samples, { sync: millis("sync_micros") }),
  );
}

function compact({ revision }) {
  const content = [
    muted("The history before this revision is lost for good. Watches that are behind it end."),
    field("Revision", "revision", { value: revision, pattern: "[0-9]+", required: true }),
  ];
  return guardedChange("Compact", "Compact", "compact", content, (values) =>
    call("kv/compaction", { revision: values.revision }),
  );
}

function defragment({ members, member }) {
  const own = members.find(({ id }) => id === member);
  const content = muted(
    `This member copies its store while it serves. Its disk needs up to ${size(own.report.db_bytes_in_use)} of room.`,
  );
  return guardedChange("Defragment", "Defragment", nameOf(own), content, () => call("maintenance/defragment"));
}

function moveLeader({ members, member, leader }) {
  const candidates = members.filter((each) => each.id !== leader && !each.learner && each.version);
  if (member !== leader || candidates.length === 0) {
    throw new Error(member === leader ? "No other voter responds." : "Only the leader hands over; open its console.");
  }
  const labels = candidates.map((each) => `${nameOf(each)} (${hexId(each.id)})`);
  return guardedChange("Move leader", "Move", "move", choice("New leader", "target", labels), ({ target }) =>
    call("maintenance/transfer-leadership", { targetID: candidates[labels.indexOf(target)].id }),
  );
}
