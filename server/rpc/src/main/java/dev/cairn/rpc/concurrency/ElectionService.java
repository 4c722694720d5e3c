package dev.cairn.rpc.concurrency;

import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.v3electionpb.CampaignRequest;
import dev.cairn.proto.v3electionpb.CampaignResponse;
import dev.cairn.proto.v3electionpb.ElectionGrpc;
import dev.cairn.proto.v3electionpb.LeaderKey;
import dev.cairn.proto.v3electionpb.LeaderRequest;
import dev.cairn.proto.v3electionpb.LeaderResponse;
import dev.cairn.proto.v3electionpb.ProclaimRequest;
import dev.cairn.proto.v3electionpb.ProclaimResponse;
import dev.cairn.proto.v3electionpb.ResignRequest;
import dev.cairn.proto.v3electionpb.ResignResponse;
import dev.cairn.rpc.Caller;
import dev.cairn.rpc.ServiceDefinitions;
import dev.cairn.serving.MessageReserver;
import dev.cairn.serving.WireMessage;
import io.grpc.Context;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** {@code v3electionpb.Election}. Thread-safe. No call blocks a thread, however long it waits. */
public final class ElectionService extends ElectionGrpc.ElectionImplBase {
    private final Supplier<MemberCalls> calls;

    /** @param calls creates inner calls for the current caller */
    public ElectionService(Supplier<MemberCalls> calls) {
        this.calls = calls;
    }

    @Override
    public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> call) {
        ClientCalls.start(
                call, new CampaignCall(calls.get(), request, ClientCalls.answering(call, Function.identity())));
    }

    @Override
    public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> call) {
        if (!request.hasLeader()) {
            ClientCalls.refuse(call, EtcdError.ELECTION_LEADER_MISSING.status());
            return;
        }
        LeaderKey leader = request.getLeader();
        InnerCallListener<TxnResponse> reply = ClientCalls.answering(
                call,
                txn -> ProclaimResponse.newBuilder().setHeader(txn.getHeader()).build());
        transact(
                leader,
                lease -> Elections.proclaiming(leader.getKey(), leader.getRev(), request.getValue(), lease),
                onlyIf(TxnResponse::getSucceeded, EtcdError.ELECTION_NOT_LEADER, reply));
    }

    /** Creates the service definition. A leader's value may be long, so the responses that have it wait for memory. */
    public ServerServiceDefinition bind() {
        ServerServiceDefinition withLeader = ServiceDefinitions.replace(
                bindService(),
                WireMessage.method(ElectionGrpc.getLeaderMethod()),
                ServerCalls.asyncUnaryCall(this::serveLeader));
        return ServiceDefinitions.replace(
                withLeader,
                WireMessage.method(ElectionGrpc.getObserveMethod()),
                ServerCalls.asyncServerStreamingCall(this::serveObserve));
    }

    private static MessageReserver reserverOfCurrentCall() {
        MessageReserver reserver = Caller.current().newReserver();
        Context.current()
                .addListener(ended -> reserver.cancel(), Caller.current().eventLoop());
        return reserver;
    }

    private void serveLeader(LeaderRequest request, StreamObserver<WireMessage> call) {
        readLeader(calls.get(), request, reserverOfCurrentCall(), call);
    }

    private static void readLeader(
            MemberCalls inner, LeaderRequest request, MessageReserver reserver, StreamObserver<WireMessage> call) {
        Consumer<RangeResponse> answer = range -> {
            if (ClientCalls.isCancelled(call)) {
                return;
            }
            LeaderResponse leader = LeaderResponse.newBuilder()
                    .setHeader(range.getHeader())
                    .setKv(range.getKvs(0))
                    .build();
            WireMessage message = reserver.offer(leader, () -> readLeader(inner, request, reserver, call));
            if (message != null) {
                call.onNext(message);
                call.onCompleted();
            }
        };
        InnerCallListener<RangeResponse> reply =
                InnerCallListener.of(answer, status -> ClientCalls.refuse(call, ErrorTranslation.ofInner(status)));
        inner.call(
                KVGrpc.getRangeMethod(),
                ContenderKeys.first(request.getName()),
                onlyIf(range -> range.getKvsCount() > 0, EtcdError.ELECTION_NO_LEADER, reply));
    }

    private static <R> InnerCallListener<R> onlyIf(
            Predicate<R> condition, EtcdError otherwise, InnerCallListener<R> reply) {
        return InnerCallListener.of(
                response -> {
                    if (condition.test(response)) {
                        reply.complete(response);
                    } else {
                        reply.fail(otherwise.status());
                    }
                },
                reply::fail);
    }

    private void serveObserve(LeaderRequest request, StreamObserver<WireMessage> observer) {
        var call = (ServerCallStreamObserver<WireMessage>) observer;
        MessageReserver reserver = reserverOfCurrentCall();
        ObserveCall observation = new ObserveCall(calls.get(), request.getName(), new ObserveCall.Output() {
            @Override
            public boolean isReady() {
                return call.isReady();
            }

            @Override
            public boolean trySend(LeaderResponse response, Runnable repeat) {
                WireMessage message = call.isCancelled() ? null : reserver.offer(response, repeat);
                if (message != null) {
                    call.onNext(message);
                }
                return message != null;
            }

            @Override
            public void releaseMemory() {
                reserver.cancel();
            }

            @Override
            public void end(Status status) {
                if (!status.isOk()) {
                    ClientCalls.refuse(call, status);
                } else if (!call.isCancelled()) {
                    call.onCompleted();
                }
            }
        });
        call.setOnReadyHandler(observation::onReady);
        call.setOnCancelHandler(observation::cancel);
        observation.start();
    }

    /** If the leader's key no longer exists, the response is a success. */
    @Override
    public void resign(ResignRequest request, StreamObserver<ResignResponse> call) {
        if (!request.hasLeader()) {
            ClientCalls.refuse(call, EtcdError.ELECTION_LEADER_MISSING.status());
            return;
        }
        LeaderKey leader = request.getLeader();
        transact(
                leader,
                lease -> Elections.resigning(leader.getKey(), leader.getRev()),
                ClientCalls.answering(
                        call,
                        response -> ResignResponse.newBuilder()
                                .setHeader(response.getHeader())
                                .build()));
    }

    /** As in etcd, a leader without a lease gets a new one, even to resign. */
    private void transact(LeaderKey leader, LongFunction<TxnRequest> request, InnerCallListener<TxnResponse> reply) {
        MemberCalls inner = calls.get();
        new Session(inner, leader.getLease())
                .open(lease -> inner.call(KVGrpc.getTxnMethod(), request.apply(lease), reply), reply::fail);
    }
}
