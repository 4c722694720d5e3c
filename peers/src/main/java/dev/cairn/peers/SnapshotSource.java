package dev.cairn.peers;

import dev.cairn.raft.message.Message;
import java.io.IOException;
import java.io.InputStream;

/** One snapshot for one member: the message and its database. */
public interface SnapshotSource {
    /** The snapshot message, including its receiver. */
    Message message();

    SnapshotFormat format();

    /**
     * Opens the database. Called at most once, on the executor for blocking work, where the stream is also read and
     * closed.
     */
    InputStream open() throws IOException;

    /** The receiver has got the database intact, and found that its content is damaged. Called before the release. */
    void refusedAsDamaged();

    /** Releases the source. Called exactly once, on any thread, after the stream is closed. */
    void release(boolean delivered);
}
