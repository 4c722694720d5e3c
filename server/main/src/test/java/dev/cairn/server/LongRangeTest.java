package dev.cairn.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.CompactionResponse;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortTarget;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.mvccpb.KeyValue;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a response that is too long to be kept in memory is complete like any other, and holds no resources after its
 * client has received it or has disconnected.
 */
@Timeout(60)
class LongRangeTest {
    private static final int KEYS = 24;

    /**
     * Less than the age limit of a response, so that the test notices if compaction only continues after that
     * timeout.
     */
    private static final int COMPACTION_SECONDS = 40;

    private static final RangeRequest ALL = RangeRequest.newBuilder()
            .setKey(ByteString.copyFrom(new byte[1]))
            .setRangeEnd(ByteString.copyFrom(new byte[1]))
            .build();

    private final Random random = new Random(7);

    @TempDir
    Path directory;

    private RunningMember member;
    private KVGrpc.KVBlockingStub kv;

    @BeforeEach
    void start() throws Exception {
        member = new RunningMember(directory);
        kv = KVGrpc.newBlockingStub(member.anonymous()).withMaxInboundMessageSize(Integer.MAX_VALUE);
    }

    @AfterEach
    void stop() {
        member.close();
    }

    private RangeResponse fill() {
        RangeResponse.Builder expected = RangeResponse.newBuilder();
        for (int i = 0; i < KEYS; i++) {
            byte[] value = new byte[1_000_000];
            random.nextBytes(value);
            PutRequest put = PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key-" + (char) ('a' + i)))
                    .setValue(ByteString.copyFrom(value))
                    .build();
            long revision = kv.put(put).getHeader().getRevision();
            expected.addKvs(KeyValue.newBuilder()
                    .setKey(put.getKey())
                    .setValue(put.getValue())
                    .setCreateRevision(revision)
                    .setModRevision(revision)
                    .setVersion(1));
        }
        return expected.setCount(KEYS).build();
    }

    private ListenableFuture<CompactionResponse> compact(long revision) {
        return KVGrpc.newFutureStub(member.anonymous())
                .compact(CompactionRequest.newBuilder()
                        .setRevision(revision)
                        .setPhysical(true)
                        .build());
    }

    @Test
    void shouldWaitWhileOthersHoldTheMemoryForResponses() throws Exception {
        for (int i = 0; i < 20; i++) {
            var ignored = kv.put(PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(i + "k".repeat(3000)))
                    .build());
        }
        RangeRequest keys = ALL.toBuilder().setKeysOnly(true).build();
        RangeRequest sorted =
                keys.toBuilder().setSortOrder(RangeRequest.SortOrder.DESCEND).build();
        MemoryAccount responses = member.server().store().responseMemory();
        ResponseReservation others = ResponseReservation.of(ResponseLanes.ofOtherCallers(responses), null);
        assertThat(others.tryTake(responses.capacityAtRest() - 50_000)).isTrue();

        var stub = KVGrpc.newFutureStub(kv.getChannel());
        var range = stub.range(sorted);
        var txn = stub.txn(TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestRange(sorted))
                .build());
        var chunks = kv.rangeStream(keys);
        assertThat(kv.range(sorted.toBuilder().setLimit(1).build()).getKvsCount())
                .isOne();
        assertThat(range).isNotDone();
        others.close();

        assertThat(range.get().getKvsCount()).isEqualTo(20);
        assertThat(txn.get().getResponses(0).getResponseRange().getKvsCount()).isEqualTo(20);
        assertThat(chunks)
                .toIterable()
                .flatMap(chunk -> chunk.getRangeResponse().getKvsList())
                .hasSize(20);
        await().until(() -> responseBytes() == 0);
    }

    @Test
    void shouldStreamExactlyTheRangeOrRefuse() throws Exception {
        fill();
        for (SortTarget target : EnumSet.complementOf(EnumSet.of(SortTarget.UNRECOGNIZED))) {
            for (SortOrder order : EnumSet.complementOf(EnumSet.of(SortOrder.UNRECOGNIZED))) {
                RangeRequest request = ALL.toBuilder()
                        .setSortTarget(target)
                        .setSortOrder(order)
                        .setLimit(15)
                        .build();
                RangeResponse.Builder merged = RangeResponse.newBuilder();
                Throwable refusal = catchThrowable(() ->
                        kv.rangeStream(request).forEachRemaining(chunk -> merged.mergeFrom(chunk.getRangeResponse())));
                if (target == SortTarget.KEY && order != SortOrder.DESCEND) {
                    assertThat(refusal).isNull();
                    assertThat(merged.build()).isEqualTo(kv.range(request));
                } else {
                    assertThat(refusal)
                            .as("%s %s", target, order)
                            .hasMessageContaining(EtcdError.RANGE_STREAM_SORT.message());
                }
            }
        }
    }

    @Test
    void shouldBeCompleteAndNotBlockCompaction() throws Exception {
        RangeResponse expected = fill();
        RangeResponse answer = kv.range(ALL);
        assertThat(answer.toBuilder().clearHeader().build()).isEqualTo(expected);
        compact(answer.getHeader().getRevision()).get(COMPACTION_SECONDS, TimeUnit.SECONDS);
        await().until(() -> responseBytes() == 0);
    }

    @Test
    void shouldNotBlockCompactionWhileItsClientPauses() throws Exception {
        RangeResponse expected = fill();
        CompletableFuture<RangeResponse> answer = new CompletableFuture<>();
        ClientCall<RangeRequest, RangeResponse> call = startPaused(answer);

        compact(overwriteLastKey(expected)).get(COMPACTION_SECONDS, TimeUnit.SECONDS);

        assertThat(responseBytes()).as("the response is still in progress").isPositive();
        call.request(1);
        assertThat(answer.get().toBuilder().clearHeader().build()).isEqualTo(expected);
    }

    @Test
    void shouldNotBlockCompactionAfterItsClientHasLeft() throws Exception {
        RangeResponse stored = fill();
        ClientCall<RangeRequest, RangeResponse> call = startPaused(new CompletableFuture<>());
        ListenableFuture<CompactionResponse> compaction = compact(overwriteLastKey(stored));
        call.cancel("enough", null);
        compaction.get(COMPACTION_SECONDS, TimeUnit.SECONDS);
        await().until(() -> responseBytes() == 0);
        assertThat(kv.range(ALL).getKvsCount()).isEqualTo(KEYS);
    }

    /** A client that requests no message receives only one flow-control window of the response. */
    private ClientCall<RangeRequest, RangeResponse> startPaused(CompletableFuture<RangeResponse> answer) {
        ClientCall<RangeRequest, RangeResponse> call = member.anonymous()
                .newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT.withMaxInboundMessageSize(Integer.MAX_VALUE));
        call.start(
                new ClientCall.Listener<RangeResponse>() {
                    @Override
                    public void onMessage(RangeResponse message) {
                        answer.complete(message);
                    }
                },
                new Metadata());
        call.sendMessage(ALL);
        call.halfClose();
        await().until(() -> responseBytes() > 0);
        return call;
    }

    private long overwriteLastKey(RangeResponse stored) {
        PutRequest put =
                PutRequest.newBuilder().setKey(stored.getKvs(KEYS - 1).getKey()).build();
        return kv.put(put).getHeader().getRevision();
    }

    private long responseBytes() {
        return member.server().store().responseMemory().used();
    }
}
