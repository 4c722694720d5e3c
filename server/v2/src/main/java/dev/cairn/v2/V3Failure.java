package dev.cairn.v2;

import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** A failed call to the store. */
public final class V3Failure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The failures that callers in this package distinguish. */
    public enum Kind {
        COMPACTED,
        LEASE_NOT_FOUND,
        TOO_LARGE,
        /** Other responses hold the memory. See {@link V3Store#awaitRoom}. */
        NO_ROOM,
        QUOTA_EXCEEDED,
        /** Refused for another reason. As after the ones above, nothing was written. */
        REFUSED,
        /** The store is full. The write that has filled it is applied, and later ones are not. */
        NO_SPACE,
        /** A write may have been applied. */
        OTHER
    }

    private final Kind kind;

    /** @param text the message for clients */
    public V3Failure(Kind kind, String text) {
        super(text, null, false, false);
        this.kind = kind;
    }

    Kind kind() {
        return kind;
    }

    String text() {
        String text = getMessage();
        return text == null ? "" : text;
    }

    /** The failure with which a stage completed. Rethrows anything that is not a failure of the store. */
    static V3Failure of(Throwable thrown) {
        Throwable cause = thrown;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        if (cause instanceof V3Failure failure) {
            return failure;
        }
        throw new CompletionException(cause);
    }

    static boolean isOf(@Nullable Throwable thrown, Kind kind) {
        return thrown != null && of(thrown).kind() == kind;
    }
}
