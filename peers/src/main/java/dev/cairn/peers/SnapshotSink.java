package dev.cairn.peers;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Stores the database of one incoming snapshot. Its methods are called one at a time on the host's executor for
 * blocking work. The last call is exactly one {@link #commit} or {@link #abort}.
 */
public interface SnapshotSink {
    /** The database has arrived intact, but its sender has read it from a damaged store. */
    final class DamagedContentException extends IOException {
        private static final long serialVersionUID = 1;

        public DamagedContentException(String message) {
            super(message);
        }
    }

    /** Appends bytes. The buffer is only valid during the call. */
    void write(ByteBuffer bytes) throws IOException;

    /** The database is complete: makes it durable and moves it to its final name. Leaves nothing behind on failure. */
    void commit() throws IOException;

    /** The transfer was interrupted, or {@link #write} failed: deletes the incomplete database. */
    void abort();
}
