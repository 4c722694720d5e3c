package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.Namespace;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The lease service: calls are forwarded to the members. Renewals of the same lease by several clients without a token
 * are combined. A stream of renewals with a token is forwarded as one stream, because a member lets only an open stream
 * outlive its token. Thread-safe.
 */
final class LeaseProxy {
    private final LeaseGrpc.LeaseStub members;
    private final Renewals renewals;
    private final LeaderMonitor leader;
    private final @Nullable Namespace namespace;

    /** @param namespace prefix of all client keys; null for none */
    LeaseProxy(Channel channel, Renewals renewals, LeaderMonitor leader, @Nullable Namespace namespace) {
        this.members = LeaseGrpc.newStub(channel);
        this.renewals = renewals;
        this.leader = leader;
        this.namespace = namespace;
    }

    /** @param forRenewals carries the streams of renewals that have a token */
    ServerServiceDefinition bind(Channel forRenewals, ResponseMeter meter) {
        var keepAlive = LeaseGrpc.getLeaseKeepAliveMethod();
        var forwarded = PassThroughService.handler(keepAlive, forRenewals);
        ServerCallHandler<LeaseKeepAliveRequest, LeaseKeepAliveResponse> combined =
                ServerCalls.asyncBidiStreamingCall(this::leaseKeepAlive);
        ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(LeaseGrpc.SERVICE_NAME)
                .addMethod(LeaseGrpc.getLeaseGrantMethod(), ServerCalls.asyncUnaryCall(this::leaseGrant))
                .addMethod(LeaseGrpc.getLeaseRevokeMethod(), ServerCalls.asyncUnaryCall(members::leaseRevoke))
                .addMethod(
                        meter.reading(LeaseGrpc.getLeaseLeasesMethod(), members.getChannel(), UnaryOperator.identity()))
                .addMethod(meter.reading(
                        LeaseGrpc.getLeaseTimeToLiveMethod(), members.getChannel(), this::withoutNamespace));
        return service.addMethod(
                        keepAlive,
                        (call, headers) -> (ProxiedCaller.current().token().isEmpty() ? combined : forwarded)
                                .startCall(call, headers))
                .build();
    }

    /**
     * Waits until a member is available, where the other calls fail, as in etcd: granting a lease is usually a client's
     * first call.
     */
    private void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> reply) {
        members.withWaitForReady().leaseGrant(request, reply);
    }

    private ByteString withoutNamespace(ByteString timeToLive) {
        if (namespace == null) {
            return timeToLive;
        }
        LeaseTimeToLiveResponse response = RawResponses.parse(timeToLive, LeaseTimeToLiveResponse.parser());
        return response.toBuilder()
                .clearKeys()
                .addAllKeys(namespace.outside(response.getKeysList()))
                .build()
                .toByteString();
    }

    private StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(StreamObserver<LeaseKeepAliveResponse> responses) {
        ProxiedCaller caller = ProxiedCaller.current();
        ClientRenewals stream =
                new ClientRenewals(renewals, (ServerCallStreamObserver<LeaseKeepAliveResponse>) responses, caller);
        stream.begin();
        if (caller.requiresLeader()) {
            Runnable lost = () -> caller.execute(() -> stream.fail(EtcdError.NO_LEADER.status()));
            Context.current().addListener(ended -> leader.forget(lost), Runnable::run);
            leader.whenLost(lost);
        }
        return stream;
    }

    /**
     * One client's stream of renewals. Confined to the event loop of the client's connection. Requests are accepted
     * while fewer than {@link #OPEN_MAX} responses are pending. Responses are sent as they arrive, but a failure waits
     * for those of all earlier requests, so that the client can tell which renewal has failed.
     */
    private static final class ClientRenewals implements StreamObserver<LeaseKeepAliveRequest> {
        private static final int OPEN_MAX = 1024;

        private final Renewals renewals;
        private final ServerCallStreamObserver<LeaseKeepAliveResponse> call;
        private final ProxiedCaller caller;
        private final Deque<LeaseKeepAliveResponse> responded = new ArrayDeque<>();
        private final Set<Request> unanswered = new LinkedHashSet<>();
        private boolean requested;
        private boolean closed;
        private boolean lastRequest;

        ClientRenewals(Renewals renewals, ServerCallStreamObserver<LeaseKeepAliveResponse> call, ProxiedCaller caller) {
            this.renewals = renewals;
            this.call = call;
            this.caller = caller;
        }

        void begin() {
            call.disableAutoRequest();
            call.setOnReadyHandler(this::send);
            call.setOnCancelHandler(this::close);
            takeNext();
        }

        private int open() {
            return unanswered.size() + responded.size();
        }

        private void takeNext() {
            if (!requested && !closed && open() < OPEN_MAX) {
                requested = true;
                call.request(1);
            }
        }

        @Override
        public void onNext(LeaseKeepAliveRequest request) {
            requested = false;
            Request pending = new Request();
            unanswered.add(pending);
            pending.withdraw = renewals.renew(caller, request.getID(), pending);
            takeNext();
        }

        private void send() {
            while (!closed && !responded.isEmpty() && call.isReady()) {
                call.onNext(responded.remove());
            }
            Status failure = unanswered.isEmpty() ? null : unanswered.iterator().next().failure;
            if (failure != null && responded.isEmpty()) {
                fail(failure);
            } else if (lastRequest && open() == 0 && !closed) {
                close();
                call.onCompleted();
            }
            takeNext();
        }

        void fail(Status status) {
            if (!closed) {
                close();
                call.onError(status.asRuntimeException());
            }
        }

        private void close() {
            closed = true;
            unanswered.forEach(pending -> pending.withdraw.run());
            unanswered.clear();
        }

        @Override
        public void onError(Throwable error) {
            close();
        }

        @Override
        public void onCompleted() {
            lastRequest = true;
            requested = true;
            send();
        }

        private final class Request implements Renewals.Waiting {
            private Runnable withdraw = () -> {};
            private @Nullable Status failure;

            @Override
            public void renewed(LeaseKeepAliveResponse response) {
                caller.execute(() -> {
                    if (unanswered.remove(this)) {
                        responded.add(response);
                        send();
                    }
                });
            }

            @Override
            public void failed(Status status) {
                caller.execute(() -> {
                    failure = status;
                    send();
                });
            }
        }
    }
}
