package dev.cairn.raft.message;

import com.google.protobuf.ByteString;

/** The state machine at one index. The core does not interpret the data. */
public record Snapshot(ByteString data, SnapshotMetadata metadata) {
    /** No snapshot. */
    public static final Snapshot EMPTY = new Snapshot(ByteString.EMPTY, SnapshotMetadata.EMPTY);

    /** Whether this is no snapshot. A real snapshot has an index above zero. */
    public boolean isEmpty() {
        return metadata.index() == 0;
    }
}
