package dev.cairn.remote;

import com.google.protobuf.ByteString;
import dev.cairn.clientcore.port.Headers;
import dev.cairn.gotext.GoDuration;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberListResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.remote.ProbeState.Event;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether the member of a link can serve. It first asks for the cluster's ID, and then makes a
 * linearizable read once a second. Such a read fails or is late if the connection, the process or its disk is frozen,
 * or if the member has no quorum. {@link ProbeState} has the transitions. Confined to {@code etcd-io}.
 */
final class Probe {
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** An election is soon over, so a member without a leader is asked more often. */
    private static final long PAUSE_IN_DOUBT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** A read is late after three times as long as the previous read took, but within these bounds. */
    private static final long LATE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long LATE_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);
    private static final int LATE_FACTOR = 3;

    /** A connection is given up after this time without its first answer, or without the answer to a late read. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(10);

    /** Fewer bytes than these in one wait may be only the control frames of a proxy whose member is frozen. */
    private static final int BUSY_BYTES_MIN = 4096;

    /** Arriving data excuses a late read for this long. */
    private static final long BUSY_NANOS_MAX = TimeUnit.MINUTES.toNanos(2);

    /** Responses that have waited in one queue may leave it in any order. */
    private static final long REORDERING_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Every member refuses a watch of an empty range with a header. That needs neither a login nor a quorum. */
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

    /** The latest result. It stands while the next read is under way. */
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
        /** The member has shown its cluster. Returns the reason if the member must not be used. */
        Optional<String> onGreeting(Probe probe, ResponseHeader header);

        /** The connection has ended before the member has shown its cluster. */
        void onUnreachable(Probe probe);

        /** The probe has a new result. */
        void onResult(Probe probe);

        void onMembers(List<Member> members);

        /** The member demands a token, and has not got a valid one. */
        void onLoginDue();

        /** The member has left a read with this token unanswered for so long that the probe gives up. */
        void onUnanswered(Probe probe, String token);
    }

    /** Creates the probes of new connections. */
    interface Factory {
        /** Resolves the endpoint's name again. */
        void resolve(MemberUrl url, Consumer<Dialer.Route> then);

        /** Returns a probe that has started. It has no result before this method returns. */
        Probe connect(MemberUrl url, Dialer.Route route, InetSocketAddress address);
    }

    final MemberConnection link;
    final InetSocketAddress address;
    final long createdNanos;
    private final Network network;
    private final ClusterState cluster;
    private final Listener listener;

    /** The open calls of the probe: at most a read and its echo. */
    private final List<RemoteCall<?, ?>> calls = new ArrayList<>();

    private ProbeState state = ProbeState.GREETING;
    private Health health = Health.CONNECTING;
    private String problem = "";
    private long lateNanos = LATE_NANOS_MIN;
    private @Nullable Future<?> timer;
    private LongSupplier meter = () -> 0;

    // These fields describe the latest read.
    private long sentNanos;
    private String token = "";

    Probe(MemberConnection link, InetSocketAddress address, Network network, ClusterState cluster, Listener listener) {
        this.link = link;
        this.address = address;
        this.createdNanos = network.nanoTime();
        this.network = network;
        this.cluster = cluster;
        this.listener = listener;
    }

    Health health() {
        return health;
    }

    /** Returns the member's problem, with advice. The text is empty if no problem is known. */
    String problem() {
        return problem;
    }

    void start() {
        setTimer(ANSWER_LIMIT.toNanos());
        greet(this::greeted, status -> unreachable(Advice.forConnection(link.url, status)));
    }

    /** The greeting has no token, because it may reach another cluster. */
    private void greet(Consumer<WatchResponse> onResponse, Consumer<Status> onFailure) {
        ask(WatchGrpc.getWatchMethod(), Headers.of("", false), GREETING, onResponse, onFailure);
    }

    private void greeted(WatchResponse response) {
        Optional<String> refusal = listener.onGreeting(this, response.getHeader());
        if (refusal.isPresent()) {
            lose(refusal.get());
            return;
        }
        state = state.after(Event.GREETED);
        link.expectCluster(response.getHeader().getClusterId());
        link.channel.notifyWhenStateChanged(
                ConnectivityState.READY,
                () -> network.execute(() -> lose("the connection has ended; check that the member runs")));
        read();
        report(Health.GREETED, "");
    }

    private void read() {
        sentNanos = network.nanoTime();
        token = cluster.token();
        setTimer(lateNanos);
        ask(ClusterGrpc.getMemberListMethod(), Headers.of(token, true), READ, this::confirmed, this::refused);
    }

    private void confirmed(MemberListResponse response) {
        if (link.isForeign(response.getHeader())) {
            lose(MemberConnection.OTHER_CLUSTER);
            return;
        }
        link.confirmQuorum();
        listener.onMembers(response.getMembersList());
        served();
    }

    private void refused(Status status) {
        switch (status.getCode()) {
            case UNAUTHENTICATED, INVALID_ARGUMENT, PERMISSION_DENIED -> {
                // The member has a leader, and another member would demand a login too.
                cluster.forgetToken(token);
                listener.onLoginDue();
                served();
            }
            // A proxy may offer only some of etcd's services.
            case UNIMPLEMENTED -> served();
            default -> {
                pause(PAUSE_IN_DOUBT_NANOS);
                report(Health.REFUSING, Advice.forCall(String.valueOf(status.getDescription())));
            }
        }
    }

    private void served() {
        lateNanos = Math.clamp(LATE_FACTOR * (network.nanoTime() - sentNanos), LATE_NANOS_MIN, LATE_NANOS_MAX);
        pause(PAUSE_NANOS);
        report(Health.SERVING, "");
    }

    private void pause(long nanos) {
        state = state.after(Event.ANSWERED);
        cancelCalls();
        setTimer(nanos);
    }

    private void echoed() {
        state = state.after(Event.ECHOED);
        if (state == ProbeState.OVERTAKEN) {
            setTimer(REORDERING_NANOS);
        }
    }

    private void timerEnded(long receivedBytes) {
        boolean busy = receivedBytes >= BUSY_BYTES_MIN && network.nanoTime() - sentNanos < BUSY_NANOS_MAX;
        ProbeState before = state;
        state = state.after(busy ? Event.DATA : Event.QUIET);
        switch (state) {
            case READING -> read();
            case BUSY -> {
                if (before == ProbeState.READING) {
                    setTimer(PAUSE_NANOS);
                    greet(response -> echoed(), status -> echoed());
                } else {
                    // A connection that has been congested for so long may also stall for a while.
                    setTimer(LATE_NANOS_MAX);
                }
            }
            case OVERDUE -> {
                // The connection may be dead without the system knowing it.
                setTimer(ANSWER_LIMIT.toNanos());
                report(Health.SILENT, SILENCE);
            }
            case CLOSED -> {
                if (before == ProbeState.GREETING) {
                    unreachable("no answer to a new connection in " + GoDuration.format(ANSWER_LIMIT)
                            + "; check the firewall, and whether the member is frozen");
                } else {
                    listener.onUnanswered(this, token);
                    lose(SILENCE);
                }
            }
            case GREETING, OVERTAKEN, PAUSING -> throw new IllegalStateException("no timer leads to " + state);
        }
    }

    /** Makes a call. Exactly one of the two actions runs, unless the call is cancelled. */
    private <Q, R> void ask(
            MethodDescriptor<Q, R> method,
            Metadata headers,
            Q request,
            Consumer<R> onResponse,
            Consumer<Status> onFailure) {
        RemoteCall<Q, R> asking = link.newCall(method, CallOptions.DEFAULT, true);
        calls.add(asking);
        Consumer<Runnable> once = action -> network.execute(() -> {
            if (calls.remove(asking)) {
                asking.cancel();
                action.run();
            }
        });
        asking.start(headers, request, new RemoteCall.Observer<>() {
            @Override
            public void onResponse(R response) {
                once.accept(() -> {
                    meter = asking.connectionMeter();
                    onResponse.accept(response);
                });
            }

            @Override
            public void onClose(Status status) {
                once.accept(() -> onFailure.accept(status));
            }
        });
    }

    private void cancelCalls() {
        calls.forEach(RemoteCall::cancel);
        calls.clear();
    }

    /** Replaces the timer that was set before. */
    private void setTimer(long nanos) {
        cancelTimer();
        long bytesBefore = meter.getAsLong();
        timer = network.schedule(nanos, () -> timerEnded(meter.getAsLong() - bytesBefore));
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel(false);
        }
    }

    private void unreachable(String why) {
        listener.onUnreachable(this);
        lose(why);
    }

    private void lose(String why) {
        if (health != Health.LOST) {
            stop(why);
            report(Health.LOST, why);
        }
    }

    private void report(Health found, String text) {
        health = found;
        problem = text;
        link.doubt(text);
        listener.onResult(this);
    }

    /** Ends the probing and retires the link. The listener hears nothing more. Idempotent. */
    void stop(String why) {
        state = state.after(Event.ENDED);
        health = Health.LOST;
        cancelTimer();
        cancelCalls();
        link.retire(why);
    }
}
