package dev.cairn.raft;

/**
 * The log cannot return the requested data, for a reason that occurs in normal operation.
 *
 * <p>Has no stack trace, because a leader gets this exception for each follower that needs compacted entries.
 */
public final class StorageException extends Exception {
    private static final long serialVersionUID = 1L;

    /** The reason of the exception. */
    public enum Reason {
        /** The index is lower than that of the first entry. */
        COMPACTED,
        /** The index is higher than that of the last entry. */
        UNAVAILABLE,
        /** A snapshot exists or is being created, but is not available now. Retry later. */
        SNAPSHOT_TEMPORARILY_UNAVAILABLE
    }

    private final Reason reason;

    public StorageException(Reason reason, String message) {
        super(message, null, false, false);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }

    static StorageException compacted(long index, long firstIndex) {
        return new StorageException(
                Reason.COMPACTED, "index " + index + " is compacted, the first index is " + firstIndex);
    }

    static StorageException unavailable(long index, long lastIndex) {
        return new StorageException(
                Reason.UNAVAILABLE, "index " + index + " is not available, the last index is " + lastIndex);
    }
}
