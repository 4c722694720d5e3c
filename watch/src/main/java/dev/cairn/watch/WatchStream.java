package dev.cairn.watch;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.watch.Backlog.Delivery;
import dev.cairn.watch.Watcher.State;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * All watchers of one client's stream. Confined to the executor of its {@link WatchOutput}: every public method is
 * called there, one at a time, and none from inside a call to the output.
 *
 * <p>When the transport is ready, responses are built in this order: the rest of a split response, control responses,
 * requested progress responses, then the events of one watcher after another. So a watcher's created response precedes
 * its events, no response for a watcher follows its canceled response, and each watcher's events are sent in order.
 */
public final class WatchStream {
    /** The watch id of responses that concern no watcher, or all of them. */
    static final long NO_WATCH_ID = -1;

    /** The watch id with which a client lets the server choose one. */
    private static final long AUTOMATIC_WATCH_ID = 0;

    /** The heap of a watcher of one key with its entries in the indexes, without the bytes of the key. */
    public static final int WATCHER_BYTES = 224;

    /** What a watcher of an interval takes in addition, without the bytes of its end. */
    private static final int INTERVAL_BYTES = 64;

    /** The heap of a stream and its backlog. Each waiting lock and each wait of the v2 API has its own. */
    private static final int STREAM_BYTES = 1664;

    private static final long NO_TICK = Long.MAX_VALUE;

    private static final String COMPACTED = "etcdserver: mvcc: required revision has been compacted";
    private static final String EMPTY_RANGE = "mvcc: watcher range is empty";
    private static final String DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";

    /** A cluster that begins with a raised revision is compacted at least this far. */
    private static final long RESTORED_REVISION_MIN = 1_000_000_000;

    /** A member that serves clients is not this far behind the revisions that they have seen. */
    private static final long LAG_REVISIONS_MAX = 1_000_000;

    /** An empty key in a request means the lowest key. */
    private static final ByteString LEAST_KEY = ByteString.copyFrom(new byte[] {0});

    /** The hub's number for this stream. */
    final long number;

    private final WatchHub hub;
    private final WatchLimits limits;
    private final WatchOutput output;
    private final Backlog backlog;
    private final ConfinementCheck confinement = new ConfinementCheck();

    private final IdTable<Watcher> watchers = new IdTable<>(watcher -> watcher.id);

    private long nextId;
    private long watcherBytes;

    /** The rest of a response that was split. Bounded by that response. */
    private final ArrayDeque<EncodedResponse> fragments = new ArrayDeque<>();

    /**
     * Responses to create and cancel requests. With {@link #progress} at most {@code controlResponsesMax}, plus
     * {@link #revokedResponses}.
     */
    private final ArrayDeque<EncodedResponse> controlResponses = new ArrayDeque<>();

    /** How many control responses no request has asked for. Each takes less memory than the watcher that it ends. */
    private int revokedResponses;

    /** Revisions of the promised progress responses. The first is the backlog's fence. */
    private final ArrayDeque<Long> progress = new ArrayDeque<>();

    /** A promise was withdrawn; a new one follows as soon as all watchers are in sync. */
    private boolean owesProgress;

    /** Turns until progress is checked again: a check costs as much as one round of turns. */
    private int turnsUntilProgress;

    /**
     * The revision of the tick that sends progress notifications to idle watchers; {@link #NO_TICK} when none is due.
     */
    private long tickRevision = NO_TICK;

    /** Long revisions that the transport may not have read to their end. Bounded by its queue. */
    private final List<LongRevision> sending = new ArrayList<>();

    private boolean closed;

    // Buffers for one turn, reused.
    private final List<SharedEvent> turnEvents = new ArrayList<>();
    private final List<ResponsePart> turnParts = new ArrayList<>();
    private final List<Watcher> unparked = new ArrayList<>();

    // Confined to the thread of ProgressTicks.
    long tickIntervalNanos;
    long nextTickNanos;

    WatchStream(WatchHub hub, long number, WatchOutput output) {
        this.hub = hub;
        this.limits = hub.options().limits();
        this.number = number;
        this.output = output;
        this.backlog = new Backlog(
                output,
                this::drainAsScheduled,
                hub.options(),
                hub.counters(),
                new StreamBudget(hub.options(), hub.eventMemory(), hub.catchUp()::overdraw));
    }

    /**
     * Handles a create, cancel or progress request. The server has already checked permissions. A request without
     * content is ignored.
     */
    public void onRequest(WatchRequest request) {
        run(() -> {
            if (closed || !hasRoom()) {
                return;
            }
            switch (request.getRequestUnionCase()) {
                case CREATE_REQUEST -> create(request.getCreateRequest());
                case CANCEL_REQUEST -> cancel(request.getCancelRequest().getWatchId(), "");
                case PROGRESS_REQUEST -> requestProgress();
                case REQUESTUNION_NOT_SET -> {}
            }
            drain(false);
        });
    }

    /**
     * Answers a create request that the server does not permit: creates no watcher, and sends one response with watch
     * id -1, created and canceled. A negative start revision keeps its own reason, because etcd checks it before
     * permissions.
     */
    public void refuse(WatchCreateRequest request, String cancelReason) {
        run(() -> {
            if (closed || !hasRoom()) {
                return;
            }
            refuse(request.getStartRevision() < 0 ? COMPACTED : cancelReason);
            drain(false);
        });
    }

    /** Whether the client may still read the range of any watcher. */
    public boolean hasPermitted(Predicate<KeyRange> permitted) {
        return watchers.stream().anyMatch(watcher -> permitted.test(watcher.range()));
    }

    /**
     * Cancels the watchers whose range the client may no longer read, and drops their pending events. The others go on,
     * also those that {@link WatchOutput#permits} has held back.
     */
    public void revoke(Predicate<KeyRange> permitted, String cancelReason) {
        run(() -> {
            if (closed) {
                return;
            }
            List<Watcher> revoked = watchers.stream()
                    .filter(watcher -> !permitted.test(watcher.range()))
                    .toList();
            revoked.forEach(watcher -> cancel(watcher.id, cancelReason));
            revokedResponses += revoked.size();
            backlog.requeue(watchers);
            drain(false);
        });
    }

    /**
     * Whether there is room for the response to one more request. The server requests the next message from the
     * transport only then. After false, it checks again after {@link #onReady} and after each task of the stream.
     */
    public boolean acceptsRequests() {
        return controlResponses.size() + progress.size() < limits.controlResponsesMax();
    }

    public int watcherCount() {
        return watchers.size();
    }

    /** The heap that the watchers take, without their events. */
    public long watcherBytes() {
        return watchers.isEmpty() ? 0 : STREAM_BYTES + watcherBytes;
    }

    /** By how much {@link #watcherBytes} grows if the request creates a watcher. */
    public long bytesToCreate(WatchCreateRequest request) {
        return bytesOf(rangeOf(request)) + (watchers.isEmpty() ? STREAM_BYTES : 0);
    }

    private static long bytesOf(KeyRange range) {
        long ofKey = (long) WATCHER_BYTES + range.start().size();
        return range.isSingle()
                ? ofKey
                : ofKey + INTERVAL_BYTES + range.rangeEnd().size();
    }

    private static KeyRange rangeOf(WatchCreateRequest request) {
        return KeyRange.of(request.getKey().isEmpty() ? LEAST_KEY : request.getKey(), request.getRangeEnd());
    }

    /** The transport is ready for responses again. */
    public void onReady() {
        run(() -> drain(false));
    }

    /**
     * The client has disconnected, or the server ended the call: releases everything at once. May be called repeatedly.
     */
    public void close() {
        run(this::release);
    }

    /** The number of pending bytes. Called by any thread. */
    long bytesPending() {
        return backlog.chargedBytes();
    }

    /** The number of pending events, counted once for each watcher. Called by any thread. */
    long eventsPending() {
        return backlog.eventsPending();
    }

    /** Ends the stream on its executor because the hub is closed. Called by any thread. */
    void stopLater() {
        output.execute(() -> run(() -> fail(WatchOutput.Failure.STOPPED)));
    }

    /**
     * Sends progress notifications, on the stream's executor, to idle watchers that requested them. Called by any
     * thread.
     */
    void tickLater() {
        output.execute(() -> run(this::tick));
    }

    /**
     * Runs one step of the stream's work. An exception ends the stream, because it leaves a turn half done: the next
     * turn would send that turn's events to another watcher, and skip the events of that watcher.
     */
    private void run(Runnable step) {
        confinement.enter();
        try {
            step.run();
        } catch (RuntimeException | Error e) {
            fail(WatchOutput.Failure.INTERNAL);
            throw e;
        } finally {
            confinement.exit();
        }
    }

    // Requests.

    private boolean hasRoom() {
        // The server may have asked for this request before watchers were revoked.
        if (controlResponses.size() + progress.size() < limits.controlResponsesMax() + revokedResponses) {
            return true;
        }
        fail(WatchOutput.Failure.TOO_MANY_REQUESTS);
        return false;
    }

    /**
     * Two restores of one day begin in no particular order, so a client may resume far ahead of this cluster. It would
     * wait for ever. Its start is moved below the compaction, which makes it read again.
     */
    private WatchCreateRequest withinHistory(WatchCreateRequest request) {
        long compacted = hub.log().compactedRevision();
        boolean ofOtherHistory = compacted >= RESTORED_REVISION_MIN
                && request.getStartRevision() - hub.log().currentRevision() > LAG_REVISIONS_MAX;
        return ofOtherHistory ? request.toBuilder().setStartRevision(1).build() : request;
    }

    private void create(WatchCreateRequest request) {
        if (request.getStartRevision() < 0) {
            refuse(COMPACTED);
            return;
        }
        KeyRange range = rangeOf(request);
        if (range.isEmpty()) {
            refuse(EMPTY_RANGE);
            return;
        }
        long id = request.getWatchId();
        if (id == AUTOMATIC_WATCH_ID) {
            while (watchers.hasId(nextId)) {
                nextId++;
            }
            id = nextId++;
        } else if (watchers.hasId(id)) {
            refuse(DUPLICATE_ID);
            return;
        }
        Watcher watcher = new Watcher(id, backlog, range, withinHistory(request));
        // A tick that still waits for its revision would name a lower one than the created response.
        watcher.idle = tickRevision == NO_TICK;
        watchers.add(watcher);
        watcherBytes += bytesOf(range);
        hub.counters().watchers.incrementAndGet();
        long current = hub.publisher().add(watcher);
        controlResponses.addLast(hub.format().created(current, id));
        // Not by its state: if it was LIVE and lags by now, whatever made it lag also submits it.
        if (watcher.startsBy(current)) {
            hub.catchUp().submit(watcher);
        }
        if (!progress.isEmpty()) {
            // The client gets the created response first, and a progress response applies to all watchers that the
            // client knows.
            withdrawProgress();
        }
    }

    private void refuse(String reason) {
        controlResponses.addLast(hub.format().refused(hub.log().currentRevision(), reason));
    }

    private void cancel(long id, String reason) {
        Watcher watcher = watchers.removeId(id);
        if (watcher == null) {
            return;
        }
        watcherBytes -= bytesOf(watcher.range());
        remove(List.of(watcher));
        controlResponses.addLast(hub.format().canceled(hub.log().currentRevision(), id, reason));
        unpark();
    }

    /**
     * Answers a progress request once all events up to now are sent. If not all watchers are in sync now, it is never
     * answered.
     */
    private void requestProgress() {
        if (!watchers.isEmpty()) {
            promiseProgress();
        }
    }

    /**
     * Promises a progress response for the current revision, if all watchers are in sync. No response names a revision
     * beyond the current one, so no earlier response is beyond the promised one, and the fence holds back later events.
     */
    private boolean promiseProgress() {
        long revision = hub.log().currentRevision();
        if (!backlog.inSync(watchers, revision)) {
            return false;
        }
        progress.addLast(revision);
        owesProgress = false;
        progressChanged();
        turnsUntilProgress = 0;
        if (revision > hub.publisher().published()) {
            hub.publisher().wakeWhenPublished(revision, backlog);
        }
        return true;
    }

    private void withdrawProgress() {
        progress.clear();
        owesProgress = true;
        progressChanged();
    }

    private void progressChanged() {
        backlog.awaitProgress(owesProgress || !progress.isEmpty());
        backlog.moveFence(progress.isEmpty() ? Backlog.NO_FENCE : progress.getFirst(), watchers);
    }

    private void tick() {
        if (closed) {
            return;
        }
        // Headers may have named a revision that is not published yet. The notifications are sent once it is.
        tickRevision = hub.log().currentRevision();
        if (tickRevision > hub.publisher().published()) {
            hub.publisher().wakeWhenPublished(tickRevision, backlog);
        }
        drain(false);
    }

    private void notifyIdleWatchers() {
        long published = hub.publisher().published();
        if (tickRevision > published) {
            return;
        }
        tickRevision = NO_TICK;
        for (Watcher watcher : watchers) {
            if (watcher.wantsProgress) {
                if (watcher.idle) {
                    backlog.queueProgress(watcher, published);
                }
                watcher.idle = true;
            }
        }
    }

    // Responses.

    private void drainAsScheduled() {
        run(() -> drain(true));
    }

    private void drain(boolean asScheduled) {
        boolean resumes = backlog.drainBegins(asScheduled);
        notifyIdleWatchers();
        for (int sent = 0; !closed; sent++) {
            if (!output.isReady()) {
                backlog.block();
                return;
            }
            // Other threads can change the readiness, so one look at it decides between blocking and resuming.
            if (resumes && sent == 0) {
                unpark();
            }
            if (sent == limits.responsesPerDrainMax()) {
                backlog.drainLater();
                return;
            }
            if (!sendNext()) {
                return;
            }
        }
    }

    private boolean sendNext() {
        EncodedResponse waiting = fragments.pollFirst();
        if (waiting == null) {
            waiting = controlResponses.pollFirst();
            revokedResponses = Math.min(revokedResponses, controlResponses.size());
        }
        if (waiting == null) {
            waiting = pollProgress();
        }
        if (waiting != null) {
            send(waiting);
            return true;
        }
        if (sendTurn()) {
            return true;
        }
        // No watcher had anything to send, so the queue was shorter than its length suggested: check progress again.
        turnsUntilProgress = 0;
        waiting = pollProgress();
        if (waiting == null) {
            return false;
        }
        send(waiting);
        return true;
    }

    private @Nullable EncodedResponse pollProgress() {
        if (turnsUntilProgress > 0 || (progress.isEmpty() && !owesProgress)) {
            return null;
        }
        if (!progress.isEmpty() || promiseProgress()) {
            long revision = progress.getFirst();
            Delivery delivery = revision <= hub.publisher().published()
                    ? backlog.deliveryUpTo(watchers, revision)
                    : Delivery.PENDING;
            if (delivery == Delivery.DONE) {
                progress.removeFirst();
                progressChanged();
                return hub.format().progress(revision, NO_WATCH_ID);
            }
            if (delivery == Delivery.BEHIND) {
                withdrawProgress();
                backlog.drainLater();
            }
        }
        turnsUntilProgress = backlog.queueLength();
        return null;
    }

    private boolean sendTurn() {
        turnsUntilProgress--;
        // Read first: a watcher without pending events has then been sent everything up to this revision.
        long published = hub.publisher().published();
        Backlog.Turn turn = backlog.nextTurn(published, turnEvents);
        if (turn == null) {
            return false;
        }
        Watcher watcher = turn.watcher();
        switch (turn.kind()) {
            case COMPACTED -> {
                send(hub.format().compacted(turn.revision(), watcher.id));
                // Others may be parked because of a long revision of this watcher, which is now never sent.
                unpark();
            }
            case PROGRESS -> send(hub.format().progress(turn.revision(), watcher.id));
            case EVENTS -> sendEvents(watcher, turn.revision());
        }
        return true;
    }

    private void sendEvents(Watcher watcher, long leastHeaderRevision) {
        // Asked only now, so that the answer is at least as new as the events.
        if (!output.permits(watcher.range())) {
            turnEvents.clear();
            return;
        }
        LongRevision whole = turnEvents.getFirst().whole();
        if (whole != null && !whole.keep()) {
            endCompacted(watcher);
            return;
        }
        long bytes = whole == null ? encodeTurn(watcher) : takeParts(whole);
        int count = whole == null ? turnParts.size() : 1;
        long last = turnEvents.get(count - 1).revision();
        long headerRevision = Math.max(last, leastHeaderRevision);
        turnEvents.clear();
        boolean sent = respond(watcher, headerRevision, bytes);
        turnParts.clear();
        if (!sent) {
            fail(WatchOutput.Failure.RESPONSE_TOO_LARGE);
            return;
        }
        watcher.idle = false;
        backlog.settle(watcher, count);
        unpark();
    }

    /** Ends only this watcher. Once a message has begun, its loss would end the stream. */
    private void endCompacted(Watcher watcher) {
        long revision = turnEvents.getFirst().revision();
        turnEvents.clear();
        hub.publisher().remove(List.of(watcher));
        if (backlog.compactPending(watcher, revision, hub.log().compactedRevision()) == State.LAGGING) {
            hub.catchUp().submit(watcher);
        }
    }

    private long takeParts(LongRevision whole) {
        sending.removeIf(earlier -> !earlier.isHeld());
        sending.add(whole);
        turnParts.addAll(whole.parts());
        return turnParts.stream().mapToLong(ResponsePart::size).sum();
    }

    /**
     * Encodes the events of the turn, up to the end of the revision at which the response is full. Returns their size
     * in bytes.
     */
    private long encodeTurn(Watcher watcher) {
        long bytes = 0;
        int i = 0;
        while (i < turnEvents.size()) {
            long revision = turnEvents.get(i).revision();
            int begin = i;
            long revisionBytes = 0;
            for (; i < turnEvents.size() && turnEvents.get(i).revision() == revision; i++) {
                SharedEvent event = turnEvents.get(i);
                ResponsePart part =
                        watcher.wantsPrevious ? hub.previousValues().part(event, bytes + revisionBytes) : event.part();
                turnParts.add(part);
                revisionBytes += part.size();
            }
            if (begin > 0 && bytes + revisionBytes > hub.options().responseBytesMax()) {
                turnParts.subList(begin, i).clear();
                break;
            }
            bytes += revisionBytes;
        }
        return bytes;
    }

    /** Sends the events of the turn, split if necessary. Returns false if they are too large and cannot be split. */
    private boolean respond(Watcher watcher, long revision, long eventBytes) {
        ByteString head = hub.format().eventsHead(revision, watcher.id, false);
        long size = head.size() + eventBytes;
        if (watcher.allowsFragments && size >= hub.options().fragmentBytes() && turnParts.size() > 1) {
            split(head, hub.format().eventsHead(revision, watcher.id, true));
            send(fragments.removeFirst());
            return true;
        }
        if (size > Integer.MAX_VALUE) {
            return false;
        }
        send(response(head, 0, turnParts.size(), (int) size));
        return true;
    }

    /** Each fragment holds as many events as fit below the limit, and at least one. */
    private void split(ByteString lastHead, ByteString head) {
        int begin = 0;
        while (begin < turnParts.size()) {
            int end = begin + 1;
            long size = (long) head.size() + turnParts.get(begin).size();
            while (end < turnParts.size()
                    && size + turnParts.get(end).size() < hub.options().fragmentBytes()) {
                size += turnParts.get(end).size();
                end++;
            }
            boolean isLast = end == turnParts.size();
            int exact = Math.toIntExact(isLast ? size - head.size() + lastHead.size() : size);
            fragments.addLast(response(isLast ? lastHead : head, begin, end, exact));
            begin = end;
        }
    }

    private EncodedResponse response(ByteString head, int begin, int end, int size) {
        return new EncodedResponse(head, turnParts.subList(begin, end), size);
    }

    private void send(EncodedResponse response) {
        hub.counters().eventsSent.add(response.events());
        output.send(response);
    }

    // Closing.

    private void unpark() {
        backlog.unpark(unparked);
        hub.catchUp().submit(unparked);
        unparked.clear();
    }

    private void remove(List<Watcher> removed) {
        hub.publisher().remove(removed);
        for (Watcher watcher : removed) {
            if (backlog.remove(watcher) == State.LAGGING) {
                hub.catchUp().submit(watcher);
            }
        }
        hub.counters().watchers.addAndGet(-removed.size());
    }

    private void fail(WatchOutput.Failure failure) {
        if (!closed) {
            release();
            output.fail(failure);
        }
    }

    private void release() {
        if (closed) {
            return;
        }
        closed = true;
        List<Watcher> all = new ArrayList<>(watchers);
        watchers.clear();
        watcherBytes = 0;
        for (int begin = 0; begin < all.size(); begin += limits.removalsMax()) {
            remove(all.subList(begin, Math.min(all.size(), begin + limits.removalsMax())));
        }
        hub.publisher().forget(backlog);
        backlog.close();
        sending.forEach(LongRevision::release);
        sending.clear();
        fragments.clear();
        controlResponses.clear();
        progress.clear();
        hub.closed(this);
    }
}
