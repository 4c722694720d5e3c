package dev.cairn.watch;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.mvcc.HeldHistory;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.RevisionLog;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Reads the log for watchers that started in the past or fell behind. Confined to the thread that calls
 * {@link #doWork}; any thread may call {@link #submit}.
 *
 * <h2>Passes</h2>
 *
 * Readers are sorted by their next revision. A pass reads a bounded range of revisions, starting at the next revision
 * of one reader. Every reader whose next revision is in the range joins the pass there, so readers at about the same
 * revision share the reading and the encoding. Two kinds of passes alternate. A sweep goes through the history from the
 * oldest reader to the newest and serves all readers that it meets: all readers together cost one scan of the history,
 * however scattered they are. Between the steps of a sweep the newest reader gets a pass of its own, so that a watcher
 * that is a few revisions behind does not wait for one that started a million revisions ago. A reader whose stream has
 * used up its budget leaves the pass at that revision and costs nothing until there is room.
 *
 * <p>A reader whose revision is too long for its stream waits in {@link LongRevisions}, and is then submitted again. A
 * reader whose next revision is compacted is cancelled, unless it {@linkplain Watcher#held holds} that revision.
 *
 * <h2>Transitions, and why each event is sent exactly once</h2>
 *
 * Let n be the reader's next revision, and p the published revision. A LAGGING watcher ignores events that are
 * published; a LIVE watcher takes published events from {@code next} on and no others. The following holds at all
 * times:
 *
 * <ol>
 *   <li><em>LAGGING: every event below n is pending or sent, and none from n on is.</em> A pass appends the events of
 *       the revisions from n on and then sets n to the revision after them. If it cannot append one, {@link Backlog}
 *       removes the watcher's events of that revision and sets n to it. No other thread appends for a LAGGING watcher.
 *   <li><em>LIVE: every event up to p from {@code next} on, and below {@code next}, is pending or sent.</em>
 *       Publication p + 1 appends its events to LIVE watchers before it sets p, all under the publisher's lock.
 *   <li><em>LAGGING to LIVE</em> happens under the publisher's lock, so p does not change. Either n &gt; p: by 1
 *       everything up to n - 1 is pending or sent, which includes everything up to p. {@code next} = n makes the
 *       watcher ignore the revisions from p + 1 to n - 1, which it read from the log before they were published. Or n
 *       &le; p, and {@link RecentEvents} has the events from n to p: they are appended now, and {@code next} = p + 1.
 *       In both cases 2 holds.
 *   <li><em>LIVE to LAGGING</em> happens when an event of revision r does not fit: the watcher's events of r are
 *       removed and n = r. By 2 everything below r is pending or sent, so 1 holds. The executor cannot have sent the
 *       removed events, because it sends complete revisions only.
 *   <li><em>Each appended event is sent once and in order</em>, because the pending events are a queue that only one
 *       executor empties. They are appended in order, because n only grows and publications are in order.
 * </ol>
 *
 * Under constant writes n could stay at or below p forever if a reader had to reach n &gt; p. It does not have to: as
 * soon as only a few events are missing, they are appended under the lock.
 */
final class CatchUp {
    /** A watcher that reads the log. */
    static final class Reader extends RangeIndex.Entry<Reader> {
        private final Watcher watcher;
        private long next;

        /** Index in the list of readers with the same next revision. */
        private int position;

        /** Got events in the current pass. */
        private boolean appended;

        /** Reads no further in the current pass. */
        private boolean stopped;

        private Reader(Watcher watcher, long next) {
            super(watcher);
            this.watcher = watcher;
            this.next = next;
        }
    }

    private final RevisionLog log;
    private final PassReader passes;
    private final LongRevisions longRevisions;
    private final EventPublisher publisher;
    private final WatchOptions options;
    private final Runnable wakeUp;

    /**
     * Watchers that became LAGGING and have room to read, or that were cancelled while LAGGING. Bounded by the number
     * of LAGGING watchers plus those cancelled since the last call of {@link #doWork}.
     */
    private final ConcurrentLinkedQueue<Watcher> inbox = new ConcurrentLinkedQueue<>();

    /**
     * Bytes that passes have given to streams beyond all budgets, and that the streams' executors have not looked at
     * yet. No pass runs while they exceed {@link #overdraftMax}, so reading cannot outrun the transport. Passes cannot
     * wait for room in the account instead, because clients that do not read may keep that full.
     */
    private final AtomicLong overdraft = new AtomicLong();

    private final long overdraftMax;

    private final RangeIndex<Reader> index = new RangeIndex<>();
    private final TreeMap<Long, List<Reader>> readersByRevision = new TreeMap<>();
    private final List<Watcher> group = new ArrayList<>();

    /** The readers that the current event has stopped. */
    private final List<Reader> justStopped = new ArrayList<>();

    /** The events that all passes have examined. */
    private final AtomicLong examined = new AtomicLong();

    /** The revision at which the sweep continues. */
    private long sweepFrom;

    private boolean sweeps;

    /** The first revision of the current pass. Readers with a lower next revision take no part in it. */
    private long passFrom;

    /** The revision of the last event of the current pass, or its first revision. All earlier ones are complete. */
    private long passAt;

    /** @param wakeUp wakes the thread that calls {@link #doWork}; any thread runs it */
    CatchUp(
            RevisionLog log,
            PreviousValues previousValues,
            EventPublisher publisher,
            WatchOptions options,
            MemoryAccount memory,
            Runnable wakeUp) {
        this.overdraftMax = Math.min(options.hubBudgetBytes(), memory.reserve());
        this.longRevisions = new LongRevisions(log, previousValues, options.limits(), this::submit);
        this.log = log;
        this.passes = new PassReader(log, options, options.hubBudgetWithin(memory));
        this.publisher = publisher;
        this.options = options;
        this.wakeUp = wakeUp;
    }

    /** Call when the watcher became LAGGING, or was removed while LAGGING. */
    void submit(Watcher watcher) {
        inbox.add(watcher);
        wakeUp.run();
    }

    void submit(List<Watcher> watchers) {
        if (!watchers.isEmpty()) {
            inbox.addAll(watchers);
            wakeUp.run();
        }
    }

    /** Adds to the overdraft, or repays it if negative. Any thread. */
    void overdraw(long bytes) {
        long after = overdraft.addAndGet(bytes);
        if (after <= overdraftMax && after - bytes > overdraftMax) {
            wakeUp.run();
        }
    }

    /** Call when no watcher is LAGGING. */
    void releaseEvents() {
        passes.clear();
    }

    /** Grows while a pass is in progress, however long its revision is. Any thread. */
    long examined() {
        return examined.get();
    }

    /** Runs one pass, and one step of measuring a long revision. */
    int doWork() {
        int done = longRevisions.doWork() + admit();
        if (readersByRevision.isEmpty() || overdraft.get() > overdraftMax) {
            return done;
        }
        long compacted = log.compactedRevision();
        int canceled = readersByRevision.firstKey() < compacted ? cancelBelow(compacted) : 0;
        if (canceled > 0) {
            return done + canceled;
        }
        sweeps = !sweeps;
        long from = sweeps ? sweepStart() : readersByRevision.lastKey();
        long next = pass(
                from,
                from < compacted
                        ? held(Objects.requireNonNull(readersByRevision.get(from))
                                .getFirst())
                        : null);
        if (sweeps) {
            sweepFrom = next;
        }
        return done + 1;
    }

    private int admit() {
        int admitted = 0;
        Watcher watcher;
        while (admitted < options.limits().admissionsMax() && (watcher = inbox.poll()) != null) {
            admitted++;
            Reader known = watcher.reader;
            long next = watcher.backlog.laggingFrom(watcher);
            if (next < 0) {
                if (known != null) {
                    unplace(known);
                    dismiss(known);
                }
            } else if (known == null) {
                Reader reader = new Reader(watcher, next);
                watcher.reader = reader;
                index.add(reader);
                place(reader);
            } else {
                throw new IllegalStateException("watcher " + watcher.id + " is already catching up");
            }
        }
        return admitted;
    }

    private static @Nullable HeldHistory held(Reader reader) {
        return reader.watcher.backlog.held(reader.watcher);
    }

    private int cancelBelow(long compacted) {
        List<Reader> readers = readersByRevision.headMap(compacted).values().stream()
                .flatMap(List::stream)
                .filter(reader -> held(reader) == null)
                .toList();
        for (Reader reader : readers) {
            unplace(reader);
            dismiss(reader);
            reader.watcher.backlog.compact(reader.watcher, compacted);
        }
        inGroups(readers, watchers -> {
            publisher.remove(watchers);
            return true;
        });
        return readers.size();
    }

    private long sweepStart() {
        Long from = readersByRevision.ceilingKey(sweepFrom);
        return from == null ? readersByRevision.firstKey() : from;
    }

    /**
     * Reads a range of revisions for all readers in it. Returns the first revision that was not read completely.
     */
    private long pass(long from, @Nullable HeldHistory held) {
        passFrom = from;
        passAt = from;
        long next;
        EventPublisher.Stretch recent = publisher.recentSince(from);
        if (recent != null) {
            recent.events().forEach(this::append);
            next = recent.next();
        } else {
            try {
                next = passes.read(from, held, new PassSink());
            } catch (KvException e) {
                if (e.reason() != KvException.Reason.COMPACTED) {
                    throw new IllegalStateException("cannot read revision " + from, e);
                }
                // Possibly within a revision. The next pass reads that again, or finds it compacted.
                next = passAt;
            }
        }
        long readAtRevision = log.currentRevision();
        // Readers at "next" took part if the read failed there, or if they are past the newest revision, as after a
        // long one. Those still become LIVE.
        NavigableMap<Long, List<Reader>> passed = readersByRevision.subMap(from, true, next, next == passAt);
        List<Reader> readers = new ArrayList<>();
        passed.values().forEach(readers::addAll);
        passed.clear();
        List<Reader> reading = new ArrayList<>(readers.size());
        for (Reader reader : readers) {
            if (reader.stopped) {
                dismiss(reader);
                long revision = reader.watcher.backlog.longRevision(reader.watcher);
                if (revision >= 0) {
                    longRevisions.add(reader.watcher, revision, held(reader));
                }
                continue;
            }
            reader.next = next;
            if (reader.appended) {
                reader.appended = false;
                reader.watcher.backlog.advance(reader.watcher, next, readAtRevision);
            }
            reading.add(reader);
        }
        if (next + options.limits().handOverEventsMax() > publisher.published()) {
            reading = handOver(reading, next);
        }
        reading.forEach(this::place);
        return next;
    }

    /** No reader is added during a pass, so a key that is not wanted stays so. */
    private final class PassSink implements PassReader.Sink {
        @Override
        public boolean wants(ByteString key) {
            return index.hasMatch(key);
        }

        @Override
        public void skip(long revision) {
            reach(revision);
        }

        @Override
        public void accept(SharedEvent event) {
            append(event);
        }
    }

    private void reach(long revision) {
        passAt = revision;
        examined.lazySet(examined.get() + 1);
    }

    private void append(SharedEvent event) {
        long revision = event.revision();
        reach(revision);
        index.forEachMatch(event.event().key(), reader -> {
            boolean joined = passFrom <= reader.next && reader.next <= revision;
            if (!joined || !reader.watcher.wants(event)) {
                return;
            }
            if (reader.watcher.backlog.read(reader.watcher, event)) {
                reader.appended = true;
            } else {
                reader.stopped = true;
                justStopped.add(reader);
            }
        });
        // Otherwise each further event of a long revision would visit all its watchers.
        justStopped.forEach(index::remove);
        justStopped.clear();
    }

    /** Makes as many readers LIVE as possible, and returns those that must read on. */
    private List<Reader> handOver(List<Reader> readers, long next) {
        int live = inGroups(
                readers,
                watchers -> publisher.goLive(watchers, next, options.limits().handOverEventsMax()));
        readers.subList(0, live).forEach(this::dismiss);
        return readers.subList(live, readers.size());
    }

    private interface Step {
        boolean take(List<Watcher> watchers);
    }

    /**
     * Applies the step to one group after another until it returns false. Returns the number of readers in the groups
     * before that.
     */
    private int inGroups(List<Reader> readers, Step step) {
        int done = 0;
        while (done < readers.size()) {
            int end = Math.min(readers.size(), done + options.limits().handOverReadersMax());
            for (Reader reader : readers.subList(done, end)) {
                group.add(reader.watcher);
            }
            boolean taken = step.take(Collections.unmodifiableList(group));
            group.clear();
            if (!taken) {
                break;
            }
            done = end;
        }
        return done;
    }

    private void place(Reader reader) {
        List<Reader> place = readersByRevision.computeIfAbsent(reader.next, revision -> new ArrayList<>(1));
        reader.position = place.size();
        place.add(reader);
    }

    private void unplace(Reader reader) {
        List<Reader> place = readersByRevision.get(reader.next);
        if (place == null || place.get(reader.position) != reader) {
            throw new IllegalStateException("missing reader at revision " + reader.next);
        }
        Reader last = place.removeLast();
        if (last != reader) {
            last.position = reader.position;
            place.set(reader.position, last);
        }
        if (place.isEmpty()) {
            readersByRevision.remove(reader.next);
        }
    }

    /** Removes a reader whose watcher no longer reads the log. */
    private void dismiss(Reader reader) {
        index.remove(reader);
        reader.watcher.reader = null;
    }

    /** The lowest next revision of all readers; null when there are none. */
    @Nullable
    Long oldest() {
        return readersByRevision.isEmpty() ? null : readersByRevision.firstKey();
    }
}
