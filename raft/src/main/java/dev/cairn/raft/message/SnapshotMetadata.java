package dev.cairn.raft.message;

/** The position of a snapshot in the log, and the membership at that position. */
public record SnapshotMetadata(ConfState confState, long index, long term) {
    /** The start of the log. */
    public static final SnapshotMetadata EMPTY = new SnapshotMetadata(ConfState.EMPTY, 0, 0);
}
