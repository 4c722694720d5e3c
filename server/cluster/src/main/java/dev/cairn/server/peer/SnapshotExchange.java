package dev.cairn.server.peer;

import dev.cairn.peers.SnapshotSink;
import dev.cairn.peers.SnapshotSource;
import dev.cairn.raft.message.Message;
import java.io.IOException;
import java.util.function.Consumer;

/** Sends and receives whole stores, for members that lag too far behind for log entries. Thread-safe. */
public interface SnapshotExchange {
    /**
     * Called on the Raft loop when the Raft core wants to send a snapshot to a member; must not block. The snapshot is
     * passed to the transport later, on any thread. If that fails, the Raft core is informed that the snapshot was
     * lost.
     */
    void send(Message message, Consumer<SnapshotSource> transport);

    /**
     * Returns the destination for the database of a received snapshot. May block.
     *
     * @throws IOException when it cannot be stored; the sender is informed and will try again
     */
    SnapshotSink sink(Message message) throws IOException;
}
