// The dialogs that create, edit, restore and delete keys.

import { call, get } from "./api.js";
import { foundBy, ifUnchanged } from "./batches.js";
import { decode, keyText, plainText, prefixRange } from "./bytes.js";
import { change, guardedChange } from "./change.js";
import { ask } from "./dialog.js";
import { fill, h, keyList, keyName, muted } from "./dom.js";
import { editor } from "./editor.js";
import { counted } from "./format.js";
import { checkbox, field, keyFields } from "./forms.js";
import { save } from "./save.js";
import { mayRead, mayWrite } from "./user.js";
import { viewer } from "./value.js";

const PREVIEW_KEYS = 10;

/** Resolves to the key if it was created. */
export async function createKey(start) {
  const name = h("div", { className: "line" }, keyFields(["Key", "key", start, { required: true }]));
  const input = name.querySelector("input");
  const value = await editor(() => input.value, "");
  const fields = h(
    "div",
    {},
    name,
    value.element,
    h(
      "div",
      { className: "line" },
      field("Expires after, in seconds", "ttl", { type: "number", min: 1, placeholder: "never" }),
      field("or with the lease", "lease", { pattern: "[0-9a-fA-F]{1,16}", placeholder: "its ID in hex" }),
    ),
  );
  const created = ask("New key", "Review", fields, async ({ key, ttl, lease }) => {
    if (!mayWrite(key)) {
      throw new Error(`You lack the right to write ${keyText(key)}.`);
    }
    if (ttl && lease) {
      throw new Error("Give a time or a lease, not both.");
    }
    const id = lease ? String(BigInt.asIntN(64, BigInt(`0x${lease}`))) : undefined;
    return (await save("New key", "Create", { key, ...(await value.read()), ttl, lease: id })) && key;
  });
  input.setSelectionRange(input.value.length, input.value.length);
  return created.finally(value.close);
}

export async function editKey(key, seen) {
  const value = await editor(() => key, decode(seen.value));
  const theirs = h("div");
  const onConflict = async (found) => {
    seen = found;
    fill(
      theirs,
      h(
        "p",
        { className: "warning" },
        found ? "Somebody else has stored this meanwhile. Saving replaces it:" : "The key has been deleted meanwhile.",
      ),
      found && (await viewer(key, decode(found.value))),
    );
  };
  const edited = ask("Edit key", "Review", [keyName(key), value.element, theirs], async () =>
    save("Edit key", "Save", { key, seen, onConflict, ...(await value.read()) }),
  );
  value.focus();
  return edited.finally(value.close);
}

export const restoreKey = async (key, revision, value, hadLease) =>
  save(`Restore revision ${revision}`, "Restore", { key, value, hadLease, seen: await get(key) });

export async function deleteKey(key, shown) {
  const seen = shown ?? (await get(key, { keys_only: true }));
  if (!seen) {
    throw new Error("This key does not exist now.");
  }
  const content = [keyName(key), muted("It can be restored until the next compaction.")];
  return change("Delete key", "Delete", content, async (values, job) => {
    const deletion = { request_delete_range: { key: btoa(key) } };
    const response = await job.write("kv/txn", ifUnchanged(btoa(key), seen.mod_revision, deletion));
    if (!response.succeeded && foundBy(response)) {
      throw new Error("The key has changed since you saw it. Cancel, and look at it again.");
    }
    return response.succeeded ? "Deleted 1 key." : "The key is deleted already.";
  });
}

/** For keys that the user may write but not read. A preview and a comparison would need that right. */
export function deleteUnseen(start, isPrefix) {
  const content = [
    muted("The console cannot show keys that you may not read. They can be restored until the next compaction."),
    keyFields(["Key", "key", start, { required: true }]),
    checkbox("All keys with this prefix", "prefix", isPrefix),
  ];
  return guardedChange("Delete unseen keys", "Delete", "delete", content, async ({ key, prefix }, job) => {
    const range = prefix ? prefixRange(key) : { key: btoa(key) };
    const { responses } = await job.write("kv/txn", { success: [{ request_delete_range: range }] });
    return `Deleted ${counted(responses[0].response_delete_range.deleted ?? 0, "key")}.`;
  });
}

export async function deletePrefix(prefix) {
  if (!mayWrite(prefix)) {
    throw new Error(`You lack the right to write ${keyText(prefix)}.`);
  }
  if (!mayRead(prefix)) {
    return deleteUnseen(prefix, true);
  }
  const range = prefixRange(prefix);
  const found = await call("kv/range", { ...range, keys_only: true, limit: PREVIEW_KEYS });
  if (!found.count) {
    throw new Error("No key has this prefix.");
  }
  const preview = [
    h("p", {}, "All keys that begin with ", keyName(prefix)),
    keyList(
      found.kvs.map(({ key }) => key),
      Number(found.count),
    ),
    muted("They can be restored until the next compaction."),
  ];
  const compare = [
    { ...range, target: "MOD", result: "LESS", mod_revision: String(BigInt(found.header.revision) + 1n) },
  ];
  const word = plainText(prefix) ?? keyText(prefix);
  return guardedChange(`Delete ${counted(found.count, "key")}`, "Delete", word, preview, async (values, job) => {
    const { succeeded, responses } = await job.write("kv/txn", { compare, success: [{ request_delete_range: range }] });
    if (!succeeded) {
      throw new Error("Keys have changed since this preview. Cancel, and look at them again.");
    }
    const { deleted } = responses[0].response_delete_range;
    return deleted ? `Deleted ${counted(deleted, "key")}.` : "The keys are deleted already.";
  });
}
