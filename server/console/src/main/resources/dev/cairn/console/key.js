// One key: its value, its history, and the difference of two revisions.

import { call, get } from "./api.js";
import { decode } from "./bytes.js";
import { bar, card, data, fill, h, heading, keyName, link, muted, table } from "./dom.js";
import { deleteKey, editKey, restoreKey } from "./edit.js";
import { hexId, size, time } from "./format.js";
import { button } from "./forms.js";
import { live } from "./live.js";
import { mayWrite } from "./user.js";
import { comparison, viewer } from "./value.js";

const VALUE_MILLIS = 2000;

/** All members are asked for the authors. */
const HISTORY_MILLIS = 5000;

export function describe(key, signal) {
  const viewed = {};
  // The value is read only when the revision has changed.
  const draw = async () => current(key, await get(key, {}, signal), viewed);
  return [
    card(
      keyName(key),
      live(signal, VALUE_MILLIS, () => get(key, { keys_only: true }, signal), draw),
    ),
    card("History", history(key, signal)),
  ];
}

async function current(key, pair, viewed) {
  if (!pair) {
    return muted("This key does not exist now.");
  }
  const actions = mayWrite(key) && [
    button("Edit", () => editKey(key, pair)),
    button("Delete", () => deleteKey(key, pair)),
  ];
  return [
    muted(
      `Revision ${pair.mod_revision} · version ${pair.version} · created at ${pair.create_revision}`,
      pair.lease && [" · lease ", link("leases", { id: pair.lease }, hexId(pair.lease))],
    ),
    await viewer(key, decode(pair.value), actions, viewed),
  ];
}

/** A revision never changes, so what the user has opened or ticked outlasts the drawings of the table. */
function history(key, signal) {
  const result = h("div", { tabIndex: -1 });
  let ticked = null;

  const draw = ({ versions = [], more, compact_revision: compacted = 0 }) => {
    // The oldest version may have been written before the compaction, and is then read at it.
    const valueAt = async (revision) =>
      decode((await get(key, { revision: BigInt(revision) < BigInt(compacted) ? compacted : revision }))?.value);
    const chosen = () => boxes.filter((box) => box.checked).map((box) => box.value);
    const boxes = versions.map(({ revision }, i) =>
      h("input", {
        type: "checkbox",
        value: revision,
        checked: ticked?.includes(revision) ?? i < 2,
        onchange: () => (ticked = chosen()),
      }),
    );
    const compare = async () => {
      const revisions = chosen().reverse();
      if (revisions.length !== 2) {
        throw new Error("Select two revisions.");
      }
      const [before, after] = await Promise.all(revisions.map(valueAt));
      const title = heading(`From revision ${revisions[0]} to ${revisions[1]}`);
      fill(result, title, await comparison(key, before, after, true)).focus();
    };
    const view = async ({ revision, lease }) => {
      const value = await valueAt(revision);
      const restore = mayWrite(key) && button("Restore", () => restoreKey(key, revision, value, !!lease));
      fill(result, heading(`Revision ${revision}`), await viewer(key, value, restore)).focus();
    };
    const row = (version, i) => {
      const { revision, deleted, value_bytes, author } = version;
      return [
        h("label", {}, boxes[i], " ", revision),
        deleted ? "deleted" : size(value_bytes),
        author ? time(author.time_millis) : "–",
        author?.user ? data(author.user) : "–",
        author?.call ?? "–",
        !deleted && button("View", () => view(version)),
      ];
    };
    return [
      versions.length > 1 && bar(button("Compare", compare)),
      table(
        ["Revision", "Value", "When", "Who", "Call", ""],
        versions.map(row),
        "No revision since the last compaction.",
      ),
      more && muted(`These are the newest ${versions.length} revisions.`),
      versions.some(({ author }) => !author) &&
        muted("Authors need --audit-log. A member remembers them since its start; earlier ones are in its audit file."),
    ];
  };
  return [result, live(signal, HISTORY_MILLIS, () => call("cairn/history", { key: btoa(key) }, signal), draw)];
}
