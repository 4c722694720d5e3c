package dev.cairn.memory;

/**
 * The largest sizes of single buffers and items that grow with the heap. A cap grants no memory: it only keeps one
 * holder from filling its account. Each is the heap divided by a number, between a least and a greatest size.
 */
public enum MemoryCap {
    /** One request, if {@code --max-request-bytes} is raised. It is copied several times on its way. */
    REQUEST(16, 4 << 20, Integer.MAX_VALUE),
    /** The messages that wait for the Raft loop, and likewise the appends that wait for the log. */
    LOG_QUEUE(8, 0, 256 << 20),
    /** The entries that are read from the log's files for one follower. */
    LOG_READ_AHEAD(32, 2 << 20, 16 << 20),
    /** The changes that wait for the store's next flush. */
    OVERLAY(4, 0, 64 << 20),
    /** The buffered changes of the key index. */
    INDEX(32, 0, 64 << 20),
    /** The samples for a compression dictionary. If they do not fit, the store trains none. */
    DICTIONARY_SAMPLES(32, 0, Long.MAX_VALUE),
    /** The latest changes of leases, for the archive of backups. */
    JOURNAL(64, 0, Long.MAX_VALUE),
    /** The keys that are sorted while a store is loaded. A member applies nothing then, so its overlay is empty. */
    LOADED_KEYS(8, 0, Long.MAX_VALUE),
    /** The calls with which a proxy renews leases. Clients share them, so they are counted with no client. */
    PROXIED_RENEWALS(40, 0, Integer.MAX_VALUE),
    /** One value in a snapshot that is loaded. */
    LOADED_VALUE(8, 16 << 20, Integer.MAX_VALUE);

    private final int divisor;
    private final long bytesMin;
    private final long bytesMax;

    MemoryCap(int divisor, long bytesMin, long bytesMax) {
        this.divisor = divisor;
        this.bytesMin = bytesMin;
        this.bytesMax = bytesMax;
    }

    /** The cap in bytes for a heap of this size. */
    public long of(long heapBytes) {
        return Math.max(bytesMin, Math.min(bytesMax, heapBytes / divisor));
    }
}
