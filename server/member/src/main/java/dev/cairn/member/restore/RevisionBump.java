package dev.cairn.member.restore;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;

/**
 * The revision at which a restored cluster begins. It is above the backups, and it rises with the date, because an
 * earlier restore may have left no backup. That assumes a correct clock, and fewer than 100,000 revisions per second
 * on average. Stateless.
 */
public final class RevisionBump {
    /** More revisions than a cluster writes after its last backup. etcd and Kubernetes recommend this value. */
    public static final long MARGIN = 1_000_000_000;

    // Revisions have at most 14 digits until 2057. Lua prints no more, and the index has a short form for them.
    private static final Instant EPOCH = Instant.parse("2026-01-01T00:00:00Z");
    private static final long PER_MILLISECOND = 100;

    /** Leaves room for the revisions of the cluster, and for later restores. */
    public static final long FIRST_MAX = Long.MAX_VALUE / 2;

    private RevisionBump() {}

    /** The revision that stands for a date; 0 before 2026. */
    public static long ofDate(Instant date) {
        return PER_MILLISECOND * elapsed(EPOCH, date).toMillis();
    }

    /**
     * The first revision of a cluster with one member: that of the date, unless the backups are near or ahead of it.
     *
     * @param known the highest revision of any backup
     * @param dated the date of the newest backup
     */
    public static long ofOne(long known, Instant dated, Instant now) throws IOException {
        // Backups that are ahead of the clock must not hold the result still until it has caught up.
        return Math.max(
                ofDate(now),
                aboveBackups(known, PER_MILLISECOND * elapsed(dated, now).toMillis()));
    }

    /** Like {@link #ofOne}, for a store or a snapshot, whose date is not known. */
    public static long ofUndated(long revision, Instant now) throws IOException {
        long date = ofDate(now);
        // Soon after another restore the margin leads above the date. The result then rises at half its pace. If the
        // revision itself is ahead of the date, the result must still differ from one restore to the next.
        return Math.max(date, above(revision, date >= revision ? (date - revision) / 2 : date % MARGIN));
    }

    /**
     * The revision to which each of several members is restored, before their leader raises it. It does not depend on
     * the time, and is rounded up, so that a late upload of the old cluster rarely changes it.
     *
     * @param known the highest revision of the snapshot, or of any backup
     */
    public static long ofSeveral(long known) throws IOException {
        return aboveBackups(known, 0);
    }

    private static long aboveBackups(long known, long extra) throws IOException {
        return above(known, MARGIN - known % MARGIN + extra);
    }

    private static long above(long known, long extra) throws IOException {
        if (known > FIRST_MAX - MARGIN - extra) {
            throw new IOException("cannot begin above revision " + known);
        }
        return known + MARGIN + extra;
    }

    private static Duration elapsed(Instant from, Instant to) {
        return from.isBefore(to) ? Duration.between(from, to) : Duration.ZERO;
    }
}
