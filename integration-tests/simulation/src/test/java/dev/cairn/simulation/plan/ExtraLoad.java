package dev.cairn.simulation.plan;

import java.util.SplittableRandom;

/**
 * Additional load on a cluster, beyond small requests without users. Derived from the seed separately from
 * {@code Options}, so that seeds without additional load are not affected. Immutable.
 *
 * @param large whether some values are large, and some exceed the request limit
 * @param quotaBytes the quota of the stores, low enough to be reached; {@link #NO_QUOTA} for no limit
 * @param users whether there are users, and authentication is enabled from time to time
 * @param floods whether a member stalls for seconds while more requests are sent than it can queue; few other faults
 *     occur then
 * @param prefixQuotas whether the clients' keys have changing quotas, which refuse some writes
 */
public record ExtraLoad(boolean large, long quotaBytes, boolean users, boolean floods, boolean prefixQuotas) {
    public static final long NO_QUOTA = -1;
    public static final ExtraLoad NONE = new ExtraLoad(false, NO_QUOTA, false, false, false);

    private static final long QUOTA_BYTES_MIN = 20_000;
    private static final long QUOTA_BYTES_MAX = 220_000;

    public static ExtraLoad draw(long seed) {
        SplittableRandom random = new SplittableRandom(~seed);
        return new ExtraLoad(
                random.nextInt(10) == 0,
                random.nextInt(6) == 0 ? random.nextLong(QUOTA_BYTES_MIN, QUOTA_BYTES_MAX) : NO_QUOTA,
                random.nextInt(4) == 0,
                random.nextInt(100) == 0,
                random.nextInt(3) == 0);
    }
}
