package dev.cairn.mvcc.view;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.Revision;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
 * <p><b>Bound.</b> A pin that delays a compaction is broken at the limits of its {@link HistoryHolder}. The reader can
 * then no longer be used, and reports so.
 */
public final class CompactionPins {
    private static final Logger LOG = LoggerFactory.getLogger(CompactionPins.class);

    /** In place of a revision, when nothing has to stay in the store. */
    private static final long NONE = Long.MAX_VALUE;

    private final LongSupplier clock;
    private final AtomicLong droppedClients = new AtomicLong();

    @GuardedBy("pins")
    private final Set<Pin> pins = new LinkedHashSet<>();

    public CompactionPins(LongSupplier clock) {
        this.clock = clock;
    }

    /** The claim of one reader. */
    public final class Pin implements AutoCloseable {
        private final long rangeRevision;
        private final HistoryHolder holder;
        private final @Nullable VersionCopies copies;
        private volatile long sinceNanos = clock.getAsLong();
        private volatile long needed;
        private volatile boolean broken;

        private Pin(HistoryHolder holder, long rangeRevision, @Nullable VersionCopies copies) {
            this.holder = holder;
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
            sinceNanos = clock.getAsLong();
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

    /** As {@link #pin(HistoryHolder, long)}, for all revisions. */
    public Pin pin(HistoryHolder holder) {
        return pin(holder, -1);
    }

    /**
     * Pins what a range at the revision {@code main} shows.
     *
     * <p>A caller without the flusher's lock must check afterwards that the revision is not compacted. Then everything
     * is still there: a removal that does not respect this pin was requested earlier, and has already raised the
     * compacted revision.
     */
    public Pin pin(HistoryHolder holder, long main) {
        return add(new Pin(holder, main, null));
    }

    /** As {@link #pin(HistoryHolder, long)}, for a response that takes copies. The pin closes them. */
    public Pin pin(long main, VersionCopies copies) {
        return add(new Pin(HistoryHolder.RESPONSE, main, copies));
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
    public int breakPinsOf(HistoryHolder holder, long compaction) {
        int broken = breakIf(pin -> pin.holder == holder && pin.rangeRevision < compaction && pin.needed <= compaction);
        droppedClients.addAndGet(holder == HistoryHolder.BACKUP || holder == HistoryHolder.SNAPSHOT ? 0 : broken);
        if (broken > 0) {
            LOG.atWarn()
                    .setMessage("dropped slow readers, because they delay a compaction that is needed")
                    .addKeyValue("kind", holder)
                    .addKeyValue("readers", broken)
                    .log();
        }
        return broken;
    }

    /** The highest revision up to which a compaction need not wait for a reader of this kind. */
    public long compactableDespite(HistoryHolder holder) {
        synchronized (pins) {
            return pins.stream()
                    .filter(pin -> pin.holder == holder)
                    .mapToLong(pin -> Math.max(pin.rangeRevision, pin.needed - 1))
                    .min()
                    .orElse(NONE);
        }
    }

    /** The number of responses and watchers whose pins {@link #breakPinsOf} has broken. */
    public long droppedClients() {
        return droppedClients.get();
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
            long now = clock.getAsLong();
            breakIf(pin ->
                    pin.rangeRevision < compaction && pin.needed != NONE && pin.holder.isTooOld(now - pin.sinceNanos));
            return pins.stream()
                    .filter(pin -> pin.rangeRevision < compaction)
                    .mapToLong(pin -> pin.needed)
                    .min()
                    .orElse(NONE);
        }
    }
}
