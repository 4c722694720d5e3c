package dev.cairn.memory;

/**
 * The accounts of a {@link MemoryPlan}. Each has a reserve, which no other account can take, and a limit up to which it
 * may borrow what the others do not use. Both are percentages of the planned heap.
 */
public enum MemoryUse {
    /** Connections and their streams. */
    CONNECTIONS(3, 30),
    /** Requests, from their first byte to their response. */
    REQUESTS(10, 30),
    /** Responses that are being built, or that wait for their clients. */
    RESPONSES(8, 35),
    /** Watchers, without their events. */
    WATCHERS(2, 45),
    /** Events that wait for their watch streams. */
    EVENTS(3, 15),
    /** Leases and their keys. */
    LEASES(2, 45),
    /** Users, roles and permissions. */
    USERS(1, 17),
    /** The entries of the Raft log that are in memory. */
    LOG(14, 40),
    /** The store's overlay, and its buffered index. */
    STORE(12, 35),
    /** The responses that a proxy has cached. */
    CACHE(0, 33);

    final int reservePercent;
    final int limitPercent;

    MemoryUse(int reservePercent, int limitPercent) {
        this.reservePercent = reservePercent;
        this.limitPercent = limitPercent;
    }
}
