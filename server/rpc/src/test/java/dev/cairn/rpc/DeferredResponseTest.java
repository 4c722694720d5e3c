package dev.cairn.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.range.PostponedRanges;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortTarget;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.serving.WireMessage;
import dev.cairn.testing.Seed;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: a response whose key-values stay in the store until it is written equals a response that is kept in memory.
 * Method: the same seeded requests are sent to two stores, with writes, flushes and compactions between a request and
 * the reading of its response.
 */
@Timeout(120)
class DeferredResponseTest {
    private static final long KEPT = 100;

    /** How much of a value the store keeps in memory while it sorts by value. */
    private static final int SORTED_PREFIX_BYTES = 64;

    private final long seed = Seed.choose();
    private final Random random = new Random(seed);
    private final MvccStore whole = open();
    private final MvccStore store = open();
    private long index;

    private static MvccStore open() {
        return MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()).withCompaction(50, 0));
    }

    @AfterEach
    void close() {
        whole.close();
        store.close();
    }

    private void applied() {
        index++;
        whole.applied(index, 1);
        store.applied(index, 1);
    }

    private ByteString key() {
        return ByteString.copyFromUtf8("key-" + random.nextInt(60));
    }

    /** Many values have the same beginning, so that sorting has to compare what follows. */
    private ByteString value() {
        String start = random.nextInt(4) == 0 ? "" : "x".repeat(random.nextInt(3) * SORTED_PREFIX_BYTES);
        return ByteString.copyFromUtf8(start + random.nextInt(100));
    }

    private PutRequest put() {
        return PutRequest.newBuilder()
                .setKey(key())
                .setValue(value())
                .setPrevKv(random.nextBoolean())
                .build();
    }

    private DeleteRangeRequest delete() {
        return DeleteRangeRequest.newBuilder()
                .setKey(key())
                .setRangeEnd(random.nextBoolean() ? key() : ByteString.EMPTY)
                .setPrevKv(random.nextInt(4) > 0)
                .build();
    }

    private RangeRequest range() {
        RangeRequest.Builder range = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("key-"))
                .setRangeEnd(ByteString.copyFromUtf8("l"))
                .setKeysOnly(random.nextInt(4) == 0)
                .setSortTargetValue(random.nextInt(SortTarget.values().length - 1))
                .setSortOrderValue(random.nextInt(SortOrder.values().length - 1));
        if (random.nextInt(3) == 0) {
            range.setLimit(1 + random.nextInt(40));
        }
        if (random.nextInt(4) == 0) {
            range.setMinModRevision(1 + random.nextInt((int) store.currentRevision()));
        }
        return range.build();
    }

    private TxnRequest txn(int depth, boolean reads) {
        TxnRequest.Builder txn = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key())
                        .setTarget(Compare.CompareTarget.VERSION)
                        .setResult(Compare.CompareResult.GREATER));
        for (int i = random.nextInt(4); i >= 0; i--) {
            RequestOp.Builder op = RequestOp.newBuilder();
            int kind = random.nextInt(5);
            if (kind == 0 && depth < 3) {
                op.setRequestTxn(txn(depth + 1, reads));
            } else if (kind == 1 && !reads) {
                op.setRequestPut(put());
            } else if (kind == 2 && !reads) {
                op.setRequestDeleteRange(delete());
            } else {
                op.setRequestRange(range());
            }
            if (random.nextBoolean()) {
                txn.addSuccess(op);
            } else {
                txn.addFailure(op);
            }
        }
        return txn.build();
    }

    /** Work that may happen before a client reads its response. */
    private void writeAndCompact() throws KvException {
        for (int i = random.nextInt(20); i > 0; i--) {
            PutRequest put = put();
            whole.put(put);
            store.putWithoutResponse(put);
            applied();
        }
        if (random.nextInt(3) == 0) {
            store.flusher().flush();
        }
        if (random.nextInt(6) == 0 && store.currentRevision() > store.compactedRevision()) {
            whole.scheduleCompaction(store.currentRevision(), null);
            store.scheduleCompaction(store.currentRevision(), null);
            applied();
            store.flusher().doWork(Long.MAX_VALUE / 2 + random.nextInt());
        }
    }

    private StoreResponse readLater(PostponedRanges ranges) throws KvException {
        CompletableFuture<StoreResponse> response = new CompletableFuture<>();
        ranges.deliverTo(response::complete, response::completeExceptionally);
        writeAndCompact();
        ranges.read(MvccStore.UNSLICED);
        return response.join();
    }

    @Test
    void shouldEqualTheResponseKeptInMemory() throws Exception {
        int stored = 0;
        int postponed = 0;
        for (int round = 0; round < 600; round++) {
            writeAndCompact();
            StoreResponse response;
            MessageLite expected;
            switch (random.nextInt(4)) {
                case 0 -> {
                    DeleteRangeRequest delete = delete();
                    expected = whole.deleteRange(delete);
                    response = store.deleteRange(delete, KEPT);
                    applied();
                }
                case 1 -> {
                    TxnRequest txn = txn(0, true);
                    expected = whole.readTxn(txn);
                    response = store.readTxn(
                            txn, KEPT, ResponseReservation.urgent(store.responseMemory()), MvccStore.UNSLICED);
                }
                case 2 -> {
                    PutRequest put = put();
                    expected = whole.put(put);
                    response = store.put(put, KEPT);
                    applied();
                }
                default -> {
                    TxnRequest txn = txn(0, false);
                    expected = whole.txn(txn);
                    response = store.txn(txn, KEPT);
                    applied();
                    if (response.postponed() != null) {
                        postponed++;
                        response = readLater(response.postponed());
                    }
                }
            }
            try (WireMessage message = KvResponses.of(new ResponseHeaders(0, 0, () -> 0, () -> 0, () -> 0), response)) {
                if (!response.deferred().isEmpty()) {
                    stored++;
                    writeAndCompact();
                }
                assertThat(expected.getParserForType().parseFrom(message))
                        .as("seed %d round %d", seed, round)
                        .isEqualTo(expected);
            }
        }
        assertThat(store.responseMemory().used()).isZero();
        assertThat(stored).as("seed %d", seed).isGreaterThan(100);
        assertThat(postponed).as("seed %d", seed).isGreaterThan(15);
        assertThat(store.hashKv(0).hash()).isEqualTo(whole.hashKv(0).hash());
    }

    @Test
    void shouldWriteTheSameWhenTheResponseIsNotNeeded() throws KvException {
        for (int round = 0; round < 300; round++) {
            TxnRequest txn = txn(0, false);
            whole.txn(txn);
            store.txnWithoutResponse(txn);
            applied();
            DeleteRangeRequest delete = delete();
            assertThat(store.deleteRangeWithoutResponse(delete).getDeleted())
                    .isEqualTo(whole.deleteRange(delete).getDeleted());
            applied();
        }
        assertThat(store.hashKv(0)).as("seed %d", seed).isEqualTo(whole.hashKv(0));
    }
}
