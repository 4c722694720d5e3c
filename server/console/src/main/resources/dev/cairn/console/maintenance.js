// The changes of the cluster that its view offers to root.

import { call } from "./api.js";
import { guardedChange } from "./change.js";
import { bar, card, muted } from "./dom.js";
import { hexId, size } from "./format.js";
import { button, choice, field } from "./forms.js";
import { diagnose, nameOf } from "./status.js";

export function maintenance() {
  const action = (label, open) => button(label, async () => open(await diagnose()));
  return card(
    "Maintenance",
    bar(button("Compact", compact), action("Defragment", defragment), action("Move leader", moveLeader)),
  );
}

export function disarm({ member: id = "0", type }, name) {
  const warning = muted(
    type === "NOSPACE"
      ? "Writes resume. The alarm returns at the next write unless there is space."
      : "Writes resume, also on damaged data. Repair or replace the member first.",
  );
  return guardedChange(`Disarm ${type} of ${name}`, "Disarm", "disarm", warning, (values, job) =>
    job.write("maintenance/alarm", { action: "DEACTIVATE", memberID: id, alarm: type }),
  );
}

async function compact() {
  // The diagnosis is shared between callers, so its revision may lack the latest writes.
  const { header } = await call("kv/range", { key: btoa("\0"), count_only: true });
  const content = [
    muted("The history before this revision is lost for good, deleted keys too. Watches that are behind it end."),
    field(`Revision (the newest is ${header.revision})`, "revision", { pattern: "[0-9]+", required: true }),
  ];
  return guardedChange("Compact", "Compact", "compact", content, (values, job) =>
    job.write("kv/compaction", { revision: values.revision }),
  );
}

function defragment(diagnosis) {
  const own = diagnosis.members.find(({ id }) => id === diagnosis.member);
  const content = muted(
    `This member copies its store while it serves. Its disk needs up to ${size(own.report.db_bytes_in_use)} of free space.`,
  );
  return guardedChange("Defragment", "Defragment", nameOf(own), content, (values, job) =>
    job.write("maintenance/defragment", {}),
  );
}

function moveLeader({ members, member, leader }) {
  const candidates = members.filter((each) => each.id !== leader && !each.learner && each.version);
  if (member !== leader || candidates.length === 0) {
    throw new Error(member === leader ? "No other voter responds." : "Only the leader hands over; open its console.");
  }
  const labels = candidates.map((each) => `${nameOf(each)} (${hexId(each.id)})`);
  return guardedChange("Move leader", "Move", "move", choice("New leader", "target", labels), ({ target }, job) =>
    job.write("maintenance/transfer-leadership", { targetID: candidates[labels.indexOf(target)].id }),
  );
}
