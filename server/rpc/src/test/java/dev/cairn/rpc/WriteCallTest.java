package dev.cairn.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.loops.FairReads;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortTarget;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.serving.WireMessage;
import dev.cairn.threads.ThreadOwner;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: a long range in a transaction that writes delays no later write, and shows the keys as the transaction saw
 * them. Method: the test's thread is the apply loop, and it holds the readers back while it applies more.
 */
@Timeout(60)
class WriteCallTest {
    private static final int KEYS = 100;

    private static final RangeRequest BY_VALUE = RangeRequest.newBuilder()
            .setKey(bytes("key"))
            .setRangeEnd(bytes("kez"))
            .setSortTarget(SortTarget.VALUE)
            .setSortOrder(SortOrder.DESCEND)
            .build();

    private final MvccStore store =
            MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()).withCompaction(50, 0));
    private final FairReads readers = new FairReads(new ThreadOwner(), System::nanoTime);
    private final CompletableFuture<Boolean> readersMayGo = new CompletableFuture<>();
    private long index;

    @BeforeEach
    void fillAndHoldTheReaders() throws KvException {
        for (int key = 0; key < KEYS; key++) {
            put("key" + key, "old");
        }
        readers.serial().execute(readersMayGo::join);
    }

    @AfterEach
    void close() {
        readersMayGo.complete(true);
        readers.shutdown();
        store.close();
    }

    @Test
    void shouldApplyLaterWritesBeforeTheSortAndHideThemFromIt() throws Exception {
        var call = apply(sortBetweenTwoPuts());
        put("key3", "written later");
        store.flusher().flush();
        assertThat(call.status).isNull();

        awaitReaders();

        assertSortedBetweenThePuts(call);
    }

    @Test
    void shouldNeitherSortOnTheApplyLoopNorLoseTheRangeForACompaction() throws Exception {
        var call = apply(sortBetweenTwoPuts());
        store.deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("key1")).build());
        store.applied(++index, 1);
        put("other", "");

        compact(store.currentRevision());
        put("key1", "a key with a new id");
        assertThat(call.status).isNull();
        awaitReaders();

        assertSortedBetweenThePuts(call);
    }

    @Test
    void shouldSayThatATransactionWasAppliedWhenTheReadersAcceptNothing() {
        readers.shutdown();

        assertThat(apply(sortBetweenTwoPuts()).status)
                .extracting(Status::getDescription)
                .isEqualTo(EtcdError.RANGES_DROPPED.message());
    }

    @Test
    void shouldReleaseWaitingRangesWhenTheClientLeaves() throws Exception {
        try (Context.CancellableContext context = Context.current().withCancellation()) {
            var call = context.call(() -> apply(sortBetweenTwoPuts()));
            assertThat(store.responseMemory().used()).isPositive();

            call.cancelled = true;
            context.cancel(null);

            assertThat(store.responseMemory().used()).isZero();
            awaitReaders();
            assertThat(call.responses).isEmpty();
        }
    }

    @Test
    void shouldAnswerAShortRangeAtOnce() {
        RangeRequest few = RangeRequest.newBuilder()
                .setKey(bytes("key1"))
                .setRangeEnd(bytes("key2"))
                .build();

        var call = apply(txn(
                putOp("key1", "new"),
                RequestOp.newBuilder().setRequestRange(few).build()));

        assertThat(call.responses.get(0).getResponses(1).getResponseRange().getCount())
                .isEqualTo(11);
    }

    private static TxnRequest sortBetweenTwoPuts() {
        return txn(
                putOp("key1", "written before"),
                RequestOp.newBuilder().setRequestRange(BY_VALUE).build(),
                putOp("key2", "written after"));
    }

    private void assertSortedBetweenThePuts(RecordedCall<TxnRequest, TxnResponse> call) {
        assertThat(call.status).extracting(Status::getCode).isEqualTo(Status.Code.OK);
        List<String> values = call.responses.get(0).getResponses(1).getResponseRange().getKvsList().stream()
                .map(keyValue -> keyValue.getValue().toStringUtf8())
                .toList();
        assertThat(values).hasSize(KEYS).startsWith("written before");
        assertThat(values.subList(1, KEYS)).containsOnly("old");
        assertThat(store.responseMemory().used()).isZero();
    }

    /** Applies the transaction as the write of a call. */
    private RecordedCall<TxnRequest, TxnResponse> apply(TxnRequest request) {
        var service = ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
                .addMethod(WireMessage.method(KVGrpc.getTxnMethod()), ServerCalls.asyncUnaryCall(this::serve))
                .build();
        var call = new RecordedCall<>(KVGrpc.getTxnMethod());
        var listener = CalledService.start(() -> service, call, new Metadata());
        listener.onMessage(request);
        listener.onHalfClose();
        return call;
    }

    private void serve(TxnRequest request, StreamObserver<WireMessage> call) {
        WriteCall write = new WriteCall(call, new ResponseHeaders(1, 1, () -> 1, () -> 1, () -> 1), readers);
        try {
            var result = store.txn(request, 100);
            store.applied(++index, 1);
            write.complete(result);
        } catch (KvException e) {
            call.onError(e);
        }
    }

    /** Lets the readers go, and waits until they have done what was queued. */
    private void awaitReaders() throws InterruptedException {
        CountDownLatch done = new CountDownLatch(1);
        readers.serial().execute(done::countDown);
        readersMayGo.complete(true);
        done.await();
    }

    private void put(String key, String value) throws KvException {
        store.put(putOp(key, value).getRequestPut());
        store.applied(++index, 1);
    }

    private void compact(long revision) throws KvException {
        store.scheduleCompaction(revision, null);
        store.applied(++index, 1);
        store.flusher().flush();
        store.flusher().finishCompactions();
    }

    private static TxnRequest txn(RequestOp... operations) {
        return TxnRequest.newBuilder().addAllSuccess(List.of(operations)).build();
    }

    private static RequestOp putOp(String key, String value) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)))
                .build();
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
