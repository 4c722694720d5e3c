package dev.cairn.clientcore.watch;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Event;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.ClientThread;
import dev.cairn.clientcore.engine.ClientTime;
import dev.cairn.clientcore.engine.Errors;
import dev.cairn.clientcore.kv.ApiMessages;
import dev.cairn.clientcore.kv.EtcdCalls;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchProgressRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The events of a range, revision by revision. When its stream ends, it opens another one after the last revision that
 * it has received.
 */
public final class ResumingWatch extends StreamSource<WatchRequest, WatchResponse, List<Event>> {
    /** An idle watch has to learn of new revisions, or it could not resume after a compaction. */
    private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * Even if it is asked for fragments, etcd sends a response whole that is ready before the watch's confirmation.
     * Another attempt then helps. The bound ends a watch on a server that never sends fragments.
     */
    private static final int OVERSIZE_RETRIES_MAX = 8;

    private static final WatchRequest PROGRESS = WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();

    private final WatchCreateRequest.Builder request;
    private final ClientThread.Timer progress;
    private final ClientContext caller;
    private final KeyRange keys;
    private final int generation;

    /** The last revision whose events are all received. */
    private long revision;

    /** The highest revision that a member has reported of its store. */
    private long storeRevision;

    /** The events received so far of a revision that may go on in the next fragment. */
    private List<Event> partial = new ArrayList<>();

    private long partialBytes;

    /** The number of retries after responses that were too large, since {@link #revision} has last advanced. */
    private int oversizeRetries;

    private @Nullable AsyncOperation<?> historyCheck;
    private long progressNanos = PROGRESS_NANOS;
    private @Nullable LongConsumer onProgress;

    /** Whether the watch {@linkplain #following follows} a read, which {@link #source} has answered. */
    private boolean isBound;

    private Optional<Endpoint> source = Optional.empty();

    private LongConsumer onQuiet = reached -> {};
    private boolean created;

    public ResumingWatch(ClientContext caller, KeyRange keys, long afterRevision, boolean previousValues) {
        // Leaving a member that has lost its leader is of use only if there is another member.
        super(caller, WatchGrpc.getWatchMethod(), caller.connection().failsOver);
        this.caller = caller;
        this.keys = keys;
        this.generation = caller.connection().generation();
        this.revision = afterRevision;
        this.request = WatchCreateRequest.newBuilder()
                .setKey(ApiMessages.wrap(keys.start()))
                .setRangeEnd(ApiMessages.wrap(keys.end()))
                .setPrevKv(previousValues);
        this.progress = caller.connection().thread.newTimer(this::requestProgress);
    }

    /**
     * Returns a watch of the changes after a read, which ends as {@code COMPACTED} instead of resuming at a remote
     * member. The cluster may have been restored in between, and have used the revisions again. Nothing in a response
     * shows that, so only another read is certain.
     *
     * @param source the member that was in use when the read was answered
     */
    static ResumingWatch following(ClientContext caller, KeyRange keys, long revision, Optional<Endpoint> source) {
        ResumingWatch watch = new ResumingWatch(caller, keys, revision, false);
        watch.isBound = caller.connection().endpoints.isRemote();
        watch.source = source;
        return watch;
    }

    /** Sets the listener for revisions up to which no further events will come. They are no items. */
    void onQuiet(LongConsumer listener) {
        onQuiet = listener;
    }

    /** Filters these events out. This must be called before the first item is asked for. */
    void exclude(WatchCreateRequest.FilterType events) {
        request.addFilters(events);
    }

    /** Makes each report of progress an item without events, whose revision goes to the listener beforehand. */
    void reportProgress(Duration interval, LongConsumer listener) {
        progressNanos = Math.min(PROGRESS_NANOS, ClientTime.nanosOf(interval));
        onProgress = listener;
    }

    /**
     * Returns an operation that succeeds with the first events after the revision, or with an empty list if it may have
     * missed events.
     */
    public static AsyncOperation<List<Event>> firstChange(ClientContext caller, KeyRange keys, long afterRevision) {
        ResumingWatch stream = following(
                caller, keys, afterRevision, caller.connection().endpoints.current());
        return new AsyncOperation<>() {
            @Override
            protected void begin() {
                stream.next(this::succeed, cause -> {
                    if (cause.reason() == Reason.COMPACTED || cause.reason() == Reason.TOO_LARGE) {
                        succeed(List.of());
                    } else {
                        fail(cause);
                    }
                });
            }

            @Override
            protected void cleanUp() {
                stream.close();
            }
        };
    }

    @Override
    public WatchRequest request() {
        partial = new ArrayList<>();
        partialBytes = 0;
        progress.set(progressNanos);
        return WatchRequest.newBuilder()
                .setCreateRequest(request.setStartRevision(revision + 1))
                .build();
    }

    @Override
    public boolean isObsolete() {
        return generation != caller.connection().generation()
                || (isBound && (created || caller.connection().hasLeft(source)));
    }

    void requestProgress() {
        if (received.isEmpty()) {
            exchange.stream().ifPresent(stream -> stream.offer(PROGRESS));
        }
        // At multiples of the period, the requests of all streams wake the member only once.
        progress.setAt((caller.connection().thread.now() / progressNanos + 1) * progressNanos);
    }

    @Override
    public void onResponse(WatchResponse response) {
        if (response.getCanceled()) {
            exchange.end(Errors.ofWatch(response));
            return;
        }
        created = true;
        long reported = response.getHeader().getRevision();
        if (response.getCreated() && reported < Math.min(revision, storeRevision)) {
            checkHistory();
            return;
        }
        storeRevision = Math.max(storeRevision, reported);
        if (!response.getCreated()) {
            exchange.resetBackoff();
        }
        response.getEventsList().forEach(this::add);
        if (!response.getFragment()) {
            completeRevision();
        } else if (partialBytes > caller.connection().bytesMax) {
            // One revision is too large, however it is sent.
            oversizeRetries = OVERSIZE_RETRIES_MAX;
            exchange.end(EtcdError.RESPONSE_TOO_LARGE.status());
            return;
        }
        // The header of any other response may be ahead of the events.
        if (response.getEventsCount() == 0 && !response.getCreated() && reported > revision) {
            advanceTo(reported);
            if (onProgress != null) {
                onProgress.accept(reported);
                received.add(List.of());
            } else if (received.isEmpty()) {
                onQuiet.accept(reported);
            }
        }
        serve();
    }

    private void add(dev.cairn.proto.mvccpb.Event message) {
        Event event = ApiMessages.event(message);
        if (!partial.isEmpty() && partial.getFirst().revision() != event.revision()) {
            completeRevision();
        }
        // A proxy that shares a watch between its clients may begin earlier than it was asked to.
        if (event.revision() > revision) {
            partial.add(event);
            partialBytes += message.getSerializedSize();
        }
    }

    private void advanceTo(long complete) {
        revision = complete;
        oversizeRetries = 0;
    }

    private void completeRevision() {
        if (!partial.isEmpty()) {
            advanceTo(partial.getFirst().revision());
            received.add(Collections.unmodifiableList(partial));
            partial = new ArrayList<>();
            partialBytes = 0;
        }
    }

    /**
     * The member's store is older than what this watch has seen. Either the member lags, or the cluster was restored
     * from a backup and will use those revisions again, for changes that the watch would skip. A linearizable read
     * tells which.
     */
    private void checkHistory() {
        exchange.close();
        AsyncOperation<Page> reading = EtcdCalls.range(caller, firstKeyOf(keys));
        historyCheck = reading;
        reading.start(
                page -> {
                    if (page.revision() >= Math.min(revision, storeRevision)) {
                        exchange.retry("the member lags behind the watch");
                    } else {
                        fail(new EtcdException(
                                Reason.COMPACTED,
                                "the cluster has gone back from revision " + revision + " to " + page.revision()
                                        + ", as after a restore; read the keys again"));
                    }
                },
                this::fail);
    }

    /** Returns a read that the watch's user may make, and that is cheaper than a read of the whole range. */
    public static Query firstKeyOf(KeyRange keys) {
        return Query.of(KeyRange.of(keys.start(), new byte[0])).keysOnly();
    }

    @Override
    public void onEnd(Status status) {
        Reason reason = Errors.reasonOfRead(status);
        if (reason == Reason.UNAVAILABLE) {
            exchange.retry(Errors.textOf(status));
        } else if (reason == Reason.TOO_LARGE
                && oversizeRetries < OVERSIZE_RETRIES_MAX
                && caller.connection().endpoints.isRemote()) {
            // Fragments are the last resort, because etcd builds them in time quadratic in the number of events.
            request.setFragment(true);
            oversizeRetries++;
            exchange.retry(Errors.textOf(status));
        } else {
            fail(new EtcdException(reason, exchange.describe(Errors.textOf(status))));
        }
    }

    @Override
    public void close() {
        progress.cancel();
        if (historyCheck != null) {
            historyCheck.cancel();
        }
        super.close();
    }
}
