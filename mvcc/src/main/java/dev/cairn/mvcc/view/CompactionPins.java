package dev.cairn.mvcc.view;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Revision;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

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
 * <p>The pin of a response delays nothing while its {@link VersionCopies} have room for what the compactor removes.
 * From the first version that does not fit, it delays compactions like any other pin.
 *
 * <p><b>Bound.</b> A compaction that is delayed by a pin older than its age limit breaks that pin. The reader can
 * then no longer be used, and reports so. The pins of clients and backups are also broken when the store needs the
 * room ({@link #breakPinsOf}), because etcd's writes depend on neither.
 */
public final class CompactionPins {
    /** The age limit for readers that renew their pin with each piece: one minute. */
    public static final long IDLE_MAX_NANOS = 60_000_000_000L;

    /** In place of a revision, when nothing has to stay in the store. */
    private static final long NONE = Long.MAX_VALUE;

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
        private final @Nullable VersionCopies copies;
        private volatile long sinceNanos = System.nanoTime();
        private volatile long needed;
        private volatile boolean broken;

        private Pin(long ageLimitNanos, long rangeRevision, Holder holder, @Nullable VersionCopies copies) {
            this.holder = holder;
            this.ageLimitNanos = ageLimitNanos;
            this.rangeRevision = rangeRevision;
            this.copies = copies;
            this.needed = copies == null ? 0 : NONE;
        }

        /**
         * Whether the response may contain a version of the key. That of a transaction can also contain the
         * transaction's own writes, which have the revision after the pinned one.
         */
        public boolean needsCopy(ByteString key, Revision written, Revision superseded) {
            return copies != null
                    && written.main() <= rangeRevision + 1
                    && superseded.main() > rangeRevision
                    && copies.covers(key);
        }

        /** Keeps the copy. If it does not fit, pins the revision that has superseded it, and returns false. */
        public boolean keep(VersionCopies.Copy copy, Revision superseded) {
            if (Objects.requireNonNull(copies).add(copy)) {
                return true;
            }
            needed = superseded.main();
            return false;
        }

        /** The copy of a version that a compaction has removed. A broken pin has none. */
        public VersionCopies.@Nullable Copy copyOf(Revision revision) {
            return copies == null ? null : copies.get(revision);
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
            if (copies != null) {
                copies.close();
            }
        }
    }

    /** Pins all revisions. The caller has the flusher's lock, so that no removal is in progress. */
    public Pin pin(Holder holder) {
        return add(new Pin(ageMaxNanos, -1, holder, null));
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
        return add(new Pin(ageLimitNanos, main, Holder.CLIENT, null));
    }

    /** As {@link #pin(long, long)}, for a response that takes copies of what is removed. The pin closes them. */
    public Pin pin(long ageLimitNanos, long main, VersionCopies copies) {
        return add(new Pin(ageLimitNanos, main, Holder.CLIENT, copies));
    }

    /** The pins that may need copies of what this compaction removes. */
    public List<Pin> takingCopies(long compaction) {
        synchronized (pins) {
            return pins.stream()
                    .filter(pin -> pin.copies != null && pin.rangeRevision < compaction)
                    .toList();
        }
    }

    private Pin add(Pin pin) {
        synchronized (pins) {
            pins.add(pin);
        }
        return pin;
    }

    /** Breaks the pins of this kind that delay this compaction, and returns their number. */
    public int breakPinsOf(Holder holder, long compaction) {
        return breakIf(pin -> pin.holder == holder && pin.rangeRevision < compaction && pin.needed <= compaction);
    }

    /** Breaks all pins, because the revisions are about to disappear. */
    public void breakAll() {
        breakIf(pin -> true);
    }

    private int breakIf(Predicate<Pin> due) {
        synchronized (pins) {
            List<Pin> found = pins.stream().filter(due).toList();
            for (Pin pin : found) {
                // In this order, so that a reader that misses a copy finds its pin broken.
                pin.broken = true;
                pin.close();
            }
            return found.size();
        }
    }

    /**
     * The lowest revision that the compaction must not examine; {@link Long#MAX_VALUE} when it may examine all. Breaks
     * pins that are too old, so the compactor calls it only when it has something to remove.
     */
    public long firstPinned(long compaction) {
        synchronized (pins) {
            if (pins.isEmpty()) {
                return NONE;
            }
            long now = System.nanoTime();
            breakIf(pin ->
                    pin.rangeRevision < compaction && pin.needed != NONE && now - pin.sinceNanos > pin.ageLimitNanos);
            return pins.stream()
                    .filter(pin -> pin.rangeRevision < compaction)
                    .mapToLong(pin -> pin.needed)
                    .min()
                    .orElse(NONE);
        }
    }
}
