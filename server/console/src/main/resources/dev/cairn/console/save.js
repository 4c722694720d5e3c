// The review and the write of one value. The write succeeds only if the key is as the review has shown it.

import { call } from "./api.js";
import { foundBy, ifStored, ifUnchanged } from "./batches.js";
import { decode } from "./bytes.js";
import { change } from "./change.js";
import { fill, h, keyName, muted } from "./dom.js";
import { count, hexId } from "./format.js";
import { warnings } from "./forms.js";
import { mayRead } from "./user.js";
import { comparison, sideBySide } from "./value.js";

/**
 * `draft` has the `key`, its `value`, the key-value that the user has `seen` if there is one, and the `faults` that the
 * user must accept. A new key may have a `lease`, or the `ttl` of a new one. `onConflict` gets what was found
 * in place of `seen`. Resolves to whether it was written.
 */
export async function save(title, verb, draft) {
  const { key, value, faults = [] } = draft;
  let { seen } = draft;
  const before = decode(seen?.value);
  const review = h("div", {}, (seen || value) && (await comparison(key, before, value)), expiry(draft, seen));
  // A comparison needs the right to read.
  const isBlind = !mayRead(key);
  const blind = isBlind ? ["You may not read this key, so the console cannot tell whether this replaces a value."] : [];
  const content = [keyName(key), review, warnings([...faults, ...blind], "Save it anyway")];

  // A lease of its own is kept for the next attempt only while a key may have it.
  let granted;
  let mayBeAttached = false;
  const release = () => {
    if (granted && !mayBeAttached) {
      // It ends by itself if this fails.
      call("lease/revoke", { ID: granted }).catch(() => {});
    }
    [granted, mayBeAttached] = [undefined, false];
  };
  return change(title, verb, content, async (values, job) => {
    // A lease without a key changes nothing, so its grant cannot leave the outcome in doubt.
    granted ??= draft.ttl && (await call("lease/grant", { TTL: draft.ttl }, job.signal)).ID;
    const lease = granted || draft.lease || seen?.lease;
    // To name a lease needs the right to write all its keys. To keep it does not.
    const pair = {
      key: btoa(key),
      value: btoa(value),
      ...(granted || draft.lease ? { lease } : { ignore_lease: !!lease }),
    };
    const request = isBlind
      ? { success: [{ request_put: pair }] }
      : ifUnchanged(pair.key, seen?.mod_revision, { request_put: pair });
    const ifMade = async () => (await ifStored([pair], job.signal))?.[0];
    const response = await job.write("kv/txn", request, ifMade).catch((error) => {
      mayBeAttached ||= error.isInDoubt;
      if (!mayBeAttached || error.message.includes("lease not found")) {
        release();
      }
      throw error;
    });
    if (response.succeeded) {
      return `Saved as revision ${response.header.revision}.`;
    }
    const found = foundBy(response);
    if (found && decode(found.value) === value && found.lease === lease) {
      return `Already saved, as revision ${found.mod_revision}.`;
    }
    const reason = !found ? "The key has been deleted." : seen ? "The key has changed." : "The key exists already.";
    seen = found;
    await draft.onConflict?.(found);
    mayBeAttached ||= found?.lease === granted;
    release();
    fill(review, await conflict(draft, found), expiry(draft, found));
    throw new Error(reason);
  });
}

async function conflict({ key, value }, found) {
  if (!found) {
    return warnings(["The key does not exist any more."], "Create it again");
  }
  const theirs = decode(found.value);
  return [
    await sideBySide(key, [`Stored, at revision ${found.mod_revision}`, theirs], ["Yours", value]),
    await comparison(key, theirs, value),
    warnings(["Somebody else has written the stored value."], "Save mine on top of it"),
  ];
}

function expiry({ ttl, lease, hadLease }, seen) {
  if (ttl) {
    return muted(`The key gets a new lease, and is deleted after ${count(ttl)} s unless that is kept alive.`);
  }
  if (lease || seen?.lease) {
    return muted(
      `The key ${lease ? "gets the" : "keeps its"} lease ${hexId(lease ?? seen.lease)}, and is deleted when that ends.`,
    );
  }
  return muted(hadLease ? "The key had a lease. It gets none, and does not expire." : "The key does not expire.");
}
