package dev.cairn.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.mvcc.HeldHistory;
import dev.cairn.watch.Watcher.State;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The pending events of one stream's watchers: references to shared events, within a {@link StreamBudget}.
 * Thread-safe: the apply loop and the catch-up thread append, the stream's executor removes. One lock guards the
 * backlog and the fields of the stream's watchers that are marked so. It is held for a few steps only, and taken after
 * the publisher's lock where both are needed.
 *
 * <h2>Budget</h2>
 *
 * An event is charged once for the stream, however many of its watchers reference it, plus a small amount for each
 * reference. When the budget is used up, the watcher that was to get the next event becomes LAGGING at that event's
 * revision and releases the events it holds of this revision, so a revision is never partly pending. The watcher is
 * <em>parked</em> until half of the budget is free, and then reads the log from that revision. One watcher may exceed
 * the budget: the only one with pending events, and only for the rest of one revision. Otherwise a revision larger than
 * the budget could never be sent. So a backlog holds at most its budget, or the budget and one revision of one watcher.
 * A watcher that reads the log does not exceed {@code revisionBytesMax} either: it gets a longer revision as a
 * {@link LongRevision}. That is appended regardless of the budget, in place of the events that it has just released.
 *
 * <p>While the account for events is full, a stream whose transport is not ready gets no events. So clients that do not
 * read cannot exceed the account, however many they are.
 *
 * <p>Each response with events lets {@code resumedPerResponse} parked watchers read again, those that have waited
 * longest. So the attempts that find no room are in proportion to what is sent, even if a revision fits for only one
 * of many watchers at a time.
 *
 * <p>Every parked watcher is resumed. A watcher is parked while other events are pending, and the call that removes the
 * last of them finds the budget free; or while the transport is not ready, and the drain that follows finds it so.
 * Either resumes at least one watcher. That one resumes the next when it sends, ends or becomes LIVE.
 *
 * <h2>Complete revisions</h2>
 *
 * Events are appended one by one, and the executor may run in between. It takes only complete revisions: those up to
 * {@code next - 1} and, for a LIVE watcher, all others except the one that is being published. The backlog decides this
 * from its own state, under its lock. So a watcher that leaves the queue with an incomplete revision is always still
 * {@code fresh}, and {@link #finishRevision} queues it again.
 *
 * <h2>Fence</h2>
 *
 * A progress response to the whole stream must not name a revision below one that was already sent to any of its
 * watchers. So from the time it is promised until it is sent, no event beyond its revision is sent: that revision is
 * the fence. Watchers that have only later events leave the queue and return to it when the fence moves. Everything
 * that the progress response waits for is already pending or about to be published. If a watcher still has to read some
 * of it from the log, it may need room that is taken by events beyond the fence, so the stream withdraws the promise
 * ({@link Delivery#BEHIND}).
 */
final class Backlog {
    /** The charge for a watcher's reference to an event. */
    private static final int REFERENCE_BYTES = 16;

    /** An event that this stream's watchers reference. It is charged while there are references. */
    static final class Slot {
        final SharedEvent event;
        int references;

        Slot(SharedEvent event) {
            this.event = event;
        }
    }

    /** No progress response is promised. */
    static final long NO_FENCE = Long.MAX_VALUE;

    /** Whether all watchers of a stream were sent the events up to a revision. */
    enum Delivery {
        DONE,
        /** The remaining events are pending. */
        PENDING,
        /** Some watcher still has to read the log. */
        BEHIND,
    }

    /** What a watcher sends next. */
    enum Kind {
        EVENTS,
        COMPACTED,
        PROGRESS,
    }

    /**
     * What one watcher sends next.
     *
     * @param revision for EVENTS the lowest revision that the header may name, otherwise the revision to report; never
     *     beyond the fence
     */
    record Turn(Watcher watcher, Kind kind, long revision) {}

    private final WatchOutput output;
    private final Runnable drain;
    private final WatchOptions options;
    private final WatchCounters counters;

    private final Object lock = new Object();

    /** Watchers that have something to send, in FIFO order. At most one entry for each watcher. */
    @GuardedBy("lock")
    private final ArrayDeque<Watcher> queue = new ArrayDeque<>();

    /** LAGGING watchers that wait for room. At most one entry for each watcher. */
    @GuardedBy("lock")
    private final ArrayDeque<Watcher> parked = new ArrayDeque<>();

    /** Watchers that got events of the revision that is being published. At most one entry for each watcher. */
    @GuardedBy("lock")
    private final ArrayDeque<Watcher> fresh = new ArrayDeque<>();

    @GuardedBy("lock")
    private @Nullable Slot lastSlot;

    @GuardedBy("lock")
    private final StreamBudget budget;

    @GuardedBy("lock")
    private long references;

    /** How many parked watchers the next {@link #unpark} may resume. At most their number. */
    @GuardedBy("lock")
    private int resumeCredit;

    /** A watcher became LIVE, possibly with nothing to send, so the next drain must resume a parked one. */
    @GuardedBy("lock")
    private boolean resumeDue;

    /** A drain was submitted to the executor and has not started. */
    @GuardedBy("lock")
    private boolean scheduled;

    /** The transport was not ready at the last check; it will call back when it is. */
    @GuardedBy("lock")
    private boolean blocked;

    /** The stream waits to send a progress response until its watchers are in sync. */
    @GuardedBy("lock")
    private boolean awaitsProgress;

    @GuardedBy("lock")
    private long fence = NO_FENCE;

    @GuardedBy("lock")
    private boolean closed;

    /** @param drain the task that the executor runs when there is something to send */
    Backlog(WatchOutput output, Runnable drain, WatchOptions options, WatchCounters counters, StreamBudget budget) {
        this.budget = budget;
        this.output = output;
        this.drain = drain;
        this.options = options;
        this.counters = counters;
    }

    // Called by the publisher.

    /**
     * Sets the watcher's state and cursor. Either the watcher is in no index yet or the publisher's lock is held, so no
     * event is missed in between.
     */
    void begin(Watcher watcher, State state, long next) {
        synchronized (lock) {
            watcher.state = state;
            watcher.next = next;
            if (state == State.LAGGING) {
                counters.slowWatchers.incrementAndGet();
            }
        }
    }

    /**
     * Appends an event of the revision that is being published, if the watcher is LIVE.
     *
     * @param hold returns the watcher's hold if there is no room for the event
     * @return whether this is the stream's first event of the revision; the caller must then call
     *     {@link #finishRevision}
     */
    boolean publish(Watcher watcher, SharedEvent event, Supplier<HeldHistory> hold) {
        synchronized (lock) {
            if (watcher.state != State.LIVE || event.revision() < watcher.next) {
                return false;
            }
            if (!append(watcher, event)) {
                watcher.held = hold.get();
                watcher.state = State.LAGGING;
                counters.slowWatchers.incrementAndGet();
                parked.addLast(watcher);
                return false;
            }
            if (watcher.fresh) {
                return false;
            }
            watcher.fresh = true;
            fresh.addLast(watcher);
            return fresh.size() == 1;
        }
    }

    /** The revision was published: its events may now be sent. */
    void finishRevision() {
        boolean run;
        synchronized (lock) {
            Watcher watcher;
            while ((watcher = fresh.pollFirst()) != null) {
                watcher.fresh = false;
                enqueue(watcher);
            }
            run = schedule();
        }
        if (run) {
            output.execute(drain);
        }
    }

    /**
     * The events of the revisions up to {@code current} will not be published.
     *
     * @param hold returns the watcher's hold, if it is to have one
     * @return whether the watcher must now read the log
     */
    boolean skip(Watcher watcher, long published, long current, Supplier<@Nullable HeldHistory> hold) {
        synchronized (lock) {
            if (watcher.state != State.LIVE) {
                return false;
            }
            watcher.next = Math.max(watcher.next, published + 1);
            if (watcher.next > current) {
                return false;
            }
            watcher.held = hold.get();
            watcher.state = State.LAGGING;
            counters.slowWatchers.incrementAndGet();
            return true;
        }
    }

    // Called by the catch-up thread.

    /** The revision from which a LAGGING watcher must read; -1 when it is not LAGGING. */
    long laggingFrom(Watcher watcher) {
        synchronized (lock) {
            return watcher.state == State.LAGGING ? watcher.next : -1;
        }
    }

    /** Null if the watcher has no hold, or has lost it. */
    @Nullable
    HeldHistory held(Watcher watcher) {
        synchronized (lock) {
            return watcher.held == null || watcher.held.isLost() ? null : watcher.held;
        }
    }

    /**
     * Appends an event that was read for a LAGGING watcher.
     *
     * @return whether it was appended. If not, the watcher reads no further: it is parked or gone, or needs the
     *     revision given by {@link #longRevision}
     */
    boolean read(Watcher watcher, SharedEvent event) {
        boolean run;
        synchronized (lock) {
            if (watcher.state != State.LAGGING) {
                return false;
            }
            if (append(watcher, event)) {
                if (!blocked) {
                    budget.overdrawIfExceeded(event.cost());
                }
                return true;
            }
            if (watcher.longRevision == event.revision()) {
                return false;
            }
            parked.addLast(watcher);
            enqueue(watcher);
            run = schedule();
        }
        if (run) {
            output.execute(drain);
        }
        return false;
    }

    /** The revision that the LAGGING watcher needs as a {@link LongRevision}; -1 when there is none. */
    long longRevision(Watcher watcher) {
        synchronized (lock) {
            return watcher.state == State.LAGGING ? watcher.longRevision : -1;
        }
    }

    /** Appends the complete revision. The caller must then call {@link #advance}. */
    void readWhole(Watcher watcher, LongRevision whole) {
        synchronized (lock) {
            if (watcher.state == State.LAGGING) {
                add(watcher, new SharedEvent(whole.first(), whole));
            } else {
                whole.release();
            }
        }
    }

    /**
     * Every event below {@code next} was read for the watcher while the store was at {@code readAtRevision}. If a read
     * has failed within revision {@code next}, its events are released.
     */
    void advance(Watcher watcher, long next, long readAtRevision) {
        boolean run;
        synchronized (lock) {
            if (watcher.state != State.LAGGING) {
                return;
            }
            if (watcher.tailRevision == next) {
                releaseTail(watcher);
            }
            watcher.next = next;
            watcher.longRevision = -1;
            watcher.readAtRevision = readAtRevision;
            enqueue(watcher);
            run = schedule();
        }
        if (run) {
            output.execute(drain);
        }
    }

    /**
     * Makes a LAGGING watcher LIVE. It has every event below {@code next}, and {@code missing} are the published events
     * from there on. If there is no room for them, the watcher is parked. The publisher's lock is held; the caller must
     * call {@link #wake} after releasing it.
     */
    void goLive(Watcher watcher, long next, List<SharedEvent> missing, long published) {
        synchronized (lock) {
            if (watcher.state != State.LAGGING) {
                return;
            }
            watcher.next = next;
            for (SharedEvent event : missing) {
                if (watcher.matches(event) && !append(watcher, event)) {
                    parked.addLast(watcher);
                    enqueue(watcher);
                    return;
                }
            }
            watcher.next = Math.max(next, published + 1);
            moveTo(State.LIVE, watcher);
            resumeDue = !parked.isEmpty();
            enqueue(watcher);
        }
    }

    /**
     * The log no longer has the next revision of the LAGGING watcher. Its pending events are sent before the client is
     * informed.
     */
    void compact(Watcher watcher, long compactRevision) {
        boolean run;
        synchronized (lock) {
            if (watcher.state != State.LAGGING) {
                return;
            }
            moveTo(State.COMPACTED, watcher);
            watcher.compactRevision = compactRevision;
            enqueue(watcher);
            run = schedule();
        }
        if (run) {
            output.execute(drain);
        }
    }

    /** Schedules a drain if there is something to send. */
    void wake() {
        boolean run;
        synchronized (lock) {
            run = schedule();
        }
        if (run) {
            output.execute(drain);
        }
    }

    // Called by the stream's executor.

    /** Schedules a drain as a separate task, whether or not watchers have something to send. */
    void drainLater() {
        boolean run;
        synchronized (lock) {
            run = !scheduled && !closed;
            scheduled |= run;
        }
        if (run) {
            output.execute(drain);
        }
    }

    /**
     * A drain starts. If it is the scheduled one, events appended from now on need another.
     *
     * @return whether the caller must call {@link #unpark} if the transport is ready
     */
    boolean drainBegins(boolean asScheduled) {
        synchronized (lock) {
            scheduled &= !asScheduled;
            boolean resume = blocked || resumeDue;
            resumeDue = false;
            blocked = false;
            budget.repay();
            return resume;
        }
    }

    /** The transport is not ready: no drain is scheduled until it calls back. */
    void block() {
        synchronized (lock) {
            blocked = true;
            budget.report();
            budget.repay();
        }
    }

    /**
     * Returns the next watcher in the queue and copies to {@code events} the complete revisions that it may send now.
     * They stay pending until {@link #settle}.
     *
     * @param published the published revision, read before this call; progress responses name it
     * @return null when no watcher has anything to send
     */
    @Nullable
    Turn nextTurn(long published, List<SharedEvent> events) {
        synchronized (lock) {
            Watcher watcher;
            while ((watcher = queue.pollFirst()) != null) {
                watcher.queued = false;
                if (copyComplete(watcher, events)) {
                    return new Turn(watcher, Kind.EVENTS, Math.min(watcher.readAtRevision, fence));
                }
                if (hasPending(watcher)) {
                    // Incomplete, or beyond the fence. The watcher is queued again when the revision is complete or the
                    // fence moves.
                    continue;
                }
                if (watcher.state == State.COMPACTED && !watcher.compactionSent) {
                    watcher.compactionSent = true;
                    return new Turn(watcher, Kind.COMPACTED, watcher.compactRevision);
                }
                if (watcher.progressDue) {
                    watcher.progressDue = false;
                    if (watcher.state == State.LIVE) {
                        return new Turn(watcher, Kind.PROGRESS, Math.min(published, fence));
                    }
                }
            }
            return null;
        }
    }

    /** The first {@code sent} pending events of the watcher were passed to the transport. */
    void settle(Watcher watcher, int sent) {
        synchronized (lock) {
            ArrayDeque<Slot> pending = watcher.pending;
            if (pending == null || pending.size() < sent) {
                throw new IllegalStateException("watcher " + watcher.id + " has sent more than was pending");
            }
            for (int i = 0; i < sent; i++) {
                Slot slot = pending.removeFirst();
                if (slot.event.revision() == watcher.tailRevision) {
                    watcher.tailEvents--;
                }
                release(watcher, slot);
            }
            if (pending.isEmpty()) {
                watcher.pending = null;
            }
            watcher.progressDue = false;
            resumeCredit =
                    Math.min(parked.size(), resumeCredit + options.limits().resumedPerResponse());
            enqueue(watcher);
        }
    }

    /**
     * If there is room again, moves some parked watchers to the list. They then read the log from their next revision.
     */
    void unpark(List<Watcher> into) {
        synchronized (lock) {
            if (parked.isEmpty() || !budget.isHalfFree()) {
                return;
            }
            int left = Math.max(1, resumeCredit);
            resumeCredit = 0;
            Watcher watcher;
            while (left > 0 && (watcher = parked.pollFirst()) != null) {
                if (watcher.state == State.LAGGING) {
                    into.add(watcher);
                    left--;
                }
            }
        }
    }

    /** Whether all of these watchers are LIVE and start at or before {@code revision}. */
    boolean inSync(Collection<Watcher> watchers, long revision) {
        synchronized (lock) {
            for (Watcher watcher : watchers) {
                if (watcher.state != State.LIVE || watcher.startRevision > revision) {
                    return false;
                }
            }
            return true;
        }
    }

    /**
     * Whether these watchers were sent the events up to {@code revision}, which was published before this call. A
     * watcher that was ended by compaction is done once its client was informed.
     */
    Delivery deliveryUpTo(Collection<Watcher> watchers, long revision) {
        synchronized (lock) {
            Delivery delivery = Delivery.DONE;
            for (Watcher watcher : watchers) {
                boolean hasAll = watcher.state == State.LIVE || watcher.next > revision;
                if (!hasAll && watcher.state == State.LAGGING) {
                    return Delivery.BEHIND;
                }
                Slot first = watcher.pending == null ? null : watcher.pending.peekFirst();
                if ((first != null && first.event.revision() <= revision) || (!hasAll && !watcher.compactionSent)) {
                    delivery = Delivery.PENDING;
                }
            }
            return delivery;
        }
    }

    /** Sets the fence: no event beyond this revision is sent until the fence moves again. */
    void moveFence(long revision, Collection<Watcher> watchers) {
        synchronized (lock) {
            fence = revision;
            watchers.forEach(this::enqueue);
        }
    }

    /** Queues those of the watchers that have left the queue without sending what they have. */
    void requeue(Collection<Watcher> watchers) {
        synchronized (lock) {
            watchers.forEach(this::enqueue);
        }
    }

    /** Queues a progress response for the watcher, unless it lags, has not started, or has events to send anyway. */
    void queueProgress(Watcher watcher, long published) {
        synchronized (lock) {
            if (watcher.state == State.LIVE && watcher.startRevision <= published && !hasPending(watcher)) {
                watcher.progressDue = true;
                enqueue(watcher);
            }
        }
    }

    /** Sets whether a drain is also scheduled when watchers become LIVE without having anything to send. */
    void awaitProgress(boolean awaits) {
        synchronized (lock) {
            awaitsProgress = awaits;
        }
    }

    /** The number of watchers in the queue, including those that turn out to have nothing to send. */
    int queueLength() {
        synchronized (lock) {
            return queue.size();
        }
    }

    /**
     * Ends the watcher and releases its pending events.
     *
     * @return its previous state
     */
    State remove(Watcher watcher) {
        synchronized (lock) {
            State before = watcher.state;
            if (before == State.GONE) {
                return before;
            }
            moveTo(State.GONE, watcher);
            dropPending(watcher);
            return before;
        }
    }

    /**
     * The first pending revision of the watcher is long, and was compacted before it could be sent. The client is told
     * so in its place.
     *
     * @return the watcher's previous state
     */
    State compactPending(Watcher watcher, long revision, long compactRevision) {
        synchronized (lock) {
            State before = watcher.state;
            moveTo(State.COMPACTED, watcher);
            dropPending(watcher);
            watcher.next = revision;
            watcher.compactRevision = compactRevision;
            enqueue(watcher);
            return before;
        }
    }

    /** Closes the backlog. The stream's watchers were removed before. */
    void close() {
        synchronized (lock) {
            closed = true;
            budget.repay();
            queue.clear();
            parked.clear();
            fresh.clear();
            lastSlot = null;
        }
    }

    /** Bytes charged to this stream. */
    long chargedBytes() {
        synchronized (lock) {
            return budget.chargedBytes();
        }
    }

    /** The number of pending events, counted once for each watcher. */
    long eventsPending() {
        synchronized (lock) {
            return references;
        }
    }

    /** Moves the watcher to a state other than LAGGING. */
    @GuardedBy("lock")
    private void moveTo(State state, Watcher watcher) {
        if (watcher.state == State.LAGGING) {
            counters.slowWatchers.decrementAndGet();
        }
        if (watcher.held != null) {
            watcher.held.close();
            watcher.held = null;
        }
        watcher.state = state;
    }

    @GuardedBy("lock")
    private void dropPending(Watcher watcher) {
        ArrayDeque<Slot> pending = watcher.pending;
        for (; pending != null && !pending.isEmpty(); pending.removeFirst()) {
            release(watcher, pending.getFirst());
            LongRevision whole = pending.getFirst().event.whole();
            if (whole != null) {
                whole.release();
            }
        }
        watcher.pending = null;
        watcher.tailEvents = 0;
    }

    /**
     * Appends the event. If there is no room, removes the watcher's other events of the same revision and returns
     * false.
     */
    @GuardedBy("lock")
    private boolean append(Watcher watcher, SharedEvent event) {
        long revision = event.revision();
        if (watcher.tailRevision != revision) {
            watcher.tailRevision = revision;
            watcher.tailEvents = 0;
        }
        boolean isAlone = references == watcher.tailEvents;
        boolean isLong = isAlone
                && watcher.state == State.LAGGING
                && watcher.tailEvents > 0
                && budget.chargedBytes() > Math.max(options.limits().revisionBytesMax(), options.streamBudgetBytes());
        if (isLong) {
            watcher.longRevision = revision;
        }
        if (isLong || (budget.isFullFor(watcher.pendingBytes) && !isAlone) || (blocked && budget.isAccountFull())) {
            releaseTail(watcher);
            watcher.next = revision;
            return false;
        }
        add(watcher, event);
        return true;
    }

    /** Appends an event of the watcher's tail revision, whether or not there is room. */
    @GuardedBy("lock")
    private void add(Watcher watcher, SharedEvent event) {
        ArrayDeque<Slot> pending = watcher.pending;
        if (pending == null) {
            pending = new ArrayDeque<>(4);
            watcher.pending = pending;
        }
        Slot slot = lastSlot;
        if (slot == null || slot.event != event || slot.references == 0) {
            slot = new Slot(event);
            lastSlot = slot;
            charge(event.cost());
        }
        charge(REFERENCE_BYTES);
        slot.references++;
        references++;
        watcher.tailEvents++;
        watcher.pendingBytes += event.cost();
        pending.addLast(slot);
    }

    @GuardedBy("lock")
    private void releaseTail(Watcher watcher) {
        ArrayDeque<Slot> pending = watcher.pending;
        for (; pending != null && watcher.tailEvents > 0; watcher.tailEvents--) {
            release(watcher, pending.removeLast());
        }
        if (pending != null && pending.isEmpty()) {
            watcher.pending = null;
        }
    }

    @GuardedBy("lock")
    private void release(Watcher watcher, Slot slot) {
        watcher.pendingBytes -= slot.event.cost();
        slot.references--;
        references--;
        boolean last = slot.references == 0;
        charge(last ? -REFERENCE_BYTES - slot.event.cost() : -REFERENCE_BYTES);
        if (last && slot == lastSlot) {
            lastSlot = null;
        }
    }

    @GuardedBy("lock")
    private void charge(long bytes) {
        budget.charge(bytes);
        if (blocked) {
            // Any number of streams may stay blocked, so their unreported bytes would add up.
            budget.report();
        }
    }

    @GuardedBy("lock")
    private boolean copyComplete(Watcher watcher, List<SharedEvent> into) {
        ArrayDeque<Slot> pending = watcher.pending;
        if (pending == null) {
            return false;
        }
        long complete = lastCompleteRevision(watcher);
        long bytes = 0;
        int revisions = 0;
        long last = -1;
        for (Slot slot : pending) {
            long revision = slot.event.revision();
            if (revision > complete || revision > fence || (slot.event.whole() != null && !into.isEmpty())) {
                break;
            }
            if (revision != last) {
                if (bytes >= options.responseBytesMax() || revisions == options.responseRevisionsMax()) {
                    break;
                }
                revisions++;
                last = revision;
            }
            bytes += slot.event.event().keyValue().size();
            into.add(slot.event);
            if (slot.event.whole() != null) {
                break;
            }
        }
        return !into.isEmpty();
    }

    private static long lastCompleteRevision(Watcher watcher) {
        if (watcher.state != State.LIVE) {
            return watcher.next - 1;
        }
        return watcher.fresh ? watcher.tailRevision - 1 : watcher.tailRevision;
    }

    private static boolean hasPending(Watcher watcher) {
        return watcher.pending != null;
    }

    @GuardedBy("lock")
    private void enqueue(Watcher watcher) {
        boolean hasWork = hasPending(watcher)
                || watcher.progressDue
                || (watcher.state == State.COMPACTED && !watcher.compactionSent);
        if (hasWork && !watcher.queued && watcher.state != State.GONE) {
            watcher.queued = true;
            queue.addLast(watcher);
        }
    }

    @GuardedBy("lock")
    private boolean schedule() {
        boolean isDue = !queue.isEmpty() || awaitsProgress || resumeDue || budget.isOverdrawn();
        if (scheduled || blocked || closed || !isDue) {
            return false;
        }
        scheduled = true;
        return true;
    }
}
