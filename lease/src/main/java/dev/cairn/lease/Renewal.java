package dev.cairn.lease;

/**
 * The outcome of a keep-alive. Immutable.
 *
 * @param ttlSeconds the granted TTL, which starts anew; 0 unless renewed. Clients also get 0 for an unknown lease
 */
public record Renewal(State state, long ttlSeconds) {
    /** The result for the lease. */
    public enum State {
        RENEWED,
        /** There is no such lease. */
        UNKNOWN,
        /** This member is not the leader; send the request to the leader. */
        NOT_PRIMARY,
        /**
         * The lease has expired and its revocation is pending. The answer is unknown until that is applied or another
         * member leads: wait with {@link Lessor#whenSettled} and try again.
         */
        EXPIRED,
        /**
         * A checkpoint of the remaining TTL must be cleared before the lease may be renewed: have a checkpoint of 0
         * applied and try again.
         */
        CHECKPOINTED,
    }

    public static final Renewal NOT_PRIMARY = new Renewal(State.NOT_PRIMARY, 0);

    static final Renewal UNKNOWN = new Renewal(State.UNKNOWN, 0);
    static final Renewal EXPIRED = new Renewal(State.EXPIRED, 0);
    static final Renewal CHECKPOINTED = new Renewal(State.CHECKPOINTED, 0);
}
