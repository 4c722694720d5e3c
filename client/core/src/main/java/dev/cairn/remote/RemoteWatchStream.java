package dev.cairn.remote;

import dev.cairn.clientcore.port.Headers;
import dev.cairn.proto.etcdserverpb.WatchCancelRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One gRPC stream and its {@linkplain RemoteWatcher watchers}. It ends with the last of them. Confined to {@code
 * etcd-io}.
 *
 * <p>The stream is read while any watcher waits. A watcher whose backlog fills meanwhile is taken off the stream, and
 * resumes from its last revision when its reader has caught up. So a slow reader neither stalls the others nor fills
 * the heap.
 *
 * <p>Watchers are created one at a time, because a refusal does not say which request it answers, and etcd's gRPC proxy
 * answers in any order.
 */
final class RemoteWatchStream {
    /** The ID in a report of progress that is meant for all watchers of the stream. */
    private static final long ALL = -1;

    /** Each watcher asks for progress at least every five seconds. On a shared stream, one answer serves all. */
    private static final long PROGRESS_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(4);

    /**
     * @param progressAfter only a higher revision counts as this watcher's progress. etcd queues its reports apart from
     *     the confirmations of new watchers, so one from before the watcher's time can arrive after its confirmation.
     *     The watcher would then skip the history that it has yet to get
     */
    private record Registration(long id, long progressAfter) {}

    private final MemberConnection link;
    private final Network network;
    private final Metadata headers;
    private final String token;
    private final boolean fragments;

    /** The watchers that the member has not confirmed yet, in order. */
    private final Set<RemoteWatcher> pending = new LinkedHashSet<>();

    private final Map<RemoteWatcher, Registration> registered = new LinkedHashMap<>();
    private final Map<Long, RemoteWatcher> byId = new HashMap<>();

    /** The watcher whose request is under way. It may have left since. */
    private @Nullable RemoteWatcher creating;

    private @Nullable RemoteCall<WatchRequest, WatchResponse> call;
    private long lastId = ALL;
    private OptionalLong progressNanos = OptionalLong.empty();

    /** Whether a second watcher has been requested. No report of progress can be older than the first watcher. */
    private boolean joined;

    RemoteWatchStream(MemberConnection link, Network network, Metadata headers, boolean fragments) {
        this.link = link;
        this.network = network;
        this.headers = headers;
        this.token = Headers.tokenOf(headers);
        this.fragments = fragments;
    }

    int size() {
        return pending.size() + registered.size();
    }

    /**
     * Returns whether a watcher may join this stream. A response that is too large ends the whole stream, which must
     * not hit watchers that have asked for fragments.
     */
    boolean suits(String otherToken, boolean wantsFragments) {
        return token.equals(otherToken) && fragments == wantsFragments;
    }

    void add(RemoteWatcher watcher) {
        watcher.join(this);
        pending.add(watcher);
        createNext();
        readIfAwaited();
    }

    private void createNext() {
        if (creating != null || pending.isEmpty()) {
            return;
        }
        creating = pending.iterator().next();
        if (call == null) {
            call = link.openStream(
                    WatchGrpc.getWatchMethod(), headers, creating.creation, this::received, this::closed);
        } else {
            joined = true;
            call.send(creating.creation);
        }
    }

    private RemoteCall<WatchRequest, WatchResponse> call() {
        return Objects.requireNonNull(call);
    }

    void readIfAwaited() {
        if (!pending.isEmpty() || registered.keySet().stream().anyMatch(RemoteWatcher::isWaiting)) {
            call().next();
        }
    }

    void requestProgress(WatchRequest request) {
        long now = network.nanoTime();
        if (size() == 1 || progressNanos.isEmpty() || now - progressNanos.getAsLong() >= PROGRESS_PAUSE_NANOS) {
            progressNanos = OptionalLong.of(now);
            call().offer(request);
        }
    }

    private void received(WatchResponse response) {
        long id = response.getWatchId();
        // A refusal has no ID of its own, and a proxy may confirm an earlier watcher again.
        if (creating != null && response.getCreated() && (response.getCanceled() || id > lastId)) {
            created(creating, response);
        } else if (id == ALL) {
            registered.forEach((watcher, registration) -> {
                if (watcher.isWaiting() && response.getHeader().getRevision() > registration.progressAfter) {
                    watcher.accept(response);
                }
            });
        } else {
            RemoteWatcher watcher = byId.get(id);
            if (watcher != null && watcher.isFull()) {
                remove(watcher, Status.UNAVAILABLE.withDescription("the reader has fallen behind its watch"));
            } else if (watcher != null) {
                watcher.accept(response);
            }
        }
        readIfAwaited();
    }

    private void created(RemoteWatcher watcher, WatchResponse response) {
        creating = null;
        if (pending.contains(watcher)) {
            watcher.accept(response);
        }
        if (response.getCanceled()) {
            remove(watcher, Status.CANCELLED);
        } else {
            lastId = response.getWatchId();
            if (pending.remove(watcher)) {
                boolean mayBeStale = joined && progressNanos.isPresent();
                long progressAfter = mayBeStale ? response.getHeader().getRevision() : 0;
                registered.put(watcher, new Registration(lastId, progressAfter));
                byId.put(lastId, watcher);
            } else {
                cancel(lastId);
            }
        }
        createNext();
    }

    /** Removes the watcher, unless it has left already. */
    void remove(RemoteWatcher watcher, Status why) {
        Registration registration = registered.remove(watcher);
        if (registration == null && !pending.remove(watcher)) {
            return;
        }
        watcher.end(why);
        if (size() == 0) {
            call().cancel();
        }
        if (registration != null) {
            byId.remove(registration.id);
            cancel(registration.id);
        }
    }

    private void cancel(long id) {
        call().send(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                .build());
    }

    private void closed(Status status) {
        pending.forEach(watcher -> watcher.end(status));
        registered.keySet().forEach(watcher -> watcher.end(status));
        pending.clear();
        registered.clear();
        byId.clear();
    }
}
