package dev.cairn.client;

/** A call has failed. The {@linkplain #reason reason} says what the caller can do. */
public final class EtcdException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** The kinds of failure. A write that has failed has had no effect, unless its reason says otherwise. */
    public enum Reason {
        /** There was no quorum, or the member was not ready or overloaded. Try again later. */
        UNAVAILABLE,
        /** The write may have taken effect, or may still. Read, or repeat it under a condition. */
        OUTCOME_UNKNOWN,
        /** The history no longer has the revision. Read the current state and go on from there. */
        COMPACTED,
        /** The lease has ended, and with it its keys and locks. Get a new one. */
        LEASE_LOST,
        /**
         * The store or a prefix has reached its quota. Delete and compact. As in etcd, the write that fills the store
         * may have taken effect.
         */
        NO_SPACE,
        /** The request or its response is too large. Send or ask for less at a time. */
        TOO_LARGE,
        /** The login has failed, or the user lacks a permission. */
        DENIED,
        /** The request is invalid, or does not fit the state of the cluster. Repeating it does not help. */
        REFUSED,
        /** The client, its member, or the watch is closed. */
        CLOSED
    }

    private final Reason reason;

    /** Creates an exception, for example in a test double. */
    public EtcdException(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    /** Returns the kind of the failure. */
    public Reason reason() {
        return reason;
    }
}
