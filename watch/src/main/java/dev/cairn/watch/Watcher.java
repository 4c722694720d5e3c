package dev.cairn.watch;

import dev.cairn.mvcc.HeldHistory;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest.FilterType;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * One watcher: its request and its cursor. The final fields are immutable. The other fields are guarded by the stream's
 * {@link Backlog}, or confined to the stream's executor or the catch-up thread, as marked.
 */
final class Watcher extends RangeIndex.Entry<Watcher> {
    /**
     * Determines where the watcher gets its events from.
     *
     * <pre>
     *   LIVE       published events are appended to its pending events
     *                -> LAGGING    the budget is used up, a long revision has events for it, or the store was replaced
     *   LAGGING    {@link CatchUp} reads the log for it, or it is parked until its stream has room again
     *                -> LIVE       all published events are pending or sent
     *                -> COMPACTED  the log no longer has its next revision
     *   COMPACTED  the client is informed; the id stays in use until the client cancels it, as in etcd
     *   GONE       cancelled, or the stream is closed; reached from every state, and final
     * </pre>
     */
    enum State {
        LIVE,
        LAGGING,
        COMPACTED,
        GONE,
    }

    final long id;
    final Backlog backlog;
    final boolean wantsProgress;
    final boolean wantsPrevious;
    final boolean allowsFragments;

    /** The start revision from the request; 0 for the current one. */
    final long startRevision;

    private final boolean wantsPuts;
    private final boolean wantsDeletes;

    // Guarded by the backlog's lock.

    State state = State.LAGGING;

    /**
     * LIVE: events below this revision are not appended any more. LAGGING: the first revision whose events are not all
     * pending or sent. In both states, pending events below {@code next} belong to complete revisions.
     */
    long next;

    /** The revision of the last event that was appended, and the number of its events that are pending. */
    long tailRevision;

    int tailEvents;

    /** The cost of the pending events, including those that other watchers reference too. */
    long pendingBytes;

    /** Null while nothing is pending, because an empty queue would add a quarter to an idle watcher. */
    @Nullable
    ArrayDeque<Backlog.Slot> pending;

    /** The store's revision when this watcher last read the log; sent in the headers of the events that were read. */
    long readAtRevision;

    /** A revision that is too large to be appended event by event; -1 when there is none. */
    long longRevision = -1;

    /**
     * Keeps the history for a watcher that was in sync before it began to lag. It is never renewed, so a slow client
     * delays a compaction by a minute at most after a long revision, and otherwise by seconds.
     * Null unless the watcher is LAGGING.
     */
    @Nullable
    HeldHistory held;

    long compactRevision;
    boolean compactionSent;
    boolean progressDue;

    /** Whether the watcher is in the queue of those that have something to send. */
    boolean queued;

    /** Got events of the revision that is being published. */
    boolean fresh;

    // Guarded by the publisher's lock.

    /** The long revision that is being written may have events for this watcher. */
    boolean touched;

    // Confined to the stream's executor.

    /** No event was sent since the stream's last tick. */
    boolean idle = true;

    // Confined to the catch-up thread.

    CatchUp.@Nullable Reader reader;

    Watcher(long id, Backlog backlog, KeyRange range, WatchCreateRequest request) {
        super(range);
        this.id = id;
        this.backlog = backlog;
        this.wantsProgress = request.getProgressNotify();
        this.wantsPrevious = request.getPrevKv();
        this.allowsFragments = request.getFragment();
        this.startRevision = request.getStartRevision();
        this.wantsPuts = !request.getFiltersList().contains(FilterType.NOPUT);
        this.wantsDeletes = !request.getFiltersList().contains(FilterType.NODELETE);
    }

    /** Whether the watcher has asked for this revision or an earlier one, and so begins by reading the log. */
    boolean startsBy(long revision) {
        return startRevision != 0 && startRevision <= revision;
    }

    /** Whether the event passes the watcher's filters. */
    boolean wants(SharedEvent event) {
        return event.event().delete() ? wantsDeletes : wantsPuts;
    }

    /** Whether the event is in the watcher's range and passes its filters. */
    boolean matches(SharedEvent event) {
        return wants(event) && contains(event.event().key());
    }

    /** Watchers with equal selections get the same bytes for a revision. */
    record Selection(KeyRange range, boolean puts, boolean deletes, boolean previous) {}

    Selection selection() {
        return new Selection(range(), wantsPuts, wantsDeletes, wantsPrevious);
    }
}
