package dev.cairn.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Leases that are known by their IDs, so that they can outlive this client or pass between processes. The client never
 * revokes them by itself. {@link Op.Put#withLease} attaches a key. Thread-safe.
 *
 * <p>A holder that must learn of a loss before anybody else does needs {@link EtcdClient#lease} instead.
 */
public interface Leases {
    /** The times of a lease, in whole seconds. */
    record TimeToLive(Duration granted, Duration remaining) {}

    /** The renewals of one lease. Thread-safe. */
    interface KeepAlive extends AutoCloseable {
        /**
         * Returns a future that completes when these renewals or their client are closed. It fails as
         * {@code LEASE_LOST} when a member reports the end of the lease.
         */
        CompletableFuture<Void> ended();

        /** Stops the renewals, and leaves the lease to expire. Idempotent. */
        @Override
        void close();
    }

    /**
     * Grants a lease that nobody renews yet, and returns its ID. The TTL is rounded up to whole seconds, and to the
     * cluster's least TTL.
     */
    long grant(Duration ttl);

    /**
     * Grants a lease like {@link #grant}, with an ID other than 0 that the caller chooses. An ID in use is
     * {@code REFUSED}.
     */
    void grantWithId(long id, Duration ttl);

    /** Gives the lease its full TTL again, once. Returns false if it does not exist. */
    boolean renew(long id);

    /** Ends the lease, and deletes its keys. Fails as {@code LEASE_LOST} if it does not exist. */
    void revoke(long id);

    /** Returns the times of the lease. The result is empty if the lease does not exist. */
    Optional<TimeToLive> timeToLive(long id);

    /**
     * Returns the keys of the lease below the client's key prefix, in their order. The list is empty if the lease does
     * not exist.
     */
    List<String> keys(long id);

    /** Returns the IDs of all leases that the member in use knows, whatever their keys. */
    List<Long> list();

    /** Renews the lease now and after each third of its TTL, and keeps trying through outages. Does not block. */
    KeepAlive keepAlive(long id);
}
