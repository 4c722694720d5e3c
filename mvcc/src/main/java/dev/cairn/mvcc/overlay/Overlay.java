package dev.cairn.mvcc.overlay;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.format.Version;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The changes that were applied but are not in the backend yet, in two generations.
 *
 * <p><b>States.</b> There is always an active generation, to which the apply loop writes. {@link #freeze} freezes it
 * and starts a new one. {@link #drop} discards the frozen generation after it was committed to the backend. At most one
 * generation is frozen. A generation holds complete log entries: while an entry is open, a requested freeze is
 * postponed until the entry ends, and the apply loop performs it.
 *
 * <p><b>Long entries</b> are the exception: the apply loop may {@link #split} the active generation in the middle of an
 * entry. The frozen part then also holds versions that are not visible to readers yet.
 *
 * <p><b>Readers</b> take no lock. They take the revision, then a {@link View}, then a backend transaction, in this
 * order. Any change that is missing in the view was committed before the view was created, and is therefore in the
 * transaction. The transaction may also contain the changes of the frozen generation. That is harmless, because the
 * view takes precedence and has the same data.
 *
 * <p><b>Threads.</b> The apply loop calls {@link #beginEntry} and {@link #endEntry} and writes the active generation.
 * The flusher freezes and drops. The lock is held only briefly.
 */
public final class Overlay {
    /** Both generations as seen by a reader. Immutable. */
    public record View(OverlayGeneration active, @Nullable OverlayGeneration frozen) {
        /**
         * The newest version of the key in the overlay that is not above the main revision; null if the backend must be
         * read.
         */
        public @Nullable Version at(ByteString key, long main) {
            Version version = at(active, key, main);
            return version == null && frozen != null ? at(frozen, key, main) : version;
        }

        private static @Nullable Version at(OverlayGeneration generation, ByteString key, long main) {
            Version newest = generation.newest(key);
            return newest == null ? null : newest.at(main);
        }

        /** The smallest key in the overlay that is greater than or equal to the given one; null if there is none. */
        public @Nullable ByteString ceiling(ByteString key) {
            ByteString written = active.versions().ceilingKey(key);
            return KeyRange.least(
                    written, frozen == null ? null : frozen.versions().ceilingKey(key));
        }

        /** The smallest key in the overlay that is greater than the given one; null if there is none. */
        public @Nullable ByteString higher(ByteString key) {
            ByteString written = active.versions().higherKey(key);
            return KeyRange.least(
                    written, frozen == null ? null : frozen.versions().higherKey(key));
        }

        public long bytes() {
            return active.bytes() + (frozen == null ? 0 : frozen.bytes());
        }
    }

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition frozenNow = lock.newCondition();

    private final int changesPerChunk;
    private volatile View view;

    // Written under the lock. Without the lock, a thread may only check whether it is itself the owner.
    private volatile @Nullable Thread entryOwner;

    @GuardedBy("lock")
    private boolean freezeWanted;

    @GuardedBy("lock")
    private boolean closing;

    public Overlay(int changesPerChunk) {
        this.changesPerChunk = changesPerChunk;
        view = new View(new OverlayGeneration(changesPerChunk), null);
    }

    public View view() {
        return view;
    }

    /** The generation to write to. Called on the apply loop, inside an entry. */
    public OverlayGeneration active() {
        if (!isEntryOwner()) {
            throw new IllegalStateException("cannot write outside of an entry of the apply loop");
        }
        return view.active();
    }

    /** Whether the calling thread has an open entry. */
    public boolean isEntryOwner() {
        return entryOwner == Thread.currentThread();
    }

    /** Opens an entry. Until {@link #endEntry}, nothing is frozen. Idempotent inside an entry. */
    public void beginEntry() {
        if (isEntryOwner()) {
            return;
        }
        lock.lock();
        try {
            Thread owner = entryOwner;
            if (owner != null) {
                throw new IllegalStateException("an entry is already open on thread " + owner.getName());
            }
            entryOwner = Thread.currentThread();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Freezes the changes written so far, in the middle of an entry. Called on the apply loop, which either holds the
     * flusher's lock, so that nothing is frozen, or serves a flusher that holds the lock and waits for this entry.
     *
     * @param onlyIfAwaited whether to do nothing unless a flusher waits
     * @return whether the generation was split
     */
    public boolean split(boolean onlyIfAwaited) {
        lock.lock();
        try {
            if (onlyIfAwaited && !freezeWanted) {
                return false;
            }
            if (!isEntryOwner() || view.frozen() != null) {
                throw new IllegalStateException("only an open entry can be split, and only while nothing is frozen");
            }
            OverlayGeneration active = view.active();
            view = new View(active.split(), active);
            freezeWanted = false;
            frozenNow.signalAll();
            return true;
        } finally {
            lock.unlock();
        }
    }

    public void endEntry(OverlayGeneration.Applied applied) {
        beginEntry();
        lock.lock();
        try {
            view.active().applied(applied);
            entryOwner = null;
            if (freezeWanted) {
                freezeWanted = false;
                freezeNow();
                frozenNow.signalAll();
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Called when the store is closed. From now on {@link #freeze} does not wait for an open entry, because the apply
     * loop may have stopped inside it. The changes of such an entry are still in the log.
     */
    public void close() {
        lock.lock();
        try {
            closing = true;
            freezeWanted = false;
            frozenNow.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns the frozen generation. If there is none, freezes the active one first; returns null if nothing was
     * written. The result may be a {@linkplain OverlayGeneration#isPartial partial} generation. Called by the flusher
     * only.
     */
    public @Nullable OverlayGeneration freeze() {
        lock.lock();
        try {
            if (view.frozen() == null) {
                if (isEntryOwner() && !closing) {
                    throw new IllegalStateException("cannot flush inside an entry");
                }
                if (entryOwner == null) {
                    freezeNow();
                } else if (!closing) {
                    freezeWanted = true;
                    while (freezeWanted) {
                        frozenNow.awaitUninterruptibly();
                    }
                }
            }
            return view.frozen();
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private void freezeNow() {
        if (!view.active().isEmpty()) {
            view = new View(new OverlayGeneration(changesPerChunk), view.active());
        }
    }

    /** Discards the frozen generation, which the backend now contains. Called by the flusher only. */
    public void drop() {
        lock.lock();
        try {
            view = new View(view.active(), null);
        } finally {
            lock.unlock();
        }
    }
}
