package dev.cairn.rpc.concurrency;

import com.google.protobuf.ByteString;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.TxnOps;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.v3lockpb.LockRequest;
import dev.cairn.proto.v3lockpb.LockResponse;

/**
 * {@code Lock}. A free lock is taken with one transaction, which also returns the current holder. Confined to the event
 * loop of the call.
 */
final class LockCall extends Contender<LockResponse> {
    /** The index of the holder's range response in both branches of the transaction. */
    private static final int HOLDER = 1;

    LockCall(MemberCalls calls, LockRequest request, InnerCallListener<LockResponse> reply) {
        super(calls, request.getName(), request.getLease(), reply);
    }

    @Override
    TxnRequest entering() {
        RangeRequest holder = ContenderKeys.first(name);
        return TxnRequest.newBuilder()
                .addCompare(TxnOps.created(key, 0))
                .addSuccess(TxnOps.put(key, ByteString.EMPTY, lease))
                .addSuccess(TxnOps.range(holder))
                .addFailure(TxnOps.range(key))
                .addFailure(TxnOps.range(holder))
                .build();
    }

    @Override
    void entered(TxnResponse response) {
        RangeResponse holder = response.getResponses(HOLDER).getResponseRange();
        if (holder.getKvsCount() == 0 || holder.getKvs(0).getCreateRevision() == revision) {
            answer(locked(response.getHeader()));
        } else {
            await();
        }
    }

    @Override
    void leave(Runnable then) {
        // After a failure, the key is deleted when its lease expires.
        calls.call(
                KVGrpc.getDeleteRangeMethod(),
                ContenderKeys.deletion(key),
                InnerCallListener.of(response -> then.run(), status -> then.run()));
    }

    @Override
    LockResponse won(RangeResponse ownKey) {
        return locked(ownKey.getHeader());
    }

    @Override
    EtcdError lost() {
        return EtcdError.SESSION_EXPIRED;
    }

    private LockResponse locked(ResponseHeader header) {
        return LockResponse.newBuilder().setHeader(header).setKey(key).build();
    }
}
