package dev.cairn.memory;

import java.util.Locale;

/**
 * The accounts of a {@link MemoryPlan}. Each has a reserve, which no other account can take, and a limit up to which it
 * may borrow from the plan's pool. The reserve is a percentage of the planned bytes. The limit is the heap divided by
 * the second number; error messages name those of responses, leases and users.
 */
public enum MemoryUse {
    /** Connections and their streams. */
    CONNECTIONS(4, 3, Lifetime.LONG_LIVED),
    /** Requests, from their first byte to their response. That includes their wait as proposals. */
    REQUESTS(12, 4, Lifetime.IN_FLIGHT),
    /** Responses that are being built, or that wait for their clients. */
    RESPONSES(9, 4, Lifetime.IN_FLIGHT),
    /** Watchers, without their events. */
    WATCHERS(2, 2, Lifetime.LONG_LIVED),
    /** Events that wait for their watch streams. */
    EVENTS(3, 8, Lifetime.IN_FLIGHT),
    /** Leases and their keys. */
    LEASES(3, 3, Lifetime.LONG_LIVED),
    /** Users, roles and permissions. */
    USERS(1, 8, Lifetime.LONG_LIVED),
    /** The entries of the Raft log that are in memory, and those on their way into it. */
    LOG(10, 2, Lifetime.IN_FLIGHT),
    /** The store's overlay, its buffered index, and its journal for backups. */
    STORE(11, 3, Lifetime.IN_FLIGHT),
    /** Versions that a compaction has removed while a response still needs them. */
    COMPACTED(0, 16, Lifetime.IN_FLIGHT),
    /** The responses that a proxy has cached. */
    CACHE(0, 4, Lifetime.IN_FLIGHT);

    enum Lifetime {
        /** The bytes stay as long as clients like, so waiting for them is useless. */
        LONG_LIVED,
        /** The bytes are released as work proceeds. */
        IN_FLIGHT
    }

    final int reservePercent;
    final int limitDivisor;
    final Lifetime lifetime;

    MemoryUse(int reservePercent, int limitDivisor, Lifetime lifetime) {
        this.reservePercent = reservePercent;
        this.limitDivisor = limitDivisor;
        this.lifetime = lifetime;
    }

    /** The name in metrics and in the manual. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
