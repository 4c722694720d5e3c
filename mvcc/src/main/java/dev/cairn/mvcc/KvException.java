package dev.cairn.mvcc;

import dev.cairn.memory.ResponseReservation;

/**
 * Thrown when the store refuses a request; nothing was changed. The server's error table gives the status code and text
 * for each reason.
 */
public final class KvException extends Exception {
    private static final long serialVersionUID = 1L;

    /** Why the store refuses. */
    public enum Reason {
        COMPACTED,
        FUTURE_REVISION,
        KEY_NOT_FOUND,
        LEASE_NOT_FOUND,
        /** See {@link ResponseReservation}. */
        RESPONSE_TOO_LARGE,
        /** The writes of a transaction were made, but its {@code PostponedRanges} cannot be read. */
        RANGES_DROPPED,
        /** See {@code PrefixQuotas}. The message names the prefix and the limit. */
        QUOTA_EXCEEDED,
    }

    private final Reason reason;

    public KvException(Reason reason) {
        this(reason, reason.name());
    }

    public KvException(Reason reason, String message) {
        // No stack trace, because this is an expected outcome and not a fault.
        super(message, null, false, false);
        this.reason = reason;
    }

    /** Takes more bytes for a response, or throws RESPONSE_TOO_LARGE. */
    public static void takeOrThrow(ResponseReservation memory, long bytes) throws KvException {
        if (!memory.tryTake(bytes)) {
            throw new KvException(Reason.RESPONSE_TOO_LARGE);
        }
    }

    public Reason reason() {
        return reason;
    }
}
