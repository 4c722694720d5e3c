package dev.cairn.watch;

import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.memory.WatcherAdmission;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.EventListener;
import dev.cairn.mvcc.RevisionLog;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongUnaryOperator;

/**
 * Distributes published events to all watchers. Thread-safe: the apply loop publishes, the streams' executors create
 * and cancel watchers, and one catch-up thread runs {@link #doWork}.
 *
 * <p>For each event, {@link EventPublisher} finds the watchers of its key and appends a reference to the
 * {@link Backlog}s of their streams. When its transport is ready, each stream's executor builds responses from all
 * pending events, so that a burst of events needs only few responses. An event is encoded once, and all responses share
 * the bytes. A watcher that is behind gets its events from {@link CatchUp} instead, through the same backlog. Nothing
 * waits for a slow client, no event is dropped, and a client that never reads costs at most its stream's budget.
 *
 * <p>Create the hub after the store has been loaded and before the apply loop starts.
 */
public final class WatchHub implements EventListener {
    private final RevisionLog log;
    private final WatchOptions options;
    private final MemoryAccount eventMemory;
    private final WatcherAdmission admission;
    private final WatchCounters counters = new WatchCounters();

    /** The open streams by number, so that every iteration has the same order. */
    private final NavigableMap<Long, WatchStream> streams = new ConcurrentSkipListMap<>();

    private final AtomicLong lastStream = new AtomicLong();
    private final ResponseFormat format;
    private final PreviousValues previousValues;
    private final EventPublisher publisher;
    private final CatchUp catchUp;
    private final ProgressTicks ticks;
    private final Runnable wakeUp;
    private volatile boolean closed;

    /**
     * @param chance a random source that returns a number from 0 to below its argument
     * @param wakeUp wakes the thread that calls {@link #doWork}; any thread may run it
     */
    public WatchHub(
            RevisionLog log,
            WatchOptions options,
            MemoryPlan memory,
            HeaderSource headers,
            LongUnaryOperator chance,
            Runnable wakeUp) {
        this.log = log;
        this.options = options;
        this.eventMemory = memory.account(MemoryUse.EVENTS);
        this.admission = new WatcherAdmission(memory);
        this.wakeUp = wakeUp;
        this.format = new ResponseFormat(headers);
        this.previousValues = new PreviousValues(log, options.limits());
        this.publisher = new EventPublisher(log, options);
        this.catchUp = new CatchUp(log, previousValues, publisher, options, eventMemory, wakeUp);
        this.ticks = new ProgressTicks(options.progressNotifyIntervalNanos(), chance, streams.values());
    }

    /** Opens a stream for one client. Called by any thread; all other methods of the stream run on its executor. */
    public WatchStream open(WatchOutput output) {
        WatchStream stream = new WatchStream(this, lastStream.incrementAndGet(), output);
        streams.put(stream.number, stream);
        counters.streams.incrementAndGet();
        ticks.added();
        wakeUp.run();
        if (closed) {
            stream.stopLater();
        }
        return stream;
    }

    /** The server asks here for {@link WatchStream#bytesToCreate} before it passes a create request to a stream. */
    public WatcherAdmission admission() {
        return admission;
    }

    @Override
    public void onEvents(long mainRevision, List<Event> events) {
        publisher.publish(mainRevision, events);
    }

    @Override
    public void onPart(long mainRevision, List<Event> events) {
        publisher.markPart(events);
    }

    /** Its watchers read the revision from the log, in parts, so that their streams stay within their budgets. */
    @Override
    public void onLongRevision(long mainRevision) {
        catchUp.submit(publisher.publishLong(mainRevision));
    }

    /**
     * The store was replaced (a snapshot of the leader was installed), and the revision advanced without events being
     * published. Every watcher continues from its own next revision. Called by the apply loop once readers see the new
     * store.
     */
    @Override
    public void onRestore() {
        catchUp.submit(publisher.restore());
    }

    /**
     * Does a bounded part of the background work: reads the log for watchers that catch up, and triggers progress
     * notifications that are due. One thread calls this repeatedly: by {@link #nextDeadlineNanos}, and at once when it
     * returned more than 0 or was woken.
     *
     * @return how much was done; 0 when there is nothing to do now
     */
    public int doWork(long nowNanos) {
        if (slowWatchers() == 0) {
            catchUp.releaseEvents();
        }
        return closed ? 0 : ticks.doWork(nowNanos) + catchUp.doWork();
    }

    /** When the next work is due; {@link Long#MAX_VALUE} if none is. Thread of {@link #doWork}. */
    public long nextDeadlineNanos() {
        return closed ? Long.MAX_VALUE : ticks.nextDeadlineNanos();
    }

    /** Changes while {@link #doWork} reads a long revision. */
    public long longWorkSteps() {
        return catchUp.examined();
    }

    /** Ends all streams with {@link WatchOutput.Failure#STOPPED}. The caller also stops calling {@link #doWork}. */
    public void close() {
        closed = true;
        streams.values().forEach(WatchStream::stopLater);
    }

    /** The number of open streams. */
    public int streams() {
        return counters.streams.get();
    }

    /**
     * The number of watchers of all streams. As in etcd, a watcher that was ended by compaction counts until its client
     * cancels it.
     */
    public int watchers() {
        return counters.watchers.get();
    }

    /** The number of watchers that read the log because they started in the past or fell behind. */
    public int slowWatchers() {
        return counters.slowWatchers.get();
    }

    /** The number of events passed to outputs since the start, counted once for each watcher that got them. */
    public long eventsSent() {
        return counters.eventsSent.sum();
    }

    /** The number of pending events in all streams, counted once for each watcher. */
    public long eventsPending() {
        return streams.values().stream().mapToLong(WatchStream::eventsPending).sum();
    }

    /** The number of pending bytes beyond which each stream may use only a small part of its budget. */
    public long bytesPendingMax() {
        return options.hubBudgetWithin(eventMemory);
    }

    /** The number of pending bytes in all streams, counted once for each stream. */
    public long bytesPending() {
        return streams.values().stream().mapToLong(WatchStream::bytesPending).sum();
    }

    void closed(WatchStream stream) {
        if (streams.remove(stream.number, stream)) {
            counters.streams.decrementAndGet();
        }
    }

    RevisionLog log() {
        return log;
    }

    WatchOptions options() {
        return options;
    }

    MemoryAccount eventMemory() {
        return eventMemory;
    }

    WatchCounters counters() {
        return counters;
    }

    ResponseFormat format() {
        return format;
    }

    PreviousValues previousValues() {
        return previousValues;
    }

    EventPublisher publisher() {
        return publisher;
    }

    CatchUp catchUp() {
        return catchUp;
    }
}
