package dev.cairn.remote;

import com.google.protobuf.ByteString;
import dev.cairn.clientcore.port.Headers;
import dev.cairn.gotext.GoDuration;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.ConnectivityState;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether the member behind a link can serve. It first asks for the cluster's ID, and then makes a
 * linearizable read once a second. Such a read fails or is late if the connection, the process or its disk is frozen,
 * or if the member has no quorum. Confined to {@code etcd-io}.
 */
final class Probe {
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** An election is soon over, so a member without a leader is asked more often. */
    private static final long PAUSE_IN_DOUBT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** A read is late after three times as long as the one before, but within these bounds. */
    private static final long LATE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long LATE_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);
    private static final int LATE_FACTOR = 3;

    /** A connection is given up after this time without its first answer, or without that to a late read. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(10);

    /** A watch of an empty range is refused with a header, by any member and whoever asks. It needs no quorum. */
    private static final WatchRequest GREETING = WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("b"))
                    .setRangeEnd(ByteString.copyFromUtf8("a")))
            .build();

    private static final MemberListRequest READ =
            MemberListRequest.newBuilder().setLinearizable(true).build();

    private static final String SILENCE =
            "the member does not confirm reads; check whether it is frozen, overloaded or cut off,"
                    + " and whether a majority of the members run";

    enum Health {
        /** The member has not shown its cluster yet. */
        CONNECTING,
        /** The member belongs to the cluster; no read has ended yet. */
        GREETED,
        SERVING,
        /** The member answers, but cannot make a linearizable read. */
        REFUSING,
        /** The latest read is late. */
        SILENT,
        /** The connection has ended, or must not be used. This state is final. */
        LOST
    }

    interface Listener {
        /** The probe has a new result. */
        void onResult(Probe probe);

        void onMembers(List<Member> members);

        /** The member demands a token, and has not got a valid one. */
        void onLoginDue();
    }

    final Link link;
    final InetSocketAddress address;
    private final EventLoop loop;
    private final ClusterState cluster;
    private final Listener listener;

    private Health health = Health.CONNECTING;
    private String problem = "";
    private long lateNanos = LATE_NANOS_MIN;
    private @Nullable RemoteCall<?, ?> call;
    private @Nullable Future<?> timer;

    Probe(Link link, InetSocketAddress address, EventLoop loop, ClusterState cluster, Listener listener) {
        this.link = link;
        this.address = address;
        this.loop = loop;
        this.cluster = cluster;
        this.listener = listener;
    }

    Health health() {
        return health;
    }

    /** What is wrong with the member, and what to do. Empty if nothing is known to be. */
    String problem() {
        return problem;
    }

    void start() {
        after(
                ANSWER_LIMIT.toNanos(),
                () -> report(
                        Health.LOST,
                        "no answer to a new connection in " + GoDuration.format(ANSWER_LIMIT)
                                + "; check the firewall, and whether the member is frozen"));
        ask(
                WatchGrpc.getWatchMethod(),
                Headers.of(cluster.token(), false),
                GREETING,
                this::greeted,
                status -> report(Health.LOST, Advice.forConnection(link.url, status)));
    }

    private void greeted(WatchResponse response) {
        Optional<String> refusal = cluster.refuse(response.getHeader().getClusterId());
        if (refusal.isPresent()) {
            report(Health.LOST, refusal.get());
            return;
        }
        link.channel.notifyWhenStateChanged(
                ConnectivityState.READY,
                () -> onLoop(() -> report(Health.LOST, "the connection has ended; check that the member runs")));
        read();
        report(Health.GREETED, "");
    }

    private void read() {
        long sentNanos = System.nanoTime();
        String token = cluster.token();
        after(lateNanos, () -> {
            // The connection may be dead without the system knowing it.
            after(ANSWER_LIMIT.toNanos(), () -> report(Health.LOST, SILENCE));
            report(Health.SILENT, SILENCE);
        });
        ask(
                ClusterGrpc.getMemberListMethod(),
                Headers.of(token, true),
                READ,
                response -> {
                    link.confirmQuorum();
                    listener.onMembers(response.getMembersList());
                    served(sentNanos);
                },
                status -> refused(status, token, sentNanos));
    }

    private void served(long sentNanos) {
        lateNanos = Math.max(LATE_NANOS_MIN, Math.min(LATE_NANOS_MAX, LATE_FACTOR * (System.nanoTime() - sentNanos)));
        after(PAUSE_NANOS, this::read);
        report(Health.SERVING, "");
    }

    private void refused(Status status, String token, long sentNanos) {
        switch (status.getCode()) {
            case UNAUTHENTICATED, INVALID_ARGUMENT, PERMISSION_DENIED -> {
                // The member has a leader, and another one would demand a login too.
                cluster.forgetToken(token);
                listener.onLoginDue();
                served(sentNanos);
            }
            // A proxy may offer only some of etcd's services.
            case UNIMPLEMENTED -> served(sentNanos);
            default -> {
                after(PAUSE_IN_DOUBT_NANOS, this::read);
                report(Health.REFUSING, Advice.forCall(String.valueOf(status.getDescription())));
            }
        }
    }

    /** Exactly one of the two actions runs, unless the probe is stopped. */
    private <Q, R> void ask(
            MethodDescriptor<Q, R> method,
            Metadata headers,
            Q request,
            Consumer<R> onResponse,
            Consumer<Status> onFailure) {
        RemoteCall<Q, R> asking = new RemoteCall<>(link.channel, method, true);
        call = asking;
        Consumer<Runnable> once = action -> onLoop(() -> {
            if (call == asking) {
                call = null;
                asking.cancel();
                action.run();
            }
        });
        asking.start(headers, request, new RemoteCall.Observer<>() {
            @Override
            public void onResponse(R response) {
                once.accept(() -> onResponse.accept(response));
            }

            @Override
            public void onClose(Status status) {
                once.accept(() -> onFailure.accept(status));
            }
        });
    }

    private void onLoop(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            // The client is closed.
        }
    }

    /** Replaces the task that was set before. */
    private void after(long nanos, Runnable task) {
        cancelTimer();
        timer = loop.schedule(task, nanos, TimeUnit.NANOSECONDS);
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel(false);
        }
    }

    private void report(Health found, String text) {
        if (health == Health.LOST) {
            return;
        }
        if (found == Health.LOST) {
            stop(text);
        }
        health = found;
        problem = text;
        link.doubt(text);
        listener.onResult(this);
    }

    /** Ends the probing and retires the link. The listener hears nothing more. */
    void stop(String why) {
        health = Health.LOST;
        cancelTimer();
        if (call != null) {
            call.cancel();
            call = null;
        }
        link.retire(why);
    }
}
