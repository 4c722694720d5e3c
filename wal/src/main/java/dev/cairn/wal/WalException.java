package dev.cairn.wal;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A log could not be opened, read or written. The subclasses correspond to the errors of etcd. */
public abstract sealed class WalException extends IOException {
    private static final long serialVersionUID = 1;

    private WalException(String message) {
        super(message);
    }

    private WalException(String message, Throwable cause) {
        super(message, cause);
    }

    /** What is missing or wrong in the files of the log, without advice; null if they may be intact. */
    public final @Nullable String damage() {
        return this instanceof Locked || this instanceof Torn || this instanceof Poisoned ? null : super.getMessage();
    }

    /** The directory contains no log, no segment reaches back far enough, or a segment in between is missing. */
    public static final class NotFound extends WalException {
        private static final long serialVersionUID = 1;

        NotFound(String message) {
            super(message);
        }
    }

    /** The log does not contain the record of the snapshot from which it was to be read. */
    public static final class SnapshotNotFound extends WalException {
        private static final long serialVersionUID = 1;

        SnapshotNotFound(Path directory, long index, long term) {
            super("log " + directory + " has no snapshot record for index " + index + " and term " + term);
        }
    }

    /** The log contains a record of a snapshot at the requested index, but of another term. */
    public static final class SnapshotMismatch extends WalException {
        private static final long serialVersionUID = 1;

        SnapshotMismatch(Path file, long index, long expectedTerm, long actualTerm) {
            super("log segment " + file + " records the snapshot at index " + index + " with term " + actualTerm
                    + ", expected term " + expectedTerm);
        }
    }

    /** Segments of one log belong to different members or clusters. */
    public static final class MetadataConflict extends WalException {
        private static final long serialVersionUID = 1;

        MetadataConflict(Path file, WalMetadata expected, WalMetadata actual) {
            super("log segment " + file + " has metadata of " + actual + ", previous segments have metadata of "
                    + expected);
        }
    }

    /** Another process uses the log. */
    public static final class Locked extends WalException {
        private static final long serialVersionUID = 1;

        Locked(Path file) {
            super("log segment " + file + " is locked: another process uses this data directory");
        }
    }

    /**
     * The last write before a crash did not reach the disk completely. No data that was reported as durable is
     * affected. {@link WalRepair} removes the incomplete part.
     */
    public static final class Torn extends WalException {
        private static final long serialVersionUID = 1;
        private final transient Path file;
        private final long offset;

        Torn(Path file, long offset) {
            super("log segment " + file + " ends with an incomplete record at offset " + offset
                    + ": torn write before a crash");
            this.file = file;
            this.offset = offset;
        }

        /** The affected segment, which is the last one of the log. */
        public Path file() {
            return file;
        }

        /** The offset of the torn record. All records before it are complete. */
        public long offset() {
            return offset;
        }
    }

    /**
     * The log contains data that was never written to it. It is refused, because the lost data may have been
     * acknowledged.
     */
    public static final class Damaged extends WalException {
        private static final long serialVersionUID = 1;

        Damaged(Path file, long offset, String reason) {
            super("log segment " + file + " is damaged at offset " + offset + ": " + reason);
        }

        @Override
        public String getMessage() {
            return damage() + ". Acknowledged records may be lost, so the log is not repaired;"
                    + " see docs/operate/runbooks.md#damaged-member";
        }
    }

    /** An earlier write or sync failed. The content of the disk is unknown from then on, and the process must stop. */
    public static final class Poisoned extends WalException {
        private static final long serialVersionUID = 1;

        Poisoned(Throwable cause) {
            super("log is closed after an earlier failure: " + cause, cause);
        }
    }
}
