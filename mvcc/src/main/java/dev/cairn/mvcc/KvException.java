package dev.cairn.mvcc;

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
        /** See {@link ResponseShare}. */
        RESPONSE_TOO_LARGE,
        /** See {@code PrefixQuotas}. The message names the prefix and the limit. */
        QUOTA_EXCEEDED,
    }

    private final Reason reason;
    private final long neededBytes;

    public KvException(Reason reason) {
        this(reason, reason.name());
    }

    public KvException(Reason reason, String message) {
        this(reason, message, Long.MAX_VALUE);
    }

    private KvException(Reason reason, String message, long neededBytes) {
        // No stack trace, because this is an expected outcome and not a fault.
        super(message, null, false, false);
        this.reason = reason;
        this.neededBytes = neededBytes;
    }

    static KvException responseTooLarge(long neededBytes) {
        return new KvException(Reason.RESPONSE_TOO_LARGE, Reason.RESPONSE_TOO_LARGE.name(), neededBytes);
    }

    /** The least memory with which the request might succeed; {@link Long#MAX_VALUE} if memory would not help. */
    public long neededBytes() {
        return neededBytes;
    }

    public Reason reason() {
        return reason;
    }
}
