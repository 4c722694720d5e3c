package dev.cairn.watch;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.HeldHistory;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.RevisionLog;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A store's history in memory, with methods to write it. Thread-safe. It keeps compacted events so that tests can
 * compare them ({@link #history}), but does not return them to readers.
 */
final class MemoryRevisionLog implements RevisionLog {
    /** A change to write: a put, or a delete when there is no value. */
    record Change(ByteString key, @Nullable ByteString value) {
        static Change put(String key, String value) {
            return new Change(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(value));
        }

        static Change delete(String key) {
            return new Change(ByteString.copyFromUtf8(key), null);
        }
    }

    private record Written(Revision revision, KeyValue keyValue) {}

    private final List<List<Event>> revisions = new ArrayList<>();
    private final Map<ByteString, Written> live = new HashMap<>();
    private final Map<Revision, ByteString> values = new HashMap<>();

    /** The revision at which a value was replaced or deleted. */
    private final Map<Revision, Long> replacedAt = new HashMap<>();

    private final Set<HeldHistory> holds = ConcurrentHashMap.newKeySet();
    private long compacted = -1;
    private long reads;
    private @Nullable Revision damaged;
    private volatile Runnable betweenEvents = () -> {};
    private final AtomicLong eventsUntilFailure = new AtomicLong(-1);

    MemoryRevisionLog() {
        // Revision 0 does not exist, and a new store is at revision 1, which has no events.
        revisions.add(List.of());
        revisions.add(List.of());
    }

    /** Writes the next revision. Deletes of keys that do not exist are ignored. */
    synchronized List<Event> write(List<Change> changes) {
        long main = revisions.size();
        List<Event> events = new ArrayList<>();
        for (Change change : changes) {
            Written before = live.get(change.key());
            ByteString value = change.value();
            if (value == null && before == null) {
                continue;
            }
            Revision revision = new Revision(main, events.size());
            KeyValue.Builder keyValue =
                    KeyValue.newBuilder().setKey(change.key()).setModRevision(main);
            if (value != null) {
                keyValue.setValue(value)
                        .setCreateRevision(before == null ? main : before.keyValue.getCreateRevision())
                        .setVersion(before == null ? 1 : before.keyValue.getVersion() + 1);
            }
            ByteString encoded = keyValue.build().toByteString();
            events.add(
                    new Event(value == null, change.key(), revision, encoded, before == null ? null : before.revision));
            if (before != null) {
                replacedAt.put(before.revision, main);
            }
            if (value == null) {
                live.remove(change.key());
            } else {
                live.put(change.key(), new Written(revision, keyValue.build()));
                values.put(revision, encoded);
            }
        }
        if (!events.isEmpty()) {
            revisions.add(List.copyOf(events));
        }
        return events;
    }

    synchronized void compact(long revision) {
        compacted = Math.max(compacted, revision);
    }

    /** Compacts like the store, which also removes those events of the revision that it has replaced itself. */
    synchronized void compactWithin(long revision) {
        compact(revision);
        revisions.set(
                (int) revision,
                history(revision).stream()
                        .filter(event -> replacedAt.getOrDefault(event.revision(), Long.MAX_VALUE) > revision)
                        .toList());
    }

    /** The events of one revision, whether or not it is compacted. */
    synchronized List<Event> history(long revision) {
        return revisions.get((int) revision);
    }

    /** The key-value of a revision, whether or not it is compacted. */
    synchronized ByteString historicValue(Revision revision) {
        ByteString value = values.get(revision);
        if (value == null) {
            throw new AssertionError("nothing was written at " + revision);
        }
        return value;
    }

    /** Sets a task that simulates other threads. It runs before each event that is passed to a reader. */
    void betweenEvents(Runnable task) {
        betweenEvents = task;
    }

    /** Lets one read fail once this many more events were passed on, as when a snapshot replaces the store. */
    void failAfter(long events) {
        eventsUntilFailure.set(events);
    }

    /** Lets each later read of this key-value fail, as a wrong checksum does. */
    synchronized void damage(Revision revision) {
        damaged = revision;
    }

    /** The number of calls of {@link #read}. */
    synchronized long reads() {
        return reads;
    }

    @Override
    public synchronized long currentRevision() {
        return revisions.size() - 1L;
    }

    @Override
    public synchronized long compactedRevision() {
        return compacted;
    }

    @Override
    public long read(long from, int maxEvents, long maxBytes, EventSink sink) throws KvException {
        synchronized (this) {
            if (from < compacted) {
                reads++;
                throw new KvException(KvException.Reason.COMPACTED);
            }
        }
        return readHeld(from, maxEvents, maxBytes, sink);
    }

    /** Loses all holds, as their age or the replacement of the store does. */
    void loseHolds() {
        holds.clear();
    }

    int holds() {
        return holds.size();
    }

    @Override
    public synchronized HeldHistory hold(long revision, HistoryHolder holder) throws KvException {
        if (revision < compacted) {
            throw new KvException(KvException.Reason.COMPACTED);
        }
        return new Hold();
    }

    private final class Hold implements HeldHistory {
        Hold() {
            holds.add(this);
        }

        private void check() throws KvException {
            if (isLost()) {
                throw new KvException(KvException.Reason.COMPACTED);
            }
        }

        @Override
        public long read(long from, int maxEvents, long maxBytes, EventSink sink) throws KvException {
            check();
            return readHeld(from, maxEvents, maxBytes, sink);
        }

        @Override
        public List<Event> readWithin(Revision from, int maxEvents, long maxBytes) throws KvException {
            check();
            return history(from.main()).stream()
                    .filter(event -> event.revision().compareTo(from) >= 0)
                    .limit(maxEvents)
                    .toList();
        }

        @Override
        public HeldHistory hold(long revision) throws KvException {
            check();
            return new Hold();
        }

        @Override
        public void renew() {}

        @Override
        public boolean isLost() {
            return !holds.contains(this);
        }

        @Override
        public void close() {
            holds.remove(this);
        }
    }

    private long readHeld(long from, int maxEvents, long maxBytes, EventSink sink) throws KvException {
        List<Event> read = new ArrayList<>();
        long next;
        synchronized (this) {
            reads++;
            long bytes = 0;
            for (next = from; next < revisions.size() && read.size() < maxEvents && bytes < maxBytes; next++) {
                for (Event event : revisions.get((int) next)) {
                    read.add(event);
                    bytes += event.keyValue().size();
                }
            }
        }
        // As in the store, the sink is asked about all keys before it gets the first event.
        Set<ByteString> wanted =
                read.stream().map(Event::key).filter(sink::wants).collect(Collectors.toSet());
        for (Event event : read) {
            betweenEvents.run();
            if (eventsUntilFailure.getAndDecrement() == 0) {
                throw new KvException(KvException.Reason.COMPACTED);
            }
            if (wanted.contains(event.key())) {
                sink.accept(event);
            } else {
                sink.skip(event.revision().main());
            }
        }
        return next;
    }

    @Override
    public synchronized @Nullable ByteString keyValueAt(Revision revision) {
        if (revision.equals(damaged)) {
            throw new IllegalStateException("damaged");
        }
        Long replaced = replacedAt.get(revision);
        return replaced != null && replaced <= compacted ? null : values.get(revision);
    }
}
