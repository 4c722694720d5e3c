package dev.cairn.mvcc.snapshot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Remembers at which revisions the {@link Settings} of a store changed lately. The apply loop writes, and any thread
 * reads. Holds the settings and the changes of the last {@link #ENTRIES_MAX} entries that made any, in memory only.
 * Each grant stores its whole role again, so the changes are also bounded by {@link #BYTES_MAX}.
 */
public final class SettingsHistory {
    private static final int ENTRIES_MAX = 1024;
    private static final long BYTES_MAX = 4 << 20;

    private record Key(Table table, ByteString key) {}

    private record Change(Key key, @Nullable ByteString value) {
        long bytes() {
            return key.key().size() + (value == null ? 0L : value.size());
        }
    }

    private record Entry(long revision, long index, List<Change> changes) {
        long bytes() {
            return changes.stream().mapToLong(Change::bytes).sum();
        }
    }

    /** The changes of the current entry. Confined to the apply loop. */
    private final List<Change> pending = new ArrayList<>();

    @GuardedBy("this")
    private final Map<Key, ByteString> oldest = new HashMap<>();

    @GuardedBy("this")
    private final Deque<Entry> entries = new ArrayDeque<>();

    @GuardedBy("this")
    private long bytes;

    @GuardedBy("this")
    private long oldestRevision;

    @GuardedBy("this")
    private long oldestIndex;

    /** Forgets all changes, and begins with the content of these tables. */
    public synchronized void reset(Tables tables, long revision, long index) {
        entries.clear();
        bytes = 0;
        oldest.clear();
        Map<Key, ByteString> found = new HashMap<>();
        for (Table table : Settings.TABLES) {
            tables.forEach(table, (key, value) -> {
                if (Settings.includes(table, key)) {
                    found.put(new Key(table, key), value);
                }
            });
        }
        oldest.putAll(found);
        oldestRevision = revision;
        oldestIndex = index;
    }

    /** Notes a write to any small table; null for a deletion. */
    public void changed(Table table, ByteString key, @Nullable ByteString value) {
        if (Settings.includes(table, key)) {
            pending.add(new Change(new Key(table, key), value));
        }
    }

    /** Ends an entry of the log. Takes no lock unless the entry has changed a setting. */
    public void applied(long revision, long index) {
        if (pending.isEmpty()) {
            return;
        }
        synchronized (this) {
            Entry added = new Entry(revision, index, List.copyOf(pending));
            entries.addLast(added);
            bytes += added.bytes();
            while (entries.size() > ENTRIES_MAX || (bytes > BYTES_MAX && entries.size() > 1)) {
                Entry first = entries.removeFirst();
                bytes -= first.bytes();
                apply(first, oldest);
                oldestRevision = first.revision();
                oldestIndex = first.index();
            }
        }
        pending.clear();
    }

    /**
     * The last settings that the store had while this revision was its newest. If they are not known, the oldest known
     * ones, whose revision is then higher.
     *
     * @param knownIndex the index of settings that the caller has
     * @return null if the settings are not newer than those
     */
    public synchronized @Nullable Settings at(long revision, long knownIndex) {
        List<Entry> due =
                entries.stream().filter(entry -> entry.revision() <= revision).toList();
        Entry last = due.isEmpty() ? new Entry(oldestRevision, oldestIndex, List.of()) : due.getLast();
        if (last.index() <= knownIndex) {
            return null;
        }
        Map<Key, ByteString> rows = new HashMap<>(oldest);
        due.forEach(entry -> apply(entry, rows));
        return new Settings(
                last.revision(),
                last.index(),
                rows.entrySet().stream()
                        .map(row -> new Settings.Row(
                                row.getKey().table(), row.getKey().key(), row.getValue()))
                        .toList());
    }

    /** The first revision after this one at which a setting changed; {@link Long#MAX_VALUE} if none is known. */
    public synchronized long nextChange(long after) {
        return entries.stream()
                .mapToLong(Entry::revision)
                .filter(revision -> revision > after)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    private static void apply(Entry entry, Map<Key, ByteString> rows) {
        for (Change change : entry.changes()) {
            ByteString value = change.value();
            if (value == null) {
                rows.remove(change.key());
            } else {
                rows.put(change.key(), value);
            }
        }
    }
}
