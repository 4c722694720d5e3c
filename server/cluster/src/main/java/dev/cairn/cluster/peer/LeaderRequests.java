package dev.cairn.cluster.peer;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.MemberStatus;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.peers.PeerClient;
import dev.cairn.proto.EtcdError;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to the leader. An attempt ends as soon as its client has left, or this member knows another leader. A
 * leader that is frozen or cut off neither answers nor closes the connection. Thread-safe; never blocks.
 *
 * <p>Each request in flight takes a connection. The others wait in the order of their arrival. Their callers bound
 * their number.
 */
final class LeaderRequests {
    private static final Duration RETRY = Duration.ofMillis(50);

    /** Below the limit of {@link PeerClient}, which has other users too. */
    private static final int IN_FLIGHT_MAX = 224;

    private final Cluster cluster;
    private final MemberStatus status;
    private final PeerCalls calls;
    private final Duration timeout;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Queue<Request> waiting = new ArrayDeque<>();

    @GuardedBy("lock")
    private int inFlight;

    /** Keeps a run of requests that end at once from nesting. */
    private final Executor successors = MoreExecutors.newSequentialExecutor(Runnable::run);

    LeaderRequests(Cluster cluster, MemberStatus status, PeerCalls calls, Duration timeout) {
        this.cluster = cluster;
        this.status = status;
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
                if (inFlight == IN_FLIGHT_MAX) {
                    waiting.add(this);
                    return;
                }
                inFlight++;
            }
            attempt();
        }

        /** Runs with one of the places in flight, and passes it on when the attempt has ended. */
        private void attempt() {
            long leader = status.leader();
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
            long current = status.leader();
            if ((current != 0 && current != leader) || completion.isAbandoned()) {
                reply.cancel(false);
            } else if (!reply.isDone()) {
                calls.schedule(RETRY, () -> cancelWhenUseless(leader, reply));
            }
        }
    }

    private void passOn() {
        Request next;
        synchronized (lock) {
            next = waiting.poll();
            if (next == null) {
                inFlight--;
                return;
            }
        }
        successors.execute(next::attempt);
    }
}
