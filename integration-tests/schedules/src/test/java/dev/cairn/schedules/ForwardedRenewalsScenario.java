package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.auth.AuthStore;
import dev.cairn.auth.RequestAuthorizer;
import dev.cairn.auth.UserTokens;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.TokenProviders;
import dev.cairn.member.lease.HeldRenewals;
import dev.cairn.member.lease.KeepAliveStreams;
import dev.cairn.member.lease.LeaderLessor;
import dev.cairn.member.lease.LeaseRenewals;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.FakeStatus;
import dev.cairn.member.request.NoLeaseKeys;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cairn.rpc.Caller;
import dev.cairn.rpc.LeaseService;
import dev.cairn.transport.calls.CallAttributes;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;

/**
 * A follower forwards the renewals of one stream while it still reads further ones, and the leader's responses arrive
 * on two other threads. The client gets one response for each request, in order, and then the end of the stream.
 */
final class ForwardedRenewalsScenario {
    private static final List<Long> LEASES = List.of(1L, 2L, 3L, 4L, 5L);

    private final Schedule schedule;
    private final MvccStore store =
            MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()).withoutCompression());
    private final ExecutorService loop;
    private final List<ExecutorService> peers;

    /** The leases of the responses, and finally the status. */
    private final List<Object> received = new CopyOnWriteArrayList<>();

    ForwardedRenewalsScenario(Schedule schedule) {
        this.schedule = schedule;
        this.loop = schedule.newLoop("loop");
        this.peers = List.of(schedule.newLoop("peer-0"), schedule.newLoop("peer-1"));
    }

    void run() {
        loop.execute(() -> {
            ServerCall.Listener<LeaseKeepAliveRequest> stream =
                    new Caller.Interceptor().interceptCall(new Call(), new Metadata(), keepAliveOf(follower()));
            for (long lease : LEASES) {
                stream.onMessage(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
            }
            stream.onHalfClose();
        });
        schedule.awaitIdle();
        assertThat(received).as("responses and status").containsExactly(1L, 2L, 3L, 4L, 5L, Status.OK);
        loop.shutdown();
        peers.forEach(ExecutorService::shutdown);
    }

    @SuppressWarnings("unchecked") // The name of the method determines its types.
    private static ServerCallHandler<LeaseKeepAliveRequest, LeaseKeepAliveResponse> keepAliveOf(LeaseService service) {
        return (ServerCallHandler<LeaseKeepAliveRequest, LeaseKeepAliveResponse>) service.bind()
                .getMethod(LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName())
                .getServerCallHandler();
    }

    private LeaseService follower() {
        Lessor lessor = new Lessor(store, new LessorOptions(1, 0), ExpirySink.NONE, 0);
        ReadGate reads = read -> read.complete(1L);
        Proposer proposer = (request, completion) -> completion.fail(EtcdError.TIMEOUT);
        Access access = new Access(
                new AuthStore(store, UserTokens.STATELESS),
                TokenProviders.none(),
                new RequestAuthorizer(new NoLeaseKeys()),
                new FakeStatus(),
                reads,
                (executor, then) -> then.complete(true),
                false);
        var renewals =
                new LeaseRenewals(lessor, reads, reads, lease -> false, proposer, () -> 0, Duration.ofSeconds(7));
        var held = new HeldRenewals(lessor, () -> 0, 0);
        return new LeaseService(
                lessor,
                new KeepAliveStreams(renewals::renew, new Leader(), held, lessor.limits(), () -> 0),
                new Leader(),
                proposer,
                reads,
                (request, refuse) -> true,
                new ResponseHeaders(1, 1, () -> 1, () -> 1, () -> 1),
                access,
                () -> 1,
                loop,
                store.responseMemory());
    }

    private final class Leader implements LeaderLessor {
        @Override
        public void renew(long lease, Completion<Long> completion) {
            peers.get((int) (lease % peers.size())).execute(() -> completion.complete(1L));
        }

        @Override
        public void reportHeld() {}

        @Override
        public void timeToLive(
                LeaseTimeToLiveRequest request, Completion<LeaseTimeToLiveResponse> completion, Runnable local) {
            completion.fail(EtcdError.TIMEOUT);
        }
    }

    private final class Call extends ServerCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(LeaseKeepAliveResponse response) {
            received.add(response.getID());
        }

        @Override
        public void close(Status status, Metadata trailers) {
            received.add(status);
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public Attributes getAttributes() {
            return Attributes.newBuilder().set(CallAttributes.EVENT_LOOP, loop).build();
        }

        @Override
        public MethodDescriptor<LeaseKeepAliveRequest, LeaseKeepAliveResponse> getMethodDescriptor() {
            return LeaseGrpc.getLeaseKeepAliveMethod();
        }
    }
}
