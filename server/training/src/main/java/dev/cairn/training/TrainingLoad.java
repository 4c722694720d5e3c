package dev.cairn.training;

import com.google.protobuf.ByteString;
import dev.cairn.proto.TxnOps;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * The requests of a Kubernetes API server, for {@link TrainingCluster}: guarded updates of small and large objects,
 * keys under a lease, a watch with previous values, gets, lists and a compaction. Stateless.
 */
final class TrainingLoad {
    private static final int KEYS = 50;
    private static final int PAGES = 100;
    private static final int SMALL_BYTES = 500;
    private static final int LARGE_BYTES = 12_000;
    private static final int SECONDS_MAX = 60;

    private TrainingLoad() {}

    /** Sends one update after the other, to keys under a prefix that no one else writes to. */
    static void send(Channel channel, String prefix, int updates) throws StatusException, InterruptedException {
        ByteString first = ByteString.copyFromUtf8(prefix + "/");
        ByteString end = ByteString.copyFromUtf8(prefix + "0");
        KVGrpc.KVBlockingV2Stub kv = KVGrpc.newBlockingV2Stub(channel).withDeadlineAfter(SECONDS_MAX, TimeUnit.SECONDS);
        long lease = LeaseGrpc.newBlockingV2Stub(channel)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(SECONDS_MAX).build())
                .getID();
        BlockingClientCall<WatchRequest, WatchResponse> watch = WatchGrpc.newBlockingV2Stub(channel)
                .withDeadlineAfter(SECONDS_MAX, TimeUnit.SECONDS)
                .watch();
        watch.write(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(first)
                        .setRangeEnd(end)
                        .setPrevKv(true))
                .build());
        watch.read();

        SplittableRandom random = new SplittableRandom(0);
        for (int i = 0; i < updates; i++) {
            ByteString key = ByteString.copyFromUtf8(prefix + "/" + i % KEYS);
            RangeRequest get = RangeRequest.newBuilder().setKey(key).build();
            long revision = i < KEYS ? 0 : kv.range(get).getKvs(0).getModRevision();
            PutRequest.Builder put = PutRequest.newBuilder()
                    .setKey(key)
                    .setValue(object(random, i % 5 == 0 ? LARGE_BYTES : SMALL_BYTES))
                    .setLease(i % 5 == 1 ? lease : 0);
            kv.txn(TxnRequest.newBuilder()
                    .addCompare(TxnOps.modified(key, revision))
                    .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                    .addFailure(RequestOp.newBuilder().setRequestRange(get))
                    .build());
            watch.read();
        }
        RangeRequest.Builder page =
                RangeRequest.newBuilder().setKey(first).setRangeEnd(end).setLimit(KEYS - 1);
        long listed = 0;
        for (int i = 0; i < PAGES; i++) {
            listed = kv.range(page.setRevision(listed).build()).getHeader().getRevision();
        }
        kv.compact(CompactionRequest.newBuilder().setRevision(listed).build());
    }

    /** Returns a value that compresses. */
    private static ByteString object(SplittableRandom random, int bytes) {
        String field = "{\"uid\":" + random.nextLong() + "},";
        return ByteString.copyFromUtf8(field.repeat(bytes / field.length()));
    }
}
