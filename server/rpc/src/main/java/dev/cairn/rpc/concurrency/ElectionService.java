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
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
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

    @Override
    public void leader(LeaderRequest request, StreamObserver<LeaderResponse> call) {
        InnerCallListener<RangeResponse> reply = ClientCalls.answering(
                call,
                range -> LeaderResponse.newBuilder()
                        .setHeader(range.getHeader())
                        .setKv(range.getKvs(0))
                        .build());
        InnerCallListener<RangeResponse> checked =
                onlyIf(range -> range.getKvsCount() > 0, EtcdError.ELECTION_NO_LEADER, reply);
        calls.get().call(KVGrpc.getRangeMethod(), ContenderKeys.first(request.getName()), checked);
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

    @Override
    public void observe(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
        var call = (ServerCallStreamObserver<LeaderResponse>) observer;
        ObserveCall observation = new ObserveCall(calls.get(), request.getName(), new ObserveCall.Output() {
            @Override
            public boolean isReady() {
                return call.isReady();
            }

            @Override
            public void send(LeaderResponse response) {
                if (!call.isCancelled()) {
                    call.onNext(response);
                }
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
