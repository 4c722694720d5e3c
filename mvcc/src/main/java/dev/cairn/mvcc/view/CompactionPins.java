package dev.cairn.mvcc.view;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Keeps compaction from removing revisions that a {@code StoreImage}, a {@code RevisionTail}, a range or a watcher
 * still has to read. Thread-safe; the lock is held only briefly.
 *
 * <p>A compaction that examines a revision removes only versions at or before that revision. So each pin names the
 * first revision that it still needs, and the compactor examines nothing from there on. Revisions that the reader has
 * passed are not pinned.
 *
 * <p>A compaction up to revision R keeps everything that a range at R shows. So the pin of a range delays only
 * compactions beyond its revision, and a continuous sequence of ranges cannot delay a compaction forever.
 *
 * <p><b>Bound.</b> A compaction that is delayed by a pin older than its age limit breaks that pin. The reader can
 * then no longer be used, and reports so. The pins of clients and backups are also broken when the store needs the
 * room ({@link #breakPinsOf}), because etcd's writes depend on neither.
 */
public final class CompactionPins {
    /** The age limit for readers that renew their pin with each piece: one minute. */
    public static final long IDLE_MAX_NANOS = 60_000_000_000L;

    private final long ageMaxNanos;

    @GuardedBy("pins")
    private final Set<Pin> pins = new LinkedHashSet<>();

    public CompactionPins(long ageMaxNanos) {
        this.ageMaxNanos = ageMaxNanos;
    }

    /** The kinds of readers, which differ in when they have to give way. */
    public enum Holder {
        /** A snapshot for a member or a client. As in etcd, it is not given up for room. */
        SNAPSHOT,
        /** A long range or a watcher. */
        CLIENT,
        /** A scheduled full backup or the archive of revisions. */
        BACKUP
    }

    /** The claim of one reader. */
    public final class Pin implements AutoCloseable {
        private final long ageLimitNanos;
        private final long rangeRevision;
        private final Holder holder;
        private volatile long sinceNanos = System.nanoTime();
        private volatile long needed;
        private volatile boolean broken;

        private Pin(long ageLimitNanos, long rangeRevision, Holder holder) {
            this.holder = holder;
            this.ageLimitNanos = ageLimitNanos;
            this.rangeRevision = rangeRevision;
        }

        /** From now on only this main revision and later ones are needed. */
        public void releaseBefore(long main) {
            needed = main;
        }

        /** Restarts the age of this pin. */
        public void renew() {
            sinceNanos = System.nanoTime();
        }

        public boolean isBroken() {
            return broken;
        }

        @Override
        public void close() {
            synchronized (pins) {
                pins.remove(this);
            }
        }
    }

    /** Pins all revisions. The caller has the flusher's lock, so that no removal is in progress. */
    public Pin pin(Holder holder) {
        return add(new Pin(ageMaxNanos, -1, holder));
    }

    /**
     * Pins what a range at the revision {@code main} shows. A compaction that has to wait breaks the pin if it is
     * older than {@code ageLimitNanos}. With a {@code main} of -1 the pin delays every compaction.
     *
     * <p>A caller without the flusher's lock must check afterwards that the revision is not compacted. Then everything
     * is still there: a removal that does not respect this pin was requested earlier, and has already raised the
     * compacted revision.
     */
    public Pin pin(long ageLimitNanos, long main) {
        return add(new Pin(ageLimitNanos, main, Holder.CLIENT));
    }

    private Pin add(Pin pin) {
        synchronized (pins) {
            pins.add(pin);
        }
        return pin;
    }

    /** Breaks the pins of this kind that delay this compaction, and returns their number. */
    public int breakPinsOf(Holder holder, long compaction) {
        synchronized (pins) {
            int before = pins.size();
            pins.removeIf(pin -> {
                pin.broken = pin.holder == holder && pin.rangeRevision < compaction && pin.needed <= compaction;
                return pin.broken;
            });
            return before - pins.size();
        }
    }

    /** Breaks all pins, because the revisions are about to disappear. */
    public void breakAll() {
        synchronized (pins) {
            pins.forEach(pin -> pin.broken = true);
            pins.clear();
        }
    }

    /**
     * The lowest revision that the compaction must not examine; {@link Long#MAX_VALUE} when it may examine all. Breaks
     * pins that are too old, so the compactor calls it only when it has something to remove.
     */
    public long firstPinned(long compaction) {
        synchronized (pins) {
            if (pins.isEmpty()) {
                return Long.MAX_VALUE;
            }
            long now = System.nanoTime();
            pins.removeIf(pin -> {
                pin.broken = pin.rangeRevision < compaction && now - pin.sinceNanos > pin.ageLimitNanos;
                return pin.broken;
            });
            return pins.stream()
                    .filter(pin -> pin.rangeRevision < compaction)
                    .mapToLong(pin -> pin.needed)
                    .min()
                    .orElse(Long.MAX_VALUE);
        }
    }
}
