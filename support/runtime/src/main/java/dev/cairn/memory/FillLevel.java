package dev.cairn.memory;

/** The part of an account that a kind of work on a port may fill. The metrics of queues show these as their limits. */
public enum FillLevel {
    /** Long requests and responses, which wait for their admission. */
    BULK(2),
    /** Short requests, the messages of response streams, and idle connections. */
    ORDINARY(3),
    /** The start of any call. */
    ALL(4);

    private final int quarters;

    FillLevel(int quarters) {
        this.quarters = quarters;
    }

    /** Returns this level's part of the bytes. */
    public long of(long bytes) {
        return bytes / 4 * quarters;
    }

    /** The bytes that fit below this level now. The value is negative above it. */
    public long room(MemoryAccount account) {
        return of(account.capacity()) - account.used();
    }
}
