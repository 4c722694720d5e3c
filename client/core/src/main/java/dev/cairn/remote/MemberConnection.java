package dev.cairn.remote;

import dev.cairn.clientcore.port.CallStream;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.clientcore.port.Headers;
import dev.cairn.clientcore.port.UndecodedResponse;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One connection to one member, and the application's calls on it. It is never connected again: a new connection may
 * reach another cluster, and is a new link. Thread-safe.
 */
final class MemberConnection implements Endpoint {
    /** This limit allows for the pause between two probes, and for a move to another member. */
    private static final Duration SILENCE_MAX = Duration.ofSeconds(3);

    static final String OTHER_CLUSTER = "the connection now leads to another cluster";

    static final long RESPONSE_BYTES_MAX = Runtime.getRuntime().maxMemory() / 4;

    /**
     * Many watches may catch up at once, so each watch gets a lower limit on its responses until it asks for fragments.
     */
    private static final CallOptions WHOLE_EVENTS =
            CallOptions.DEFAULT.withMaxInboundMessageSize((int) Math.min(64 << 20, RESPONSE_BYTES_MAX / 4));

    final MemberUrl url;
    final ManagedChannel channel;
    private final Network network;
    private final WatchStreams watches;
    private final RenewalStreams renewals;
    private final ClusterState cluster;
    private final KeyPrefix prefix;
    private final Set<RemoteCall<?, ?>> calls = Collections.synchronizedSet(new LinkedHashSet<>());
    private final AtomicReference<@Nullable Runnable> awaitsQuorum = new AtomicReference<>();

    /** Whether the latest probe has confirmed the quorum while nobody asked. */
    private final AtomicBoolean unclaimed = new AtomicBoolean();

    /** Whether a serializable read has just found the member at an older revision than the client has seen. */
    private final AtomicBoolean lagging = new AtomicBoolean();

    private volatile @Nullable String retired;
    private volatile String doubt = "";
    private volatile long clusterId;

    MemberConnection(MemberUrl url, ManagedChannel channel, Network network, ClusterState cluster, KeyPrefix prefix) {
        this.url = url;
        this.channel = channel;
        this.cluster = cluster;
        this.prefix = prefix;
        this.network = network;
        this.watches = new WatchStreams(this, network);
        this.renewals = new RenewalStreams(this, network);
    }

    /** @param id the cluster ID in the member's greeting; 0 if it has shown none */
    void expectCluster(long id) {
        clusterId = id;
    }

    /** An HTTP/2 proxy keeps the client's connection while the cluster behind it is replaced. */
    boolean isForeign(ResponseHeader header) {
        return clusterId != 0 && header.getClusterId() != 0 && header.getClusterId() != clusterId;
    }

    @Override
    @SuppressWarnings("unchecked") // The class of the request determines Q and R.
    public <Q, R> CallStream<Q> start(
            MethodDescriptor<Q, R> method,
            Metadata headers,
            Q request,
            boolean repeatable,
            CallStream.Listener<R> listener) {
        String token = Headers.tokenOf(headers);
        cluster.useToken(token);
        if (request instanceof RangeRequest range && range.getSerializable() && lagging.getAndSet(false)) {
            Q linearizable = (Q) range.toBuilder().setSerializable(false).build();
            return start(method, Headers.of(token, true), linearizable, repeatable, listener);
        }
        if (request instanceof WatchRequest creation) {
            return (CallStream<Q>)
                    watches.start(headers, prefix.add(creation), (CallStream.Listener<WatchResponse>) listener);
        }
        if (request instanceof LeaseKeepAliveRequest renewal) {
            return (CallStream<Q>)
                    renewals.start(headers, renewal, (CallStream.Listener<LeaseKeepAliveResponse>) listener);
        }
        return open(method, headers, prefix.add(request), repeatable, listener);
    }

    /** Opens a stream for several calls. It adds no key prefix. The actions are tasks of {@code etcd-io}. */
    <Q, R> RemoteCall<Q, R> openStream(
            MethodDescriptor<Q, R> method, Metadata headers, Q first, Consumer<R> onResponse, Consumer<Status> onEnd) {
        return open(method, headers, first, true, new CallStream.Listener<>() {
            @Override
            public void onReply(UndecodedResponse<R> reply) {
                network.execute(() -> onResponse.accept(reply.read(RESPONSE_BYTES_MAX)));
            }

            @Override
            public void onClose(Status status) {
                network.execute(() -> onEnd.accept(status));
            }
        });
    }

    private <Q, R> RemoteCall<Q, R> open(
            MethodDescriptor<Q, R> method,
            Metadata headers,
            Q request,
            boolean repeatable,
            CallStream.Listener<R> listener) {
        boolean wholeEvents = request instanceof WatchRequest watch
                && !watch.getCreateRequest().getFragment();
        RemoteCall<Q, R> call = newCall(method, wholeEvents ? WHOLE_EVENTS : CallOptions.DEFAULT, repeatable);
        call.start(headers, request, new Delivery<>(call, request, listener));
        String why = retired;
        if (why != null) {
            call.redirect(why);
        }
        return call;
    }

    /** Returns a call that {@link #retire} can end once it has started. */
    <Q, R> RemoteCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options, boolean repeatable) {
        return new RemoteCall<>(channel, calls, method, options, repeatable);
    }

    private final class Delivery<Q, R> implements RemoteCall.Observer<R> {
        private final RemoteCall<Q, R> call;
        private final CallStream.Listener<R> listener;
        private final boolean serializable;
        private final long revisionBefore = cluster.revision();

        /** The reason why the response is withheld, or null. */
        private @Nullable String objection;

        Delivery(RemoteCall<Q, R> call, Q request, CallStream.Listener<R> listener) {
            this.call = call;
            this.listener = listener;
            this.serializable = request instanceof RangeRequest range && range.getSerializable();
        }

        @Override
        public void onResponse(R response) {
            if (objection != null || isForeign(ClusterState.headerOf(response))) {
                objection = OTHER_CLUSTER;
                call.cancel();
                return;
            }
            if (response instanceof RangeResponse range && range.getHeader().getRevision() < revisionBefore) {
                if (serializable) {
                    // The next attempt is linearizable, so it waits for the member to catch up.
                    objection =
                            "the member has not reached revision " + revisionBefore + ", which this client has seen";
                    lagging.set(true);
                    return;
                }
                if (clusterId != 0) {
                    // The read is repeated after the reset, so that a watch can begin at its revision.
                    objection = "the cluster has gone back from revision " + revisionBefore + ", as after a restore";
                    cluster.reportRollback();
                    return;
                }
                cluster.goBackTo(range.getHeader().getRevision());
            }
            if (response instanceof PutResponse put
                    && clusterId != 0
                    && put.getHeader().getRevision() < revisionBefore) {
                cluster.reportRollback();
            }
            cluster.observe(response);
            listener.onReply(new RemoteCall.Decoded<>(prefix.remove(response)));
        }

        @Override
        public void onClose(Status status) {
            if (objection != null) {
                listener.onClose(Status.UNAVAILABLE.withDescription(objection));
            } else if (call.mayHaveRun(status)) {
                listener.onClose(status);
            } else {
                listener.onClose(Status.UNAVAILABLE.withDescription(CallStream.NOT_SERVING));
            }
        }
    }

    @Override
    public void checkQuorum(Runnable onConfirmed) {
        awaitsQuorum.set(onConfirmed);
        // A new listener need not wait for the next probe.
        if (unclaimed.getAndSet(false) && doubt.isEmpty()) {
            confirmQuorum();
        }
    }

    void confirmQuorum() {
        Runnable waiting = awaitsQuorum.getAndSet(null);
        unclaimed.set(waiting == null);
        if (waiting != null) {
            waiting.run();
        }
    }

    @Override
    public Duration silenceMax() {
        return SILENCE_MAX;
    }

    /** @param problem the problem that the latest probe has found; empty if there is none */
    void doubt(String problem) {
        doubt = problem;
    }

    @Override
    public String describe(String problem) {
        String known = doubt;
        return url + ": " + Advice.forCall(problem)
                + (known.isEmpty() || known.startsWith(problem) ? "" : " (" + known + ")");
    }

    /** Sends the reads and the watches elsewhere. The connection closes when the writes have ended too. */
    void retire(String why) {
        retired = why;
        channel.shutdown();
        List.copyOf(calls).forEach(call -> call.redirect(why));
    }
}
