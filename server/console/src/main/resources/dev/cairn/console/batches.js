// Reads and writes many keys in transactions. Keys and values are in Base64.

import { call } from "./api.js";
import { counted } from "./format.js";

// Well below the defaults of --max-txn-ops and --max-request-bytes.
const BATCH_KEYS = 50;
const BATCH_BYTES = 500e3;

/** `bytesOf` estimates what an item adds to a request or its response. */
export function* batches(items, bytesOf = ({ key, value }) => 2 * key.length + value.length) {
  let batch = [];
  let bytes = 0;
  for (const item of items) {
    if (batch.length === BATCH_KEYS || (batch.length > 0 && bytes + bytesOf(item) > BATCH_BYTES)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(item);
    bytes += bytesOf(item);
  }
  if (batch.length > 0) {
    yield batch;
  }
}

/** For each {key, revision}, the key-value or undefined. */
export async function readAll(ranges) {
  const { responses } = await call("kv/txn", { success: ranges.map((range) => ({ request_range: range })) });
  return responses.map((response) => response.response_range.kvs?.[0]);
}

/**
 * Writes each {key, value, lease, seen} whose key still has the revision `seen`, or does not exist if that is absent.
 * Returns the number of keys written.
 */
export async function writeAll(batchesOfPairs) {
  const operation = ({ key, value, lease, seen = 0 }) => ({
    request_txn: {
      compare: [{ key, target: "MOD", mod_revision: seen }],
      success: [{ request_put: { key, value, lease } }],
    },
  });
  let written = 0;
  try {
    for await (const batch of batchesOfPairs) {
      const { responses = [] } = await call("kv/txn", { success: batch.map(operation) });
      written += responses.filter((response) => response.response_txn.succeeded).length;
    }
  } catch (error) {
    throw new Error(`Stopped after ${counted(written, "key")}: ${error.message}`, { cause: error });
  }
  return written;
}
