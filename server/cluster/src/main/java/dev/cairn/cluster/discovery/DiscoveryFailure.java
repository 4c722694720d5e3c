package dev.cairn.cluster.discovery;

import org.jspecify.annotations.Nullable;

/** Discovery has failed, or one attempt of it. */
public final class DiscoveryFailure extends Exception {
    /** The cases in which the operator gets specific advice. */
    enum Reason {
        /** This member has registered before and has lost its data since. */
        DUPLICATE_ID("discovery: found duplicate id"),
        DUPLICATE_NAME("discovery: found duplicate name"),
        FULL("discovery: cluster is full"),
        /** Any other reason, described by the message. */
        OTHER("");

        private final String message;

        Reason(String message) {
            this.message = message;
        }
    }

    private final Reason reason;

    DiscoveryFailure(Reason reason) {
        super(reason.message);
        this.reason = reason;
    }

    DiscoveryFailure(String message) {
        this(message, null);
    }

    DiscoveryFailure(String message, @Nullable Throwable cause) {
        super(message, cause);
        this.reason = Reason.OTHER;
    }

    static DiscoveryFailure sizeNotFound() {
        return new DiscoveryFailure("discovery: size key not found");
    }

    Reason reason() {
        return reason;
    }
}
