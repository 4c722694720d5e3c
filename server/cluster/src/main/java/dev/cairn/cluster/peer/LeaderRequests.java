package dev.cairn.cluster.peer;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.request.Completion;
import dev.cairn.peers.PeerClient;
import dev.cairn.proto.EtcdError;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to the leader. An attempt ends as soon as its client has left, or this member knows another leader. A
 * leader that is frozen or cut off neither answers nor closes the connection. Thread-safe; never blocks.
 *
 * <p>Each request in flight takes a connection. The others wait in the order of their arrival. Their callers bound
 * their number. While some wait, each round trip adds one place in flight. Hundreds of TLS handshakes at once would
 * take seconds of the event loops that also carry the heartbeats.
 */
final class LeaderRequests {
    private static final Duration RETRY = Duration.ofMillis(50);

    private static final int IN_FLIGHT_MIN = 16;

    /** Below the limit of {@link PeerClient}, which has other users too. */
    private static final int IN_FLIGHT_MAX = 224;

    private final Cluster cluster;
    private final LongSupplier knownLeader;
    private final PeerCalls calls;
    private final Duration timeout;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Queue<Request> waiting = new ArrayDeque<>();

    @GuardedBy("lock")
    private int inFlight;

    /** How many requests may be in flight. The fraction counts the replies towards the next place. */
    @GuardedBy("lock")
    private double places = IN_FLIGHT_MIN;

    /** Keeps a run of requests that end at once from nesting. */
    private final Executor successors = MoreExecutors.newSequentialExecutor(Runnable::run);

    /** @param knownLeader the ID of the member to send to; 0 for none */
    LeaderRequests(Cluster cluster, LongSupplier knownLeader, PeerCalls calls, Duration timeout) {
        this.cluster = cluster;
        this.knownLeader = knownLeader;
        this.calls = calls;
        this.timeout = timeout;
    }

    /** One request, which is retried with the current leader until it times out. One attempt runs at a time. */
    abstract class Request {
        private final String path;
        private final Map<String, String> headers;
        private final byte[] body;
        private final Completion<?> completion;
        private final long deadlineNanos = calls.clock().nanos() + timeout.toNanos();

        Request(String path, Map<String, String> headers, byte[] body, Completion<?> completion) {
            this.path = path;
            this.headers = headers;
            this.body = body;
            this.completion = completion;
        }

        /** Completes or retries the request; or returns false, to try the leader's next URL. Null is for no reply. */
        abstract boolean onReply(String url, PeerClient.@Nullable Reply reply);

        /** Returns what serves the request if this member has become the leader; null to send it there too. */
        @Nullable
        Runnable localService() {
            return null;
        }

        void send() {
            synchronized (lock) {
                if (inFlight >= (int) places) {
                    waiting.add(this);
                    return;
                }
                inFlight++;
            }
            attempt();
        }

        /** Runs with one of the places in flight, and passes it on when the attempt has ended. */
        private void attempt() {
            long leader = knownLeader.getAsLong();
            Runnable local = leader == cluster.localId() ? localService() : null;
            if (calls.clock().nanos() - deadlineNanos >= 0 || completion.isAbandoned()) {
                passOn();
                completion.fail(leader == 0 ? EtcdError.NO_LEADER : EtcdError.TIMEOUT);
            } else if (local != null) {
                passOn();
                local.run();
            } else {
                post(leader == 0 ? null : cluster.view().member(leader), 0);
            }
        }

        void retry() {
            calls.schedule(RETRY, this::send);
        }

        private void post(@Nullable Member leader, int at) {
            if (leader == null || at == leader.peerUrls().size()) {
                passOn();
                retry();
                return;
            }
            String url = leader.peerUrls().get(at);
            Duration left =
                    Duration.ofNanos(Math.max(1, deadlineNanos - calls.clock().nanos()));
            CompletableFuture<PeerClient.Reply> exchange = calls.post(url, path, headers, body, left);
            cancelWhenUseless(leader.id(), exchange);
            exchange.whenComplete((reply, failure) -> {
                if (reply != null) {
                    widen();
                }
                boolean ended = true;
                try {
                    ended = onReply(url, reply);
                } finally {
                    if (ended) {
                        passOn();
                    }
                }
                if (!ended) {
                    post(leader, at + 1);
                }
            });
        }

        private void cancelWhenUseless(long leader, CompletableFuture<?> reply) {
            long current = knownLeader.getAsLong();
            if ((current != 0 && current != leader) || completion.isAbandoned()) {
                reply.cancel(false);
            } else if (!reply.isDone()) {
                calls.schedule(RETRY, () -> cancelWhenUseless(leader, reply));
            }
        }
    }

    private void widen() {
        Request next;
        synchronized (lock) {
            if (waiting.isEmpty()) {
                return;
            }
            places = Math.min(IN_FLIGHT_MAX, places + 1 / places);
            if (inFlight >= (int) places) {
                return;
            }
            inFlight++;
            next = waiting.remove();
        }
        successors.execute(next::attempt);
    }

    private void passOn() {
        Request next;
        synchronized (lock) {
            next = waiting.poll();
            if (next == null) {
                places = --inFlight == 0 ? IN_FLIGHT_MIN : places;
                return;
            }
        }
        successors.execute(next::attempt);
    }
}
