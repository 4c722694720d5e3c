package dev.cairn.v2;

import com.google.protobuf.ByteString;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Waits for one event or, with {@code stream}, sends events continuously. It watches the keys at its path and below;
 * for each revision it then reads the action record written at that revision to find out what the write was. Confined
 * to the callbacks of the store.
 *
 * <p>Bounded: the next response of the watch is requested only after all events of the previous one have been sent and
 * while the client accepts more.
 */
final class WaitRequest implements EventStream, V3Store.WatchListener {
    private static final String CLEARED = "the requested history has been cleared [%d/%d]";

    /** The memory of a longer watch response is reserved, because all waiters may get it at the same time. */
    private static final int FREE_BYTES = 16 << 10;

    private final V3Store v3;
    private final KeyRequest request;
    private final Clocks clocks;

    /** The store's revision when the wait began. */
    private final long startRevision;

    private final long from;

    /** The events of the last response, grouped by revision. */
    private final ArrayDeque<List<Event>> revisions = new ArrayDeque<>();

    /** Completes when the member has created or refused the watcher. */
    private final CompletableFuture<Reply> created = new CompletableFuture<>();

    private V3Store.@Nullable Watch watch;
    private @Nullable Sink sink;
    private boolean reading;
    private boolean requested;
    private boolean closed;
    private boolean ended;

    private WaitRequest(V3Store v3, KeyRequest request, Clocks clocks, long startRevision, long from) {
        this.v3 = v3;
        this.request = request;
        this.clocks = clocks;
        this.startRevision = startRevision;
        this.from = from;
    }

    /** Checks whether the history that the client asks for is still available. */
    static CompletionStage<Reply> open(V3Store v3, KeyRequest request, Clocks clocks) {
        return v3.range(action(0)).thenCompose(now -> {
            long startRevision = now.getHeader().getRevision();
            long from = request.waitIndex() == 0 ? startRevision + 1 : request.waitIndex();
            WaitRequest wait = new WaitRequest(v3, request, clocks, startRevision, from);
            // A negative index was beyond 63 bits; no event ever has it.
            if (from < 0) {
                return CompletableFuture.completedFuture(new Reply.Waiting(startRevision, wait));
            }
            if (from > startRevision) {
                return wait.createWatcher();
            }
            return v3.range(action(Math.max(1, from - 1)))
                    .handle((then, failure) -> V3Failure.isOf(failure, V3Failure.Kind.COMPACTED)
                            ? cleared(v3, startRevision, from)
                            : failure == null ? wait.createWatcher() : CompletableFuture.<Reply>failedFuture(failure))
                    .thenCompose(next -> next);
        });
    }

    /** Opens a watch only to learn up to which revision the history has been compacted. */
    private static CompletionStage<Reply> cleared(V3Store v3, long startRevision, long from) {
        CompletableFuture<Reply> reply = new CompletableFuture<>();
        V3Store.Watch[] watch = new V3Store.Watch[1];
        V3Store.WatchListener listener = new V3Store.WatchListener() {
            @Override
            public void onResponse(WatchResponse response) {
                if (response.getCompactRevision() != 0) {
                    respond(response.getCompactRevision() + 1);
                } else if (response.getCanceled()) {
                    respond(from + 1);
                } else {
                    watch[0].next();
                }
            }

            @Override
            public void onClosed(V3Failure cause) {
                respond(from + 1);
            }

            private void respond(long first) {
                watch[0].cancel();
                String cause = String.format(java.util.Locale.ROOT, CLEARED, first, from);
                reply.complete(KeysApi.refused(new V2Error(ErrorCode.EVENT_INDEX_CLEARED, cause, startRevision)));
            }
        };
        // One revision earlier, since the events of the compacted revision itself are only partly known.
        watch[0] = v3.watch(
                WatchCreateRequest.newBuilder()
                        .setKey(NodeLayout.ACTION)
                        .setStartRevision(Math.max(1, from - 1))
                        .build(),
                listener);
        watch[0].next();
        return reply;
    }

    private static RangeRequest action(long revision) {
        return keyAt(NodeLayout.ACTION, revision);
    }

    private static RangeRequest keyAt(ByteString key, long revision) {
        return RangeRequest.newBuilder()
                .setKey(key)
                .setRevision(revision)
                .setSerializable(true)
                .build();
    }

    /** The reply waits for the watcher, because a refusal cannot be reported once the status 200 has been sent. */
    private CompletionStage<Reply> createWatcher() {
        watchFrom(from);
        return created;
    }

    private void watchFrom(long revision) {
        // The range also includes siblings whose names sort in between; they are filtered out later.
        V3Store.Watch open = v3.watch(
                WatchCreateRequest.newBuilder()
                        .setKey(request.path().isEmpty() ? NodeLayout.directory("") : NodeLayout.file(request.path()))
                        .setRangeEnd(NodeLayout.directoryEnd(request.path()))
                        .setStartRevision(revision)
                        .setPrevKv(true)
                        .build(),
                this);
        watch = open;
        requested = true;
        open.next();
    }

    private void refuse(V3Failure cause) {
        cancel();
        created.completeExceptionally(cause);
    }

    @Override
    public void begin(Sink opened) {
        sink = opened;
        proceed();
    }

    @Override
    public void onWritable() {
        proceed();
    }

    @Override
    public void cancel() {
        ended = true;
        revisions.clear();
        v3.release();
        cancelWatch();
    }

    private void cancelWatch() {
        V3Store.Watch open = watch;
        watch = null;
        if (open != null) {
            open.cancel();
        }
    }

    @Override
    public void onResponse(WatchResponse response) {
        requested = false;
        if (ended) {
            return;
        }
        if (!created.isDone()) {
            if (response.getCanceled()) {
                refuse(new V3Failure(V3Failure.Kind.REFUSED, EtcdError.descriptionIn(response.getCancelReason())));
            } else {
                created.complete(new Reply.Waiting(startRevision, this));
            }
            return;
        }
        if (response.getCanceled() || response.getCompactRevision() != 0) {
            end();
            return;
        }
        if (response.getCreated() && watch != null) {
            // The watcher was created again. Its first events need the room that was awaited.
            requested = true;
            watch.next();
            return;
        }
        if (!reserve(response.getSerializedSize())) {
            watchAgainWithRoom(response.getEvents(0).getKv().getModRevision());
            return;
        }
        long revision = 0;
        List<Event> same = new ArrayList<>();
        for (Event event : response.getEventsList()) {
            if (event.getKv().getModRevision() != revision) {
                same = new ArrayList<>();
                revisions.add(same);
                revision = event.getKv().getModRevision();
            }
            same.add(event);
        }
        proceed();
    }

    /** The events stay in the store meanwhile. If they can never fit, the wait ends and its client asks again. */
    private void watchAgainWithRoom(long revision) {
        cancelWatch();
        v3.awaitRoom().whenComplete((room, failure) -> {
            if (ended) {
                v3.release();
            } else if (failure != null) {
                end();
            } else {
                watchFrom(revision);
            }
        });
    }

    /** An event is held as received, as text and as encoded. */
    private boolean reserve(int bytes) {
        try {
            if (bytes > FREE_BYTES) {
                v3.hold(3L * bytes);
            }
            return true;
        } catch (V3Failure e) {
            return false;
        }
    }

    @Override
    public void onClosed(V3Failure cause) {
        if (!created.isDone()) {
            refuse(cause);
            return;
        }
        closed = true;
        proceed();
    }

    /** Sends the next events or requests more, if that is possible now. */
    private void proceed() {
        Sink to = sink;
        V3Store.Watch open = watch;
        if (ended || reading || to == null || open == null || !to.isWritable()) {
            return;
        }
        List<Event> next = revisions.poll();
        if (next != null) {
            deliverEvents(next);
        } else if (closed) {
            end();
        } else if (!requested) {
            requested = true;
            v3.release();
            open.next();
        }
    }

    private void deliverEvents(List<Event> events) {
        Map<ByteString, Event> changes = new LinkedHashMap<>();
        for (Event event : events) {
            String key = NodeLayout.pathOfKey(event.getKv().getKey());
            String path = key.endsWith("/") ? key.substring(0, key.length() - 1) : key;
            if (path.equals(request.path()) || Paths.isBelow(path, request.path())) {
                changes.put(event.getKv().getKey(), event);
            }
        }
        if (changes.isEmpty()) {
            proceed();
            return;
        }
        reading = true;
        long revision = events.getFirst().getKv().getModRevision();
        v3.range(action(revision)).whenComplete((response, failure) -> {
            if (ended) {
                return;
            }
            if (failure != null) {
                // Compacted in the meantime: the event can no longer be determined, and the client will retry.
                end();
                return;
            }
            ActionRecord record = recordOf(response, revision);
            if (record == null) {
                infer(new ArrayDeque<>(changes.values()), revision);
            } else if (!concerns(record, changes, revision)) {
                read();
            } else if (record.isBlind()) {
                sendBlindWrite(record, changes, revision);
            } else {
                send(EventFactory.recorded(record, revision, changes));
                read();
            }
        });
    }

    private void sendBlindWrite(ActionRecord record, Map<ByteString, Event> changes, long revision) {
        String path = record.node().path();
        KeyValue replaced = changes.getOrDefault(NodeLayout.file(path), Event.getDefaultInstance())
                .getPrevKv();
        v3.range(keyAt(NodeLayout.facts(path, false), revision - 1)).whenComplete((facts, failure) -> {
            if (ended) {
                return;
            }
            if (failure != null) {
                end();
                return;
            }
            Node prev = Node.file(path, replaced, facts.getKvsCount() == 0 ? null : facts.getKvs(0));
            send(EventFactory.recorded(record.withPrevNode(prev), revision, changes));
            read();
        });
    }

    private static @Nullable ActionRecord recordOf(RangeResponse response, long revision) {
        return response.getKvsCount() == 1 && response.getKvs(0).getModRevision() == revision
                ? ActionRecord.decode(response.getKvs(0).getValue())
                : null;
    }

    private boolean concerns(ActionRecord record, Map<ByteString, Event> changes, long revision) {
        String path = record.node().path();
        String watched = request.path();
        if (record.quiet()) {
            return false;
        }
        if (record.removes() && record.node().dir() && Paths.isBelow(watched, path)) {
            // A client waiting for a node is notified when a directory above is removed, provided that the node
            // existed.
            return changes.containsKey(NodeLayout.file(watched)) || changes.containsKey(NodeLayout.directory(watched));
        }
        return !record.swept() && isSeen(path, revision);
    }

    private boolean isSeen(String path, long revision) {
        String watched = request.path();
        if (path.equals(watched)) {
            return true;
        }
        // Events from before the wait began are sent even if the node is hidden.
        return request.recursive()
                && Paths.isBelow(path, watched)
                && (revision <= startRevision || !Paths.isHiddenBelow(path, watched));
    }

    /** Sends events for changes that did not come through v2, one after the other. */
    private void infer(ArrayDeque<Event> changes, long revision) {
        Event change = changes.poll();
        if (ended || change == null) {
            read();
            return;
        }
        String key = NodeLayout.pathOfKey(change.getKv().getKey());
        boolean dir = key.endsWith("/");
        String path = dir ? key.substring(0, key.length() - 1) : key;
        if (!isSeen(path, revision)) {
            infer(changes, revision);
            return;
        }
        boolean gone = change.getType() == Event.EventType.DELETE;
        LookupResult.lookUpAt(v3, path, gone ? revision - 1 : revision).whenComplete((found, failure) -> {
            if (ended) {
                return;
            }
            if (failure != null) {
                end();
                return;
            }
            // A key in a directory that does not exist is not a node.
            Node node = found.node();
            if (node != null && node.dir() == dir) {
                send(EventFactory.inferred(change, node, clocks.wallNanos()));
            }
            infer(changes, revision);
        });
    }

    private void read() {
        reading = false;
        proceed();
    }

    private void send(String event) {
        Sink to = sink;
        if (ended || to == null) {
            return;
        }
        to.write(event);
        if (!request.stream()) {
            end();
        }
    }

    private void end() {
        Sink to = sink;
        cancel();
        if (to != null) {
            to.end();
        }
    }
}
