package dev.cairn.mvcc.snapshot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.snapshot.TableChanges.Change;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the latest {@link TableChanges} of a store, for the archive of its backups. Unlike the {@link Settings},
 * leases are too many, and change too often, to be copied after each change. The apply loop writes, and any thread
 * reads.
 *
 * <p>The journal is in memory only, and empty until it is {@linkplain #enable enabled}. When it is full, it forgets the
 * oldest changes. A reader sees that from the range that it gets.
 */
public final class TableJournal {
    private static final int CHANGES_MAX = 1 << 17;

    /** The heap that one change takes. The keys and values of these tables are short. */
    private static final int CHANGE_OVERHEAD_BYTES = 160;

    private record Write(
            Table table, ByteString key, @Nullable ByteString value) {}

    private final long capacity;

    /** The writes of the current entry. Confined to the apply loop. */
    private final List<Write> pending = new ArrayList<>();

    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Deque<Change> changes = new ArrayDeque<>();

    /** The journal has all changes of the entries after this one. */
    @GuardedBy("lock")
    private long forgottenIndex;

    /** Written after the changes of its entry were added, so a reader that holds the lock has them all. */
    private volatile long appliedIndex;

    private volatile boolean enabled;

    public TableJournal(long bytesMax) {
        this.capacity = Math.min(CHANGES_MAX, bytesMax / CHANGE_OVERHEAD_BYTES);
    }

    /** The memory that the journal takes when it is full; 0 unless it is enabled. */
    public long bytesMax() {
        return enabled ? capacity * CHANGE_OVERHEAD_BYTES : 0;
    }

    /** Keeps the changes from now on. */
    public void enable() {
        enabled = true;
    }

    /** Forgets all changes, and continues after this entry. */
    public void reset(long index) {
        synchronized (lock) {
            changes.clear();
            forgottenIndex = index;
            appliedIndex = index;
        }
    }

    /** Notes a write to any small table; null for a deletion. */
    public void changed(Table table, ByteString key, @Nullable ByteString value) {
        if (TableChanges.includes(table, key)) {
            pending.add(new Write(table, key, value));
        }
    }

    /** Ends an entry of the log. Takes no lock unless the entry has made a change. */
    public void applied(long revision, long index) {
        if (pending.isEmpty()) {
            appliedIndex = index;
            return;
        }
        synchronized (lock) {
            for (Write write : pending) {
                changes.addLast(new Change(revision, index, write.table(), write.key(), write.value()));
            }
            while (changes.size() > (enabled ? capacity : 0)) {
                forgottenIndex = changes.removeFirst().index();
            }
            appliedIndex = index;
        }
        pending.clear();
    }

    /**
     * Returns the known changes of a range of revisions, with the widest range of entries that has no others.
     *
     * @param knownIndex the changes up to this entry are left out
     */
    public TableChanges read(long knownIndex, long firstRevision, long lastRevision) {
        Deque<Change> found = new ArrayDeque<>();
        synchronized (lock) {
            long afterIndex = forgottenIndex;
            long lastIndex = appliedIndex;
            for (Iterator<Change> newestFirst = changes.descendingIterator(); newestFirst.hasNext(); ) {
                Change change = newestFirst.next();
                if (change.index() <= Math.max(knownIndex, forgottenIndex) || change.revision() < firstRevision) {
                    afterIndex = change.index();
                    break;
                }
                if (change.revision() > lastRevision) {
                    lastIndex = change.index() - 1;
                } else {
                    found.addFirst(change);
                }
            }
            return new TableChanges(afterIndex, lastIndex, List.copyOf(found));
        }
    }
}
