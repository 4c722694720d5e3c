// Reads and writes many keys in transactions. Keys and values are in Base64.

import { call } from "./api.js";
import { decode } from "./bytes.js";
import { NOT_DONE, PARTLY_DONE, UNKNOWN } from "./change.js";
import { h, keyName, prose } from "./dom.js";
import { count, counted } from "./format.js";

// Well below the defaults of --max-txn-ops and --max-request-bytes.
const BATCH_KEYS = 50;
const BATCH_BYTES = 500e3;

/** An attempt goes on after a refused key, but not after so many: a full quota would refuse all others too. */
const REFUSALS_MAX = 10;

/** A pair whose value is yet to be read has `value_bytes`. */
const bytesOf = ({ key, value, value_bytes = 0 }) => 3 * key.length + (value?.length ?? Number(value_bytes));

export function* batches(pairs) {
  let batch = [];
  let bytes = 0;
  for (const pair of pairs) {
    if (batch.length === BATCH_KEYS || (batch.length > 0 && bytes + bytesOf(pair) > BATCH_BYTES)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(pair);
    bytes += bytesOf(pair);
  }
  if (batch.length > 0) {
    yield batch;
  }
}

/** For each request of a range, the key-value or undefined. */
export async function readAll(ranges, signal) {
  const { responses } = await call("kv/txn", { success: ranges.map((range) => ({ request_range: range })) }, signal);
  return responses.map((response) => response.response_range.kvs?.[0]);
}

/** Runs the operation if the key still has the revision `seen`, or does not exist if that is absent. Else reads it. */
export const ifUnchanged = (key, seen = 0, operation) => ({
  compare: [{ key, target: "MOD", mod_revision: seen }],
  success: [operation],
  failure: [{ request_range: { key } }],
});

/** The key-value that ifUnchanged() has found instead; undefined if there is none. */
export const foundBy = ({ responses }) => responses[0].response_range.kvs?.[0];

/** What ifUnchanged() would respond to a second put of each {key, value}; undefined unless all have their values. */
export async function ifStored(pairs, signal) {
  const found = await readAll(
    pairs.map(({ key }) => ({ key })),
    signal,
  );
  const responses = found.map((pair) => ({ responses: [{ response_range: { kvs: [pair] } }] }));
  return found.every((pair, i) => pair && (pair.value ?? "") === pairs[i].value) ? responses : undefined;
}

/**
 * Writes many {key, value, lease, seen}, each as by ifUnchanged(). A key keeps its lease. It remembers what became of each, so that a further
 * attempt continues the last one, and finds out about the writes that got no answer.
 */
export class BulkWrite {
  /** Those that have the wanted value now. */
  written = 0;

  /** The keys that somebody else has changed. */
  changed = [];

  #open;
  #total;
  #valuesOf;
  #inDoubt = new Set();

  /** The reason for each pair that was refused when it was last sent. */
  #refused = new Map();

  /** `valuesOf(batch, signal)` reads the values of pairs that have none. */
  constructor(pairs, valuesOf = (batch) => batch.map(({ value }) => value)) {
    this.#open = new Set(pairs);
    this.#total = pairs.length;
    this.#valuesOf = valuesOf;
  }

  /** Throws unless each pair has been written or was found changed. */
  async run(job) {
    const [earlier, others] = [true, false].map((wanted) =>
      [...this.#open].filter((each) => this.#refused.has(each) === wanted),
    );
    const attempt = { job, refusals: 0 };
    try {
      for (const batch of batches(others.concat(earlier))) {
        job.progress(this.#total - this.#open.size, this.#total);
        await this.#send(batch, attempt);
      }
    } catch (error) {
      const { message, isRefusal, needsLogin } = error;
      throw Object.assign(this.#failure(message, !isRefusal || needsLogin), { needsLogin });
    }
    if (this.#open.size > 0) {
      throw this.#failure("The member has refused keys.", true);
    }
  }

  /** A refused batch is sent again in halves, to find the keys at fault. */
  async #send(batch, attempt) {
    const values = await this.#valuesOf(batch, attempt.job.signal);
    const success = batch.map(({ key, lease, seen }, i) => ({
      request_txn: ifUnchanged(key, seen, { request_put: { key, value: values[i], ignore_lease: !!lease } }),
    }));
    try {
      const { responses } = await attempt.job.write("kv/txn", { success }, async () => {
        const stored = await ifStored(
          batch.map(({ key }, i) => ({ key, value: values[i] })),
          attempt.job.signal,
        );
        return stored && { responses: stored.map((response_txn) => ({ response_txn })) };
      });
      batch.forEach((pair, i) => this.#settle(pair, values[i], responses[i].response_txn));
    } catch (error) {
      if (error.isInDoubt) {
        batch.forEach((pair) => this.#inDoubt.add(pair));
      }
      if (!error.isRefusal || error.needsLogin) {
        throw error;
      }
      if (batch.length > 1) {
        await this.#send(batch.slice(0, batch.length >> 1), attempt);
        await this.#send(batch.slice(batch.length >> 1), attempt);
        return;
      }
      this.#refused.set(batch[0], error.message);
      if (++attempt.refusals === REFUSALS_MAX) {
        throw new Error(`It has stopped at ${REFUSALS_MAX} refused keys.`, { cause: error });
      }
    }
  }

  #settle(pair, value, response) {
    [this.#open, this.#inDoubt, this.#refused].forEach((each) => each.delete(pair));
    const found = !response.succeeded && foundBy(response);
    if (response.succeeded || (found && (found.value ?? "") === value)) {
      this.written++;
    } else {
      this.changed.push(pair.key);
    }
  }

  #failure(reason, canContinue) {
    const unknown = this.#inDoubt.size;
    const numbers = [
      `${counted(this.written, "key")} written`,
      unknown > 0 && `${count(unknown)} unknown`,
      `${count(this.#total - this.written - unknown)} not written`,
    ];
    const counts = `${numbers.filter(Boolean).join(", ")}.`;
    const refusal = ([{ key }, why]) => h("li", {}, keyName(decode(key)), ": ", prose(why));
    const text = `${reason.replace(/\.$/, "")}. ${counts}${canContinue ? " Another attempt continues this one." : ""}`;
    return Object.assign(new Error(text), {
      counts,
      outcome: unknown > 0 ? UNKNOWN : this.written > 0 ? PARTLY_DONE : NOT_DONE,
      details: h("ul", {}, [...this.#refused].slice(0, REFUSALS_MAX).map(refusal)),
    });
  }
}
