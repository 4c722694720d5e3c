package dev.cairn.rpc.concurrency;

import com.google.protobuf.ByteString;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.TxnOps;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.v3electionpb.CampaignRequest;
import dev.cairn.proto.v3electionpb.CampaignResponse;
import dev.cairn.proto.v3electionpb.LeaderKey;
import io.grpc.Status;

/**
 * {@code Campaign}. A candidate that already has a key keeps it, and its new value is written immediately. Confined to
 * the event loop of the call.
 */
final class CampaignCall extends Contender<CampaignResponse> {
    private final ByteString value;

    /** The header of the transaction that put the key. The response contains it, however long the wait was. */
    private ResponseHeader header = ResponseHeader.getDefaultInstance();

    CampaignCall(MemberCalls calls, CampaignRequest request, InnerCallListener<CampaignResponse> reply) {
        super(calls, request.getName(), request.getLease(), reply);
        this.value = request.getValue();
    }

    @Override
    TxnRequest entering() {
        return TxnRequest.newBuilder()
                .addCompare(TxnOps.created(key, 0))
                .addSuccess(TxnOps.put(key, value, lease))
                .addFailure(TxnOps.range(key))
                .build();
    }

    @Override
    void entered(TxnResponse response) {
        header = response.getHeader();
        if (response.getSucceeded()
                || response.getResponses(0)
                        .getResponseRange()
                        .getKvs(0)
                        .getValue()
                        .equals(value)) {
            await();
            return;
        }
        TxnRequest proclamation = Elections.proclaiming(key, revision, value, lease);
        calls.call(KVGrpc.getTxnMethod(), proclamation, ifActive(this::proclaimed, this::resign));
    }

    private void proclaimed(TxnResponse response) {
        if (response.getSucceeded()) {
            await();
        } else {
            resign(EtcdError.ELECTION_NOT_LEADER.status());
        }
    }

    private void resign(Status reason) {
        leave(() -> fail(reason));
    }

    @Override
    void leave(Runnable then) {
        // After a failure, the key is deleted when its lease expires.
        calls.call(
                KVGrpc.getTxnMethod(),
                Elections.resigning(key, revision),
                InnerCallListener.of(response -> then.run(), status -> then.run()));
    }

    @Override
    CampaignResponse won(RangeResponse ownKey) {
        LeaderKey leader = LeaderKey.newBuilder()
                .setName(name)
                .setKey(key)
                .setRev(revision)
                .setLease(lease)
                .build();
        return CampaignResponse.newBuilder().setHeader(header).setLeader(leader).build();
    }

    @Override
    EtcdError lost() {
        return EtcdError.ELECTION_NOT_LEADER;
    }
}
