package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.memory.WatcherAdmission;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.Namespace;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.telemetry.metrics.ProxyMetrics;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Combines the client watchers of the same range and token into one watch on the members. Watchers with different
 * tokens share nothing, so the members know who receives each watch, and end it when that user loses its access.
 * Thread-safe.
 *
 * <h2>Broadcasts</h2>
 *
 * A broadcast is one watch on the members together with the watchers that receive its events. It tracks the first
 * revision that it has not delivered yet. A watcher joins a broadcast that can still deliver all events that the
 * watcher needs; if there is none, a new broadcast is opened at the revision that the watcher needs. When a broadcast
 * has caught up with another one of the same range, it hands its watchers over and ends, unless it has many watchers.
 * Each watcher drops the events that it has already received.
 *
 * <p>A watcher without a start revision starts at the revision of the response that confirmed its permission, or at the
 * position of the broadcast if that is later. Both are between the client's request and its response.
 *
 * <h2>Failures</h2>
 *
 * A watch that breaks is reopened at the same revision, so that watchers notice nothing unless that revision has been
 * compacted. If the members then refuse the token, the streams of its watchers end as those of a member do, so that
 * their clients log in again and resume.
 *
 * <h2>Bounds</h2>
 *
 * The watcher of a slow client leaves its broadcast, which never waits, and joins one again at its own revision when
 * there is room ({@link ClientWatches}). A broadcast holds one response and one incomplete revision
 * ({@link Fragments}). The number of broadcasts is bounded by the watchers of clients.
 */
final class SharedWatches {
    /** A broadcast with at least this many watchers does not hand them over. */
    private static final int MOVED_MAX = 5;

    private static final long RETRY_MILLIS = 100;

    /** The heap of a broadcast with its stream to a member, without its keys. */
    private static final int BROADCAST_BYTES = 4 << 10;

    private static final Set<String> OUTDATED_LOGIN = Set.of(
            EtcdError.INVALID_AUTH_TOKEN.message(),
            EtcdError.AUTH_OLD_REVISION.message(),
            EtcdError.USER_EMPTY.message());

    private final Channel channel;
    private final EventLoop loop;
    private final @Nullable Namespace namespace;
    private final ProxyMetrics metrics;
    private final MemoryPlan memory;
    private final WatcherAdmission admission;
    private final ReentrantLock lock = new ReentrantLock();
    private final Map<Range, List<Broadcast>> broadcasts = new HashMap<>();
    private final Map<ProxiedWatcher, Broadcast> broadcastOf = new HashMap<>();

    /** The keys of a watch, and the token with which they are read. */
    private record Range(ByteString key, ByteString end, String token) {
        static Range of(ProxiedWatcher watcher) {
            WatchCreateRequest request = watcher.request();
            return new Range(
                    request.getKey(), request.getRangeEnd(), watcher.caller().token());
        }
    }

    /** @param namespace prefix of all client keys; null for none */
    SharedWatches(
            Channel channel, EventLoop loop, @Nullable Namespace namespace, ProxyMetrics metrics, MemoryPlan memory) {
        this.admission = new WatcherAdmission(memory);
        this.memory = memory;
        this.channel = channel;
        this.loop = loop;
        this.namespace = namespace;
        this.metrics = metrics;
        metrics.watchersCoalescingTotal.setSupplier(this::coalesced);
    }

    MemoryAccount eventMemory() {
        return memory.account(MemoryUse.EVENTS);
    }

    WatcherAdmission admission() {
        return admission;
    }

    private double coalesced() {
        lock.lock();
        try {
            return broadcastOf.size()
                    - broadcasts.values().stream().mapToInt(List::size).sum();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Delivers events to the watcher, starting at its next revision. Also called to rejoin after the watcher was too
     * slow.
     */
    void join(ProxiedWatcher watcher) {
        lock.lock();
        try {
            if (!watcher.isEnded() && !broadcastOf.containsKey(watcher)) {
                place(watcher);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Removes a watcher that its client has cancelled; returns the header of its last response. */
    ResponseHeader leave(ProxiedWatcher watcher) {
        lock.lock();
        try {
            watcher.end();
            remove(watcher);
            return watcher.header();
        } finally {
            lock.unlock();
        }
    }

    private void remove(ProxiedWatcher watcher) {
        Broadcast broadcast = broadcastOf.remove(watcher);
        if (broadcast != null) {
            broadcast.receivers.remove(watcher);
            if (broadcast.receivers.isEmpty()) {
                broadcast.end();
            }
        }
    }

    private void place(ProxiedWatcher watcher) {
        Range range = Range.of(watcher);
        List<Broadcast> same = broadcasts.computeIfAbsent(range, key -> new ArrayList<>());
        Broadcast chosen = null;
        for (Broadcast broadcast : same) {
            // The most advanced broadcast delivers the fewest events that the watcher has to drop.
            if (broadcast.hasAllFor(watcher) && (chosen == null || broadcast.next > chosen.next)) {
                chosen = broadcast;
            }
        }
        if (chosen == null) {
            chosen = new Broadcast(range, watcher.caller().shared(), watcher.beginsNow() ? 0 : watcher.next());
            same.add(chosen);
            chosen.add(watcher);
            chosen.open();
        } else {
            chosen.add(watcher);
        }
    }

    /** Guarded by the hub's lock. */
    private final class Broadcast implements UpstreamWatch.Listener {
        private final Range range;
        private final Set<ProxiedWatcher> receivers = new LinkedHashSet<>();
        private final Fragments fragments = new Fragments(memory.account(MemoryUse.RESPONSES));
        private final ProxiedCaller caller;

        /** The first revision that has not been delivered; 0 until the members have chosen the start revision. */
        private long next;

        /** The header of the last response; null until the members have created the watch. */
        private @Nullable ResponseHeader header;

        private @Nullable UpstreamWatch watch;
        private boolean ended;

        Broadcast(Range range, ProxiedCaller caller, long next) {
            this.range = range;
            this.caller = caller;
            this.next = next;
            memory.account(MemoryUse.WATCHERS).take(heapBytes());
        }

        private long heapBytes() {
            return (long) BROADCAST_BYTES + range.key().size() + range.end().size();
        }

        boolean hasAllFor(ProxiedWatcher watcher) {
            if (watcher.beginsNow()) {
                // It has received no events yet, so it can start at the position of this broadcast, unless that is in
                // the future.
                return next <= watcher.next() || header != null && next <= header.getRevision() + 1;
            }
            return next > 0 && next <= watcher.next();
        }

        void add(ProxiedWatcher watcher) {
            receivers.add(watcher);
            broadcastOf.put(watcher, this);
            ResponseHeader known = header;
            if (known == null) {
                return;
            }
            long revision = watcher.header().getRevision();
            if (watcher.beginsNow()) {
                watcher.skipTo(next);
                revision = watcher.next() - 1;
            }
            watcher.sendCreated(known.toBuilder().setRevision(revision).build());
        }

        void open() {
            fragments.clear();
            WatchCreateRequest.Builder create = WatchCreateRequest.newBuilder()
                    .setKey(range.key())
                    .setRangeEnd(range.end())
                    .setStartRevision(next)
                    .setProgressNotify(true)
                    .setFragment(true)
                    .setPrevKv(true);
            if (namespace != null) {
                create.setKey(namespace.inside(range.key())).setRangeEnd(namespace.endInside(range.end()));
            }
            UpstreamWatch opened = new UpstreamWatch(channel, caller, create.build(), this);
            watch = opened;
            opened.start();
        }

        void end() {
            if (ended) {
                return;
            }
            ended = true;
            memory.account(MemoryUse.WATCHERS).release(heapBytes());
            fragments.clear();
            List<Broadcast> same = broadcasts.get(range);
            if (same != null) {
                same.remove(this);
                if (same.isEmpty()) {
                    broadcasts.remove(range);
                }
            }
            if (watch != null) {
                watch.cancel();
            }
        }

        @Override
        public void onResponse(UpstreamWatch from, WatchResponse response) {
            lock.lock();
            try {
                if (ended || from != watch) {
                    return;
                }
                if (response.getCanceled()) {
                    canceled(response);
                } else if (response.getCreated()) {
                    created(response.getHeader());
                } else if (response.getEventsCount() == 0) {
                    progress(response.getHeader());
                } else {
                    fragment(from, response);
                }
                if (!ended) {
                    merge();
                }
            } finally {
                lock.unlock();
            }
        }

        private void created(ResponseHeader at) {
            header = at;
            if (next == 0) {
                next = at.getRevision() + 1;
            }
            for (ProxiedWatcher watcher : receivers) {
                if (watcher.beginsNow()) {
                    watcher.skipTo(next);
                }
                watcher.sendCreated(at);
            }
        }

        private void progress(ResponseHeader at) {
            header = at;
            next = Math.max(next, at.getRevision() + 1);
            for (ProxiedWatcher watcher : receivers) {
                watcher.sendProgress(at);
            }
        }

        private void fragment(UpstreamWatch from, WatchResponse response) {
            header = response.getHeader();
            Fragments.Outcome outcome = fragments.add(response);
            if (outcome instanceof Fragments.Revisions complete) {
                if (!complete.withPrevious()) {
                    long stripped = complete.events().getFirst().getKv().getModRevision();
                    endTooLarge(
                            response.getHeader(),
                            watcher -> watcher.request().getPrevKv() && watcher.next() <= stripped);
                }
                if (!ended && !complete.events().isEmpty()) {
                    events(response.getHeader(), complete.events());
                }
            } else if (outcome == Fragments.Overflow.TOO_LARGE) {
                endTooLarge(response.getHeader(), watcher -> true);
            } else {
                watch = null;
                from.cancel();
                loop.schedule(this::openAgain, RETRY_MILLIS, TimeUnit.MILLISECONDS);
            }
        }

        /** Ends the watchers that need a revision which the proxy cannot hold, and tells them why. */
        private void endTooLarge(ResponseHeader at, Predicate<ProxiedWatcher> affected) {
            WatchResponse end = WatchResponse.newBuilder()
                    .setHeader(at)
                    .setCancelReason(EtcdError.RESPONSE_TOO_LARGE.message())
                    .build();
            for (ProxiedWatcher watcher : receivers.stream().filter(affected).toList()) {
                remove(watcher);
                watcher.sendCanceled(end);
            }
        }

        private void events(ResponseHeader at, List<Event> received) {
            List<Event> events = received;
            if (namespace != null) {
                events = events.stream().map(namespace::outside).toList();
            }
            List<Event> bare = events.stream()
                    .map(event -> event.toBuilder().clearPrevKv().build())
                    .toList();
            next = Math.max(next, events.getLast().getKv().getModRevision() + 1);
            metrics.eventsCoalescingTotal.add(Math.max(0, receivers.size() - 1));
            List<ProxiedWatcher> lagging = new ArrayList<>();
            for (ProxiedWatcher watcher : receivers) {
                if (!watcher.send(at, events, bare)) {
                    lagging.add(watcher);
                }
            }
            for (ProxiedWatcher watcher : lagging) {
                remove(watcher);
                watcher.stream().joinLater(watcher);
            }
        }

        private void canceled(WatchResponse response) {
            boolean needsLogin = OUTDATED_LOGIN.contains(EtcdError.descriptionIn(response.getCancelReason()));
            List<ProxiedWatcher> others = new ArrayList<>();
            for (ProxiedWatcher watcher : receivers) {
                broadcastOf.remove(watcher);
                if (response.getCompactRevision() > 0 && watcher.next() >= response.getCompactRevision()) {
                    others.add(watcher);
                } else if (needsLogin && watcher.isCreated()) {
                    watcher.end();
                    watcher.stream().fail(Status.UNAVAILABLE.withDescription(EtcdError.LOGIN_ENDED_TEXT));
                } else {
                    watcher.sendCanceled(response);
                }
            }
            receivers.clear();
            end();
            others.forEach(SharedWatches.this::place);
        }

        /** Hands the watchers over to another broadcast of the range that is not ahead of this one, if there is one. */
        private void merge() {
            List<Broadcast> same = broadcasts.getOrDefault(range, List.of());
            if (receivers.size() >= MOVED_MAX || same.size() < 2 || next == 0) {
                return;
            }
            for (Broadcast other : same) {
                if (other != this && other.header != null && other.next > 0 && other.next <= next) {
                    for (ProxiedWatcher watcher : receivers) {
                        other.receivers.add(watcher);
                        broadcastOf.put(watcher, other);
                    }
                    receivers.clear();
                    end();
                    return;
                }
            }
        }

        @Override
        public void onEnd(UpstreamWatch from, Status status) {
            lock.lock();
            try {
                if (ended || from != watch) {
                    return;
                }
                watch = null;
                // A new watcher is refused if the member has no room for it. One that exists keeps trying.
                if (isFinal(status) || (header == null && status.getCode() == Status.Code.RESOURCE_EXHAUSTED)) {
                    WatchResponse end = WatchResponse.newBuilder()
                            .setHeader(header == null ? ResponseHeader.getDefaultInstance() : header)
                            .setCreated(true)
                            .setCanceled(true)
                            .setCancelReason(String.valueOf(status.getDescription()))
                            .build();
                    canceled(end);
                    return;
                }
                loop.schedule(this::openAgain, RETRY_MILLIS, TimeUnit.MILLISECONDS);
            } finally {
                lock.unlock();
            }
        }

        private void openAgain() {
            lock.lock();
            try {
                if (!ended && watch == null) {
                    open();
                }
            } finally {
                lock.unlock();
            }
        }
    }

    /** Whether retrying is pointless: the members reject the caller or do not support the call. */
    private static boolean isFinal(Status status) {
        return switch (status.getCode()) {
            case UNAUTHENTICATED, PERMISSION_DENIED, INVALID_ARGUMENT, UNIMPLEMENTED, FAILED_PRECONDITION -> true;
            default -> false;
        };
    }
}
