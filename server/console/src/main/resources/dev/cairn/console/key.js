// One key: its value, its history, and the difference of two revisions.

import { call, get } from "./api.js";
import { decode } from "./bytes.js";
import { bar, button, card, data, fill, h, heading, keyName, link, muted, pending, table } from "./dom.js";
import { deleteKey, editKey, restoreKey } from "./edit.js";
import { hexId, size, time } from "./format.js";
import { mayWrite } from "./user.js";
import { comparison, viewer } from "./value.js";

export async function describe(key) {
  const current = await get(key);
  return [
    card(
      keyName(key),
      current
        ? [
            muted(
              `Revision ${current.mod_revision} · version ${current.version} · created at ${current.create_revision}`,
              current.lease && [" · lease ", link("leases", { id: current.lease }, hexId(current.lease))],
            ),
            await viewer(
              key,
              decode(current.value),
              mayWrite(key) && [
                button("Edit", () => editKey(key, current)),
                button("Delete", () => deleteKey(key, current)),
              ],
            ),
          ]
        : muted("This key does not exist now."),
    ),
    card(
      "History",
      pending(() => history(key, current)),
    ),
  ];
}

async function history(key, current) {
  const { versions = [], more, compact_revision: compacted = 0 } = await call("cairn/history", { key: btoa(key) });
  // The oldest version may have been written before the compaction, and is then read at it.
  const valueAt = async (revision) =>
    decode((await get(key, BigInt(revision) < BigInt(compacted) ? compacted : revision))?.value);
  const result = h("div", { tabIndex: -1 });
  const boxes = versions.map(({ revision }, i) => h("input", { type: "checkbox", value: revision, checked: i < 2 }));

  const compare = async () => {
    const chosen = boxes
      .filter((box) => box.checked)
      .map((box) => box.value)
      .reverse();
    if (chosen.length !== 2) {
      throw new Error("Select two revisions.");
    }
    const [before, after] = await Promise.all(chosen.map(valueAt));
    fill(
      result,
      heading(`From revision ${chosen[0]} to ${chosen[1]}`),
      await comparison(key, before, after, true),
    ).focus();
  };
  const view = async (revision) => {
    const value = await valueAt(revision);
    const restore =
      mayWrite(key) &&
      revision !== current?.mod_revision &&
      button("Restore", () => restoreKey(key, current, revision, value));
    fill(result, heading(`Revision ${revision}`), await viewer(key, value, restore)).focus();
  };
  const row = ({ revision, deleted, value_bytes, author }, i) => [
    h("label", {}, boxes[i], " ", revision),
    deleted ? "deleted" : size(value_bytes),
    author ? time(author.time_millis) : "–",
    author?.user ? data(author.user) : "–",
    author?.call ?? "–",
    !deleted && button("View", () => view(revision)),
  ];
  return [
    result,
    versions.length > 1 && bar(button("Compare", compare)),
    table(
      ["Revision", "Value", "When", "Who", "Call", ""],
      versions.map(row),
      "No revision since the last compaction.",
    ),
    more && muted(`These are the newest ${versions.length} revisions.`),
  ];
}
