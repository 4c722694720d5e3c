package dev.cairn.mvcc.view;

import java.util.ArrayList;
import java.util.List;

/**
 * Keeps compaction from removing revisions that a {@code StoreImage}, a {@code RevisionTail} or a range still has to
 * read. Thread-safe; the lock is held only briefly.
 *
 * <p>A compaction that examines a revision removes only versions at or before that revision. So each hold names the
 * first revision that it still needs, and the compactor examines nothing from there on. Revisions that the reader has
 * passed are not held.
 *
 * <p>A compaction up to revision R keeps everything that a range at R shows. So the hold of a range delays only
 * compactions beyond its revision, and a continuous sequence of ranges cannot delay a compaction forever.
 *
 * <p><b>Bound.</b> A compaction that is delayed by a hold older than its age limit breaks that hold. The reader can
 * then no longer be used, and reports so.
 */
public final class CompactionPins {
    /** The age limit for readers that renew their hold with each piece: one minute. */
    public static final long IDLE_MAX_NANOS = 60_000_000_000L;

    private final long ageMaxNanos;
    private final List<Hold> held = new ArrayList<>();

    public CompactionPins(long ageMaxNanos) {
        this.ageMaxNanos = ageMaxNanos;
    }

    /** The claim of one reader. */
    public final class Hold implements AutoCloseable {
        private final long ageLimitNanos;
        private final long harmlessTo;
        private volatile long sinceNanos = System.nanoTime();
        private volatile long needed;
        private volatile boolean broken;

        private Hold(long ageLimitNanos, long harmlessTo) {
            this.ageLimitNanos = ageLimitNanos;
            this.harmlessTo = harmlessTo;
        }

        /** From now on only this main revision and later ones are needed. */
        public void releaseBefore(long main) {
            needed = main;
        }

        /** Restarts the age of this hold. */
        public void renew() {
            sinceNanos = System.nanoTime();
        }

        public boolean isBroken() {
            return broken;
        }

        @Override
        public void close() {
            synchronized (held) {
                held.remove(this);
            }
        }
    }

    /** Holds all revisions. The caller has the flusher's lock, so that no removal is in progress. */
    public Hold hold() {
        return hold(ageMaxNanos, -1);
    }

    /**
     * Holds what a range at the revision {@code main} shows. A compaction that has to wait breaks the hold if it is
     * older than {@code ageLimitNanos}. With a {@code main} of -1 the hold delays every compaction.
     *
     * <p>A caller without the flusher's lock must check afterwards that the revision is not compacted. Then everything
     * is still there: a removal that does not respect this hold was requested earlier, and has already raised the
     * compacted revision.
     */
    public Hold hold(long ageLimitNanos, long main) {
        Hold hold = new Hold(ageLimitNanos, main);
        synchronized (held) {
            held.add(hold);
        }
        return hold;
    }

    /** Breaks all holds, because the revisions are about to disappear. */
    public void breakAll() {
        synchronized (held) {
            held.forEach(hold -> hold.broken = true);
            held.clear();
        }
    }

    /**
     * The lowest revision that the compaction must not examine; {@link Long#MAX_VALUE} when it may examine all. Breaks
     * holds that are too old, so the compactor calls it only when it has something to remove.
     */
    public long firstHeld(long compaction) {
        synchronized (held) {
            if (held.isEmpty()) {
                return Long.MAX_VALUE;
            }
            long now = System.nanoTime();
            held.removeIf(hold -> {
                hold.broken = hold.harmlessTo < compaction && now - hold.sinceNanos > hold.ageLimitNanos;
                return hold.broken;
            });
            return held.stream()
                    .filter(hold -> hold.harmlessTo < compaction)
                    .mapToLong(hold -> hold.needed)
                    .min()
                    .orElse(Long.MAX_VALUE);
        }
    }
}
