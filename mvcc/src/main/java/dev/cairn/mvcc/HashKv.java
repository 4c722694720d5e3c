package dev.cairn.mvcc;

/**
 * The digest of all key-values at one revision. It is equal on every member, including members that run etcd.
 * Immutable.
 *
 * @param hash CRC-32C
 * @param compactRevision the compacted revision that determined which versions are included; -1 when nothing was ever
 *     compacted
 * @param hashRevision the revision hashed
 * @param currentRevision the store's revision when the request was answered
 */
public record HashKv(int hash, long compactRevision, long hashRevision, long currentRevision) {}
