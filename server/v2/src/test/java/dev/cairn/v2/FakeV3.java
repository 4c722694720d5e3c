package dev.cairn.v2;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.ResponseOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A store in memory with all v3 functions that the v2 API uses. Calls are answered by {@link #run}, never from inside
 * the call itself. Confined to one thread.
 */
final class FakeV3 implements V3Store {
    private static final class State extends TreeMap<ByteString, KeyValue> {
        private static final long serialVersionUID = 1L;

        State(NavigableMap<ByteString, KeyValue> before) {
            super(ByteString.unsignedLexicographicalComparator());
            putAll(before);
        }

        NavigableMap<ByteString, KeyValue> range(ByteString from, ByteString end) {
            return subMap(from, true, end.isEmpty() ? from : end, end.isEmpty());
        }
    }

    private static final class Watching implements Watch {
        private final WatchCreateRequest request;
        private final WatchListener listener;
        private long next;
        private boolean created;
        private boolean wanted;
        private boolean cancelled;

        Watching(WatchCreateRequest request, WatchListener listener, long next) {
            this.request = request;
            this.listener = listener;
            this.next = next;
        }

        @Override
        public void next() {
            wanted = true;
        }

        @Override
        public void cancel() {
            cancelled = true;
        }
    }

    private record Timer(long dueNanos, CompletableFuture<@Nullable Void> event) {}

    /** The states by revision; state 0 is empty. */
    private final List<State> states = new ArrayList<>();

    private final List<List<Event>> events = new ArrayList<>();
    private final List<Watching> watches = new ArrayList<>();
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private final ArrayDeque<Runnable> beforeTransactions = new ArrayDeque<>();
    private final Set<Long> leases = new HashSet<>();
    private final List<Timer> timers = new ArrayList<>();
    private long passedNanos;
    private long compacted;

    /** The memory limit for responses, and the memory in use. */
    long heldMax = Long.MAX_VALUE;

    long held;

    /** What other responses hold until this one has waited for room. */
    long heldByOthers;

    /** Longer responses are rejected. */
    int rangeBytesMax = Integer.MAX_VALUE;

    /** The reason with which new watchers are refused. */
    @Nullable
    String watchRefusal;

    private long lastLease = 100;

    FakeV3() {
        State nothing = new State(new TreeMap<>(ByteString.unsignedLexicographicalComparator()));
        states.add(nothing);
        states.add(nothing);
        events.add(List.of());
        events.add(List.of());
    }

    long revision() {
        return states.size() - 1;
    }

    /** The leases that have not expired. */
    Set<Long> leases() {
        return leases;
    }

    long openWatches() {
        return watches.stream().filter(watch -> !watch.cancelled).count();
    }

    /** Ends the waits whose time is up. Leases do not expire by themselves. */
    void pass(long nanos) {
        passedNanos += nanos;
        timers.removeIf(timer -> timer.event().isDone());
        timers.stream()
                .filter(timer -> timer.dueNanos() <= passedNanos)
                .forEach(timer -> timer.event().complete(null));
    }

    /** All keys, as strings. */
    List<String> keys() {
        return states.get(states.size() - 1).keySet().stream()
                .map(ByteString::toStringUtf8)
                .toList();
    }

    /** Runs an action immediately before the next transaction that may write. */
    void beforeNextWrite(Runnable happening) {
        beforeTransactions.add(happening);
    }

    void compact(long revision) {
        compacted = revision;
    }

    /** Expires a lease. */
    void end(long lease) {
        leases.remove(lease);
        Change change = new Change();
        List.copyOf(change.state.values()).stream()
                .filter(kv -> kv.getLease() == lease)
                .forEach(kv -> change.delete(kv.getKey(), ByteString.EMPTY));
        change.publish();
    }

    /** Writes a key like a v3 client. */
    void put(String key, String value) {
        Change change = new Change();
        change.put(PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build());
        change.publish();
    }

    /** Answers all pending calls. */
    void run() {
        boolean busy = true;
        while (busy) {
            busy = !tasks.isEmpty();
            while (!tasks.isEmpty()) {
                tasks.remove().run();
            }
            for (Watching watch : List.copyOf(watches)) {
                busy |= serve(watch);
            }
        }
    }

    private boolean serve(Watching watch) {
        if (watch.cancelled || !watch.wanted) {
            return false;
        }
        WatchResponse.Builder response = WatchResponse.newBuilder().setHeader(header());
        if (!watch.created) {
            watch.created = true;
            response.setCreated(true);
            if (watchRefusal != null) {
                response.setCanceled(true).setCancelReason(watchRefusal);
            }
        } else if (watch.next < compacted) {
            response.setCanceled(true).setCompactRevision(compacted);
        } else {
            while (watch.next <= revision() && response.getEventsCount() == 0) {
                for (Event event : events.get((int) watch.next)) {
                    ByteString key = event.getKv().getKey();
                    if (isIn(key, watch.request.getKey(), watch.request.getRangeEnd())) {
                        response.addEvents(
                                watch.request.getPrevKv()
                                        ? event
                                        : event.toBuilder().clearPrevKv().build());
                    }
                }
                watch.next++;
            }
            if (response.getEventsCount() == 0) {
                return false;
            }
        }
        watch.wanted = false;
        watch.listener.onResponse(response.build());
        return true;
    }

    @Override
    public CompletionStage<RangeResponse> range(RangeRequest request) {
        return later(() -> {
            RangeResponse response = read(request, states.get(states.size() - 1));
            if (request.getLimit() != 1 && response.getSerializedSize() > rangeBytesMax) {
                throw new V3Failure(V3Failure.Kind.TOO_LARGE, "too long");
            }
            return response;
        });
    }

    @Override
    public CompletionStage<TxnResponse> txn(TxnRequest request) {
        return later(() -> {
            boolean writes = request.getSuccessList().stream().anyMatch(op -> !op.hasRequestRange());
            if (writes && !beforeTransactions.isEmpty()) {
                beforeTransactions.remove().run();
            }
            Change change = new Change();
            boolean succeeded = request.getCompareList().stream().allMatch(this::holds);
            TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(succeeded);
            for (RequestOp op : succeeded ? request.getSuccessList() : request.getFailureList()) {
                ResponseOp.Builder answer = response.addResponsesBuilder();
                if (op.hasRequestRange()) {
                    answer.setResponseRange(read(op.getRequestRange(), change.state));
                } else if (op.hasRequestPut()) {
                    change.put(op.getRequestPut());
                } else {
                    DeleteRangeRequest delete = op.getRequestDeleteRange();
                    change.delete(delete.getKey(), delete.getRangeEnd());
                }
            }
            change.publish();
            return response.setHeader(header()).build();
        });
    }

    @Override
    public CompletionStage<LeaseGrantResponse> grant(LeaseGrantRequest request) {
        return later(() -> {
            leases.add(++lastLease);
            return LeaseGrantResponse.newBuilder()
                    .setID(lastLease)
                    .setTTL(request.getTTL())
                    .build();
        });
    }

    @Override
    public void revoke(long lease) {
        tasks.add(() -> end(lease));
    }

    @Override
    public Watch watch(WatchCreateRequest request, WatchListener listener) {
        Watching watch = new Watching(
                request, listener, request.getStartRevision() == 0 ? revision() + 1 : request.getStartRevision());
        watches.add(watch);
        return watch;
    }

    @Override
    public RaftPosition position() {
        return new RaftPosition(revision(), 1);
    }

    @Override
    public void hold(long bytes) {
        held += bytes;
        if (held + heldByOthers > heldMax) {
            throw new V3Failure(V3Failure.Kind.NO_ROOM, "not now");
        }
    }

    @Override
    public CompletionStage<?> awaitRoom() {
        long needed = held;
        release();
        return later(() -> {
            if (needed > heldMax) {
                throw new V3Failure(V3Failure.Kind.TOO_LARGE, "too much");
            }
            heldByOthers = 0;
            return needed;
        });
    }

    @Override
    public void release() {
        held = 0;
    }

    @Override
    public <T> CompletionStage<T> runInBackground(Supplier<T> work) {
        return later(work);
    }

    @Override
    public CompletionStage<?> awaitAtMost(CompletableFuture<@Nullable Void> event, long nanos) {
        timers.add(new Timer(passedNanos + nanos, event));
        return event.thenRunAsync(() -> {}, tasks::add);
    }

    @Override
    public Executor callbacks() {
        return tasks::add;
    }

    private <T> CompletionStage<T> later(Supplier<T> answer) {
        CompletableFuture<T> stage = new CompletableFuture<>();
        tasks.add(() -> {
            try {
                stage.complete(answer.get());
            } catch (V3Failure e) {
                stage.completeExceptionally(e);
            }
        });
        return stage;
    }

    private ResponseHeader header() {
        return ResponseHeader.newBuilder().setRevision(revision()).build();
    }

    private RangeResponse read(RangeRequest request, State now) {
        if (request.getRevision() != 0 && request.getRevision() < compacted) {
            throw new V3Failure(V3Failure.Kind.COMPACTED, "compacted");
        }
        State state = request.getRevision() == 0 ? now : states.get((int) request.getRevision());
        RangeResponse.Builder response = RangeResponse.newBuilder().setHeader(header());
        NavigableMap<ByteString, KeyValue> range = state.range(request.getKey(), request.getRangeEnd());
        boolean descending = request.getSortOrder() == RangeRequest.SortOrder.DESCEND;
        for (KeyValue kv : (descending ? range.descendingMap() : range).values()) {
            if (kv.getModRevision() >= request.getMinModRevision()) {
                if (request.getLimit() != 0 && response.getKvsCount() == request.getLimit()) {
                    return response.setMore(true).build();
                }
                response.addKvs(kv);
            }
        }
        return response.build();
    }

    private static boolean isIn(ByteString key, ByteString from, ByteString end) {
        var order = ByteString.unsignedLexicographicalComparator();
        return end.isEmpty() ? key.equals(from) : order.compare(key, from) >= 0 && order.compare(key, end) < 0;
    }

    private boolean holds(Compare compare) {
        Collection<KeyValue> found = states.get(states.size() - 1)
                .range(compare.getKey(), compare.getRangeEnd())
                .values();
        return (found.isEmpty() ? List.of(KeyValue.getDefaultInstance()) : found)
                .stream().allMatch(kv -> holds(compare, kv));
    }

    private static boolean holds(Compare compare, KeyValue kv) {
        if (compare.getTarget() == Compare.CompareTarget.VALUE && kv.getVersion() == 0) {
            return false;
        }
        long order = switch (compare.getTarget()) {
            case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
            case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
            case VERSION -> Long.compare(kv.getVersion(), compare.getVersion());
            case VALUE -> ByteString.unsignedLexicographicalComparator().compare(kv.getValue(), compare.getValue());
            default -> throw new IllegalArgumentException("not needed here");
        };
        return switch (compare.getResult()) {
            case LESS -> order < 0;
            case GREATER -> order > 0;
            default -> order == 0;
        };
    }

    /** The next revision while it is being built. */
    private final class Change {
        private final State state = new State(states.get(states.size() - 1));
        private final List<Event> made = new ArrayList<>();
        private final long revision = states.size();
        private final Set<ByteString> touched = new HashSet<>();

        void put(PutRequest put) {
            if (!touched.add(put.getKey())) {
                throw new IllegalArgumentException(
                        "a key twice: " + put.getKey().toStringUtf8());
            }
            if (put.getLease() != 0 && !leases.contains(put.getLease())) {
                throw new V3Failure(V3Failure.Kind.LEASE_NOT_FOUND, "no such lease");
            }
            KeyValue before = state.get(put.getKey());
            KeyValue now = KeyValue.newBuilder()
                    .setKey(put.getKey())
                    .setValue(
                            put.getIgnoreValue()
                                    ? Objects.requireNonNull(before).getValue()
                                    : put.getValue())
                    .setLease(put.getLease())
                    .setModRevision(revision)
                    .setCreateRevision(before == null ? revision : before.getCreateRevision())
                    .setVersion(before == null ? 1 : before.getVersion() + 1)
                    .build();
            state.put(put.getKey(), now);
            Event.Builder event =
                    Event.newBuilder().setType(Event.EventType.PUT).setKv(now);
            if (before != null) {
                event.setPrevKv(before);
            }
            made.add(event.build());
        }

        void delete(ByteString from, ByteString end) {
            for (KeyValue before : List.copyOf(state.values())) {
                if (isIn(before.getKey(), from, end)) {
                    if (!touched.add(before.getKey())) {
                        throw new IllegalArgumentException(
                                "a key twice: " + before.getKey().toStringUtf8());
                    }
                    state.remove(before.getKey());
                    made.add(Event.newBuilder()
                            .setType(Event.EventType.DELETE)
                            .setKv(KeyValue.newBuilder().setKey(before.getKey()).setModRevision(revision))
                            .setPrevKv(before)
                            .build());
                }
            }
        }

        void publish() {
            if (!made.isEmpty()) {
                states.add(state);
                events.add(made);
            }
        }
    }
}
