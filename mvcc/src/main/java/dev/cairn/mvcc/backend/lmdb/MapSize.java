package dev.cairn.mvcc.backend.lmdb;

/**
 * The address space that an environment reserves. It takes neither memory nor disk space, but the file cannot grow
 * beyond it while it is open.
 *
 * @param leastBytes the minimum; if the system grants less, opening the environment fails
 * @param mostBytes the preferred size. The system may refuse it because of {@code ulimit -v}, a smaller address space
 *     of the processor, or a file size limit
 */
public record MapSize(long leastBytes, long mostBytes) {
    /** The maximum file size of ext4, so the disk is full before the map is. */
    static final long RESERVED_BYTES = 16L << 40;

    /** The minimum for a store without a quota or with a small one. */
    static final long LEAST_BYTES = 1L << 30;

    /** Exactly this size. */
    public static MapSize exactly(long bytes) {
        return new MapSize(bytes, bytes);
    }

    /**
     * Twice the quota, because free pages that cannot be reused while readers are open count towards the file size but
     * not towards the quota.
     *
     * @param quotaBytes 0 or less for no quota
     */
    public static MapSize forQuota(long quotaBytes) {
        long bytes = Math.clamp(quotaBytes, LEAST_BYTES / 2, RESERVED_BYTES / 2) * 2;
        return new MapSize(bytes, RESERVED_BYTES);
    }
}
