package dev.cairn.rpc;

import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.Operation;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.lease.LeaseException;
import dev.cairn.lease.Lessor;
import dev.cairn.member.access.Access;
import dev.cairn.member.lease.KeepAliveStreams;
import dev.cairn.member.lease.LeaderLessor;
import dev.cairn.member.lease.TimeToLives;
import dev.cairn.member.request.AttachedKeys;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.member.request.Revocation;
import dev.cairn.member.request.WriteAdmission;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.LeaseLeasesRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeResponse;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cairn.serving.WireMessage;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * {@code etcdserverpb.Lease}. Grants and revocations go through the log; renewals only change a time in the leader's
 * memory. Thread-safe; no call blocks.
 */
public final class LeaseService {
    /** Sorting more leases than this would delay the other calls of the event loop. */
    private static final int LISTED_INLINE_MAX = 1000;

    /** The keys in the leader's response are held as received, as one array, and parsed. */
    private static final int FORWARDED_COPIES = 3;

    private final Lessor lessor;
    private final AttachedKeys attachedKeys;
    private final KeepAliveStreams renewals;
    private final LeaderLessor leader;
    private final Proposer proposer;
    private final ReadGate reads;
    private final WriteAdmission admission;
    private final ResponseHeaders headers;
    private final Access access;
    private final LongSupplier ids;
    private final Executor readers;
    private final ResponseLanes otherCallers;

    /**
     * @param renewals of the same lessor
     * @param leader handles requests if this member's own lessor is not the primary
     * @param ids generates candidates for the IDs of leases whose clients leave the choice to the server
     * @param readers runs long reads
     */
    public LeaseService(
            Lessor lessor,
            KeepAliveStreams renewals,
            LeaderLessor leader,
            Proposer proposer,
            ReadGate reads,
            WriteAdmission admission,
            ResponseHeaders headers,
            Access access,
            LongSupplier ids,
            Executor readers,
            MemoryAccount responses) {
        this.otherCallers = ResponseLanes.ofOtherCallers(responses);
        this.lessor = lessor;
        this.attachedKeys = AttachedKeys.of(lessor);
        this.renewals = renewals;
        this.leader = leader;
        this.proposer = proposer;
        this.reads = reads;
        this.admission = admission;
        this.headers = headers;
        this.access = access;
        this.ids = ids;
        this.readers = readers;
    }

    /** Creates the service definition. */
    public ServerServiceDefinition bind() {
        return ServerServiceDefinition.builder(ServiceDefinitions.describe(
                        LeaseGrpc.getServiceDescriptor(), Encodings.TIME_TO_LIVE, LeaseList.METHOD))
                .addMethod(LeaseGrpc.getLeaseGrantMethod(), ServerCalls.asyncUnaryCall(this::leaseGrant))
                .addMethod(LeaseGrpc.getLeaseRevokeMethod(), ServerCalls.asyncUnaryCall(this::leaseRevoke))
                .addMethod(
                        LeaseGrpc.getLeaseKeepAliveMethod(), ServerCalls.asyncBidiStreamingCall(this::leaseKeepAlive))
                .addMethod(Encodings.TIME_TO_LIVE, ServerCalls.asyncUnaryCall(this::leaseTimeToLive))
                .addMethod(LeaseList.METHOD, ServerCalls.asyncUnaryCall(this::leaseLeases))
                .build();
    }

    void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> call) {
        LeaseGrantRequest chosen = request.getID() != Lessor.NO_LEASE
                ? request
                : request.toBuilder().setID(lessor.freeId(ids)).build();
        InternalRaftRequest.Builder proposal = InternalRaftRequest.newBuilder().setLeaseGrant(chosen);
        if (!admission.admits(proposal, error -> Calls.refuse(call, error))) {
            return;
        }
        Function<StoreResponse, LeaseGrantResponse> answer = applied -> {
            LeaseGrantResponse response = (LeaseGrantResponse) applied.message();
            return response.toBuilder()
                    .setHeader(headers.complete(response.getHeader()))
                    .build();
        };
        proposer.propose(proposal, Calls.answering(call, answer));
    }

    void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> call) {
        Consumer<Revocation> audit = AuditInterceptor.REVOCATIONS.get();
        Function<StoreResponse, LeaseRevokeResponse> answer = applied -> {
            audit.accept(Revocation.of(request.getID(), applied));
            return LeaseRevokeResponse.newBuilder()
                    .setHeader(headers.complete(((LeaseRevokeResponse) applied.message()).getHeader()))
                    .build();
        };
        proposer.propose(InternalRaftRequest.newBuilder().setLeaseRevoke(request), Calls.answering(call, answer));
    }

    StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(StreamObserver<LeaseKeepAliveResponse> call) {
        var stream = (ServerCallStreamObserver<LeaseKeepAliveResponse>) call;
        return new KeepAliveCall(renewals, headers, access, stream);
    }

    void leaseTimeToLive(LeaseTimeToLiveRequest request, StreamObserver<WireMessage> call) {
        new TimeToLiveCall(request, call).start();
    }

    /** One {@code LeaseTimeToLive}. Its steps run one after the other, on any thread. */
    private final class TimeToLiveCall extends Calls.Forwarding<AuthInfo> {
        private final LeaseTimeToLiveRequest request;
        private final StreamObserver<WireMessage> call;
        private final Caller caller = Caller.current();
        private final ResponseAttempts attempts;
        private long usersRevision;

        TimeToLiveCall(LeaseTimeToLiveRequest request, StreamObserver<WireMessage> call) {
            super(call);
            this.request = request;
            this.call = call;
            this.attempts = new ResponseAttempts(call, caller, otherCallers);
        }

        void start() {
            reads.await(after(index -> {
                usersRevision = access.revision();
                access.check(Operation.LEASE_TIME_TO_LIVE, request, caller.credentials(), this);
            }));
        }

        @Override
        public void complete(AuthInfo who) {
            Runnable repeat = () -> complete(who);
            if (lessor.isPrimary()) {
                attempts.runOn(
                        TimeToLives.executorFor(lessor, request, readers), memory -> lookUp(who, memory), repeat);
            } else {
                attempts.run(memory -> forward(who, memory), repeat);
            }
        }

        private void lookUp(AuthInfo who, ResponseReservation memory) throws KvException {
            KvException.takeOrThrow(memory, TimeToLives.responseBytes(lessor, request, 1));
            FailPoint.BEFORE_LOOKUP_WHEN_LEASE_TIME_TO_LIVE.hit();
            try {
                LeaseTimeToLiveResponse.Builder response =
                        TimeToLives.lookUp(lessor, request, () -> Calls.endIfCancelled(call));
                if (response != null) {
                    answer(who, response, memory);
                } else {
                    attachedKeys.await(caller.eventLoop(), after(known -> complete(who)));
                }
            } catch (LeaseException e) {
                forward(who, memory);
            }
        }

        private void forward(AuthInfo who, ResponseReservation memory) throws KvException {
            KvException.takeOrThrow(memory, TimeToLives.responseBytes(lessor, request, FORWARDED_COPIES));
            memory.handOver();
            leader.timeToLive(
                    request,
                    Completion.of(
                            response -> answer(who, response.toBuilder(), memory),
                            error -> {
                                memory.closeAsOwner();
                                fail(error);
                            },
                            this::isAbandoned),
                    () -> {
                        memory.closeAsOwner();
                        complete(who);
                    });
        }

        private void answer(AuthInfo who, LeaseTimeToLiveResponse.Builder found, ResponseReservation memory) {
            LeaseTimeToLiveResponse response =
                    found.setHeader(headers.current()).build();
            WireMessage message = Encodings.timeToLive(response, memory);
            // The permissions by which the keys were checked have changed in the meantime. The age of the caller's
            // token does not matter here.
            if (request.getKeys() && access.isOn() && access.revision() != usersRevision) {
                message.close();
                fail(EtcdError.AUTH_OLD_REVISION);
            } else if (!access.mayListAttached(who, response.getKeysList())) {
                // A key was attached after the check.
                message.close();
                fail(EtcdError.PERMISSION_DENIED);
            } else {
                Calls.answer(call, message);
            }
        }
    }

    void leaseLeases(LeaseLeasesRequest request, StreamObserver<WireMessage> call) {
        Caller caller = Caller.current();
        ResponseAttempts attempts = new ResponseAttempts(call, caller, otherCallers);
        Completion<AuthInfo> permitted = Calls.continuing(call, who -> list(call, attempts));
        Runnable check = () -> access.check(Operation.LEASE_LEASES, request, caller.credentials(), permitted);
        if (lessor.isPrimary()) {
            // A leader that was paused may still have leases that its successor has revoked.
            reads.await(permitted.after(index -> check.run()));
        } else {
            check.run();
        }
    }

    private void list(StreamObserver<WireMessage> call, ResponseAttempts attempts) {
        attempts.runOn(
                lessor.size() <= LISTED_INLINE_MAX ? Runnable::run : readers,
                memory ->
                        Calls.answer(call, ResponseAttempts.reserved(LeaseList.of(headers.current(), lessor, memory))),
                () -> list(call, attempts));
    }
}
