package dev.cairn.wal;

import dev.cairn.raft.message.HardState;

/**
 * The contents of a log, except its entries.
 *
 * @param metadata the member and cluster that the log belongs to
 * @param hardState the last hard state; empty if none was ever written
 * @param lastIndex the index of the last entry; if no entry follows the snapshot from which the log was read, the index
 *     of that snapshot
 * @param torn whether the last write before a crash was torn, so that the log ends before it; never true for a log that
 *     was opened for appending
 */
public record WalContents(WalMetadata metadata, HardState hardState, long lastIndex, boolean torn) {}
