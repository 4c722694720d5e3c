package dev.cairn.proxy.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.memory.WatcherAdmission;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.serving.MessageReserver;
import dev.cairn.serving.WireMessage;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * One client's watch stream. Requests are processed one at a time on the event loop of the client's connection, and
 * only while there is room for their responses. Responses may be queued by any thread and are sent on that event loop.
 *
 * <p>Bounded: the queue holds at most {@link #RESPONSES_MAX} responses or {@link #BYTES_MAX} bytes (a single response
 * may exceed this), plus the notices that a watcher was created or cancelled. While the queues of all clients exceed
 * their account, each takes events only when it is empty and its client is ready. Events that do not fit are rejected;
 * their watchers rejoin a broadcast after the queue has been drained.
 */
final class ClientWatches implements StreamObserver<WatchRequest> {
    static final int RESPONSES_MAX = 1024;
    static final long BYTES_MAX = 8L << 20;

    /** The heap of a watcher with its request and its entries in the hub, without its keys. */
    private static final int WATCHER_BYTES = 512;

    private static final String NO_ROOM =
            "rpc error: code = ResourceExhausted desc = too many watchers for the memory of this proxy";

    private static final long NO_WATCHER = -1;
    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    private final SharedWatches hub;
    private final Kv kv;
    private final ServerCallStreamObserver<WireMessage> call;
    private final MessageReserver reserver;
    private final ProxiedCaller caller;
    private final WatcherAdmission.Share share;

    /** Confined to the event loop. */
    private final Map<Long, ProxiedWatcher> watchers = new HashMap<>();

    private long nextId;
    private long watcherBytes;
    private boolean requested;
    private boolean closed;

    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final Deque<WatchResponse> waiting = new ArrayDeque<>();

    @GuardedBy("lock")
    private final List<ProxiedWatcher> lagging = new ArrayList<>();

    @GuardedBy("lock")
    private long waitingBytes;

    @GuardedBy("lock")
    private boolean sending;

    @GuardedBy("lock")
    private boolean ended;

    ClientWatches(
            SharedWatches hub,
            Kv kv,
            ServerCallStreamObserver<WireMessage> call,
            MessageReserver reserver,
            ProxiedCaller caller) {
        this.hub = hub;
        this.kv = kv;
        this.call = call;
        this.reserver = reserver;
        this.caller = caller;
        this.share = hub.admission().newShare(caller.connection());
    }

    /** Called once, on the event loop, before any message arrives. */
    void begin() {
        call.disableAutoRequest();
        call.setOnReadyHandler(this::send);
        call.setOnCancelHandler(this::release);
        takeNext();
    }

    private void takeNext() {
        if (!requested && !closed && hasRoom()) {
            requested = true;
            call.request(1);
        }
    }

    private boolean hasRoom() {
        lock.lock();
        try {
            return !ended && waiting.size() < RESPONSES_MAX;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void onNext(WatchRequest request) {
        requested = false;
        switch (request.getRequestUnionCase()) {
            case CREATE_REQUEST -> create(request.getCreateRequest());
            case CANCEL_REQUEST -> {
                cancel(request.getCancelRequest().getWatchId());
                takeNext();
            }
            // Progress requests are not answered, as in etcd's proxy: the answer of a member would refer to a stream of
            // the proxy.
            default -> takeNext();
        }
    }

    private void create(WatchCreateRequest request) {
        if (request.getStartRevision() < 0) {
            refuse(EtcdError.COMPACTED.message());
            takeNext();
            return;
        }
        // The next request is taken after this one has been answered.
        requested = true;
        Status[] refused = new Status[1];
        RangeResponse[] read = new RangeResponse[1];
        kv.range(permission(request), new StreamObserver<>() {
            @Override
            public void onNext(ByteString response) {
                read[0] = RawResponses.parse(response, RangeResponse.parser());
            }

            @Override
            public void onError(Throwable error) {
                refused[0] = Status.fromThrowable(error);
                onCompleted();
            }

            @Override
            public void onCompleted() {
                caller.execute(() -> permissionChecked(request, read[0], refused[0]));
            }
        });
    }

    /** A client that may read the range may watch it. The response also provides the current revision. */
    private static RangeRequest permission(WatchCreateRequest request) {
        boolean all = request.getKey().isEmpty();
        return RangeRequest.newBuilder()
                .setKey(all ? ZERO : request.getKey())
                .setRangeEnd(all ? ZERO : request.getRangeEnd())
                .setSerializable(true)
                .setCountOnly(true)
                .setLimit(1)
                .build();
    }

    private void permissionChecked(WatchCreateRequest request, @Nullable RangeResponse read, @Nullable Status refused) {
        requested = false;
        if (closed) {
            return;
        }
        if (read == null) {
            String reason = refused == null ? null : refused.getDescription();
            refuse(reason == null ? String.valueOf(refused) : reason);
        } else if (!isRange(request.getKey(), request.getRangeEnd())) {
            refuse("");
        } else if (request.getWatchId() != 0 && watchers.containsKey(request.getWatchId())) {
            refuse("mvcc: duplicate watch ID provided on the WatchStream");
        } else if (!share.tryTake(bytesOf(request))) {
            refuse(NO_ROOM);
        } else {
            add(request, read.getHeader());
        }
        takeNext();
    }

    private static boolean isRange(ByteString key, ByteString end) {
        return end.isEmpty()
                || end.equals(ZERO)
                || ByteString.unsignedLexicographicalComparator().compare(end, key) > 0;
    }

    private void add(WatchCreateRequest request, ResponseHeader at) {
        long id = request.getWatchId();
        if (id == 0) {
            while (watchers.containsKey(nextId)) {
                nextId++;
            }
            id = nextId++;
        }
        long from = request.getStartRevision() == 0 ? at.getRevision() + 1 : request.getStartRevision();
        ProxiedWatcher watcher = new ProxiedWatcher(this, request, caller, id, from, at);
        watchers.put(id, watcher);
        watcherBytes += bytesOf(request);
        hub.join(watcher);
    }

    private static long bytesOf(WatchCreateRequest request) {
        return (long) WATCHER_BYTES
                + request.getKey().size()
                + request.getRangeEnd().size();
    }

    private void remove(ProxiedWatcher watcher) {
        if (watchers.remove(watcher.id(), watcher)) {
            watcherBytes -= bytesOf(watcher.request());
            share.shrinkTo(watcherBytes);
        }
    }

    private void refuse(String reason) {
        force(WatchResponse.newBuilder()
                .setHeader(ResponseHeader.getDefaultInstance())
                .setWatchId(NO_WATCHER)
                .setCreated(true)
                .setCanceled(true)
                .setCancelReason(reason)
                .build());
    }

    private void cancel(long id) {
        ProxiedWatcher watcher = watchers.get(id);
        if (watcher != null) {
            remove(watcher);
            ResponseHeader last = hub.leave(watcher);
            forget(watcher);
            force(WatchResponse.newBuilder()
                    .setHeader(last)
                    .setWatchId(id)
                    .setCanceled(true)
                    .build());
        }
    }

    private void forget(ProxiedWatcher watcher) {
        lock.lock();
        try {
            lagging.remove(watcher);
        } finally {
            lock.unlock();
        }
    }

    /** Called when a member has ended the watch. */
    void gone(ProxiedWatcher watcher) {
        caller.execute(() -> remove(watcher));
    }

    /** Returns false if the queue is full. */
    boolean offer(WatchResponse response) {
        return put(response, false);
    }

    /** For notices about single watchers, whose number is bounded by the client's own requests. */
    void force(WatchResponse response) {
        put(response, true);
    }

    private boolean put(WatchResponse response, boolean forced) {
        lock.lock();
        try {
            boolean full = waiting.size() >= RESPONSES_MAX
                    || waitingBytes >= BYTES_MAX
                    || ((!waiting.isEmpty() || !call.isReady())
                            && hub.eventMemory().room() <= 0);
            if (full && !forced) {
                return false;
            }
            if (ended) {
                return true;
            }
            waiting.add(response);
            long bytes = bytesOf(response);
            waitingBytes += bytes;
            hub.eventMemory().take(bytes);
            sendSoon();
            return true;
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private void uncount(long bytes) {
        waitingBytes -= bytes;
        hub.eventMemory().release(bytes);
    }

    private static long bytesOf(WatchResponse response) {
        return response.getSerializedSize() + (1L + response.getEventsCount()) * Fragments.EVENT_OVERHEAD_BYTES;
    }

    /** Called when the watcher was too slow for its broadcast; it joins one again when there is room. */
    void joinLater(ProxiedWatcher watcher) {
        lock.lock();
        try {
            lagging.add(watcher);
            // The queue may have been drained since it rejected the events.
            sendSoon();
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private void sendSoon() {
        if (!sending) {
            sending = true;
            caller.execute(this::send);
        }
    }

    private void send() {
        while (!closed && !call.isCancelled() && call.isReady()) {
            WireMessage next = takeWaiting();
            if (next == null) {
                break;
            }
            call.onNext(next);
        }
        joinAgain();
        takeNext();
    }

    /** Returns null if no response waits, or if the first one waits for the memory of its own encoding. */
    private @Nullable WireMessage takeWaiting() {
        lock.lock();
        try {
            WatchResponse first = waiting.peek();
            if (first == null) {
                sending = false;
                reserver.cancel();
                return null;
            }
            WireMessage message = reserver.offer(first, this::send);
            if (message != null) {
                uncount(bytesOf(waiting.remove()));
            }
            return message;
        } finally {
            lock.unlock();
        }
    }

    private void joinAgain() {
        List<ProxiedWatcher> joining;
        lock.lock();
        try {
            if (!waiting.isEmpty() || lagging.isEmpty() || ended || !call.isReady()) {
                return;
            }
            joining = List.copyOf(lagging);
            lagging.clear();
        } finally {
            lock.unlock();
        }
        joining.forEach(hub::join);
    }

    /** Ends the stream with an error; callable on any thread. */
    void fail(Status error) {
        caller.execute(() -> {
            if (!closed && !call.isCancelled()) {
                release();
                call.onError(error.asRuntimeException());
            }
        });
    }

    @Override
    public void onError(Throwable error) {
        release();
    }

    @Override
    public void onCompleted() {
        // A client that has half-closed the stream still receives events; the stream ends when the client cancels it.
    }

    private void release() {
        reserver.cancel();
        closed = true;
        lock.lock();
        try {
            ended = true;
            waiting.clear();
            lagging.clear();
            uncount(waitingBytes);
        } finally {
            lock.unlock();
        }
        watchers.values().forEach(hub::leave);
        watchers.clear();
        share.shrinkTo(0);
    }
}
