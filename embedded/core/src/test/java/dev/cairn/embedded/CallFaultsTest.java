package dev.cairn.embedded;

import static dev.cairn.embedded.ClientAssertions.assertFails;
import static dev.cairn.embedded.ClientAssertions.passThrough;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Event;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Lock;
import dev.cairn.client.Query;
import dev.cairn.client.Watch;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Faults of single calls and of connections, as a client of the network sees them, and what a reset leaves. */
@Timeout(60)
class CallFaultsTest {
    private final EmbeddedEtcd etcd = EmbeddedEtcd.start();
    private final TestClient client = new TestClient(etcd.member(0));

    @AfterEach
    void close() {
        client.close();
        etcd.close();
    }

    @Test
    void shouldFailOneCallForEachPlan() {
        for (CallError error : CallError.values()) {
            etcd.failNext("Put", error);
        }
        assertThat(client.get("k")).isEmpty();
        for (CallError error : CallError.values()) {
            assertThatThrownBy(() -> client.put("k", "v"))
                    .hasMessageContaining(EtcdError.valueOf(error.name()).message());
        }
        etcd.loseNextResponse("Put");
        assertThatThrownBy(() -> client.put("k", "applied")).hasMessageContaining("request timed out");
        assertThat(client.get("k")).contains("applied");

        etcd.failNext("Put", CallError.TIMEOUT);
        etcd.heal();
        assertThat(client.put("k", "v")).isEqualTo(3);
        assertThatThrownBy(() -> etcd.delayNext("Watch", Duration.ZERO)).hasMessageContainingAll("Put", "Watch");
    }

    @Test
    void shouldDelayOneRequest() throws Exception {
        Duration delay = Duration.ofMillis(200);
        etcd.delayNext("Put", delay);
        long begun = System.nanoTime();
        client.put("k", "late");
        assertThat(Duration.ofNanos(System.nanoTime() - begun)).isGreaterThanOrEqualTo(delay);

        etcd.delayNext("Put", Duration.ofHours(1));
        // Calls in flight together have no order, so either can be the delayed one.
        CompletableFuture<Long> one = etcd.client().async().put("k", "one");
        CompletableFuture<Long> other = etcd.client().async().put("k", "other");
        CompletableFuture.anyOf(one, other).get();
        client.put("k", "overtaking");
        assertThat(List.of(one.isDone(), other.isDone())).containsExactlyInAnyOrder(true, false);
    }

    @Test
    void shouldDropWatchStreams() throws Exception {
        CompletableFuture<Void> created = new CompletableFuture<>();
        CompletableFuture<Throwable> ended = new CompletableFuture<>();
        WatchGrpc.newStub(client.channel())
                .watch(new StreamObserver<>() {
                    @Override
                    public void onNext(WatchResponse response) {
                        created.complete(null);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        ended.complete(failure);
                    }

                    @Override
                    public void onCompleted() {
                        ended.cancel(false);
                    }
                })
                .onNext(WatchRequest.newBuilder()
                        .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")))
                        .build());
        created.get();
        etcd.dropWatches();
        assertThat(Status.fromThrowable(ended.get()).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(client.put("k", "v")).isEqualTo(2);
    }

    @Test
    void shouldCutClientsOffAMemberThatStaysInItsCluster() {
        try (var two = EmbeddedEtcd.builder().members(2).start()) {
            EtcdMember cut = two.member(0);
            cut.cutClients();
            assertThatThrownBy(() -> TestClient.get(cut, "k")).hasMessageContaining("UNAVAILABLE");
            assertFails(
                    EtcdException.Reason.UNAVAILABLE,
                    () -> cut.client().withTimeout(Duration.ofMillis(50)).get("k"));
            two.client().put("k", "needs both members");
            two.heal();
            assertThat(TestClient.get(cut, "k")).isPresent();
            assertThat(cut.client().get("k")).isPresent();
        }
    }

    @Test
    void shouldLeaveNothingOfATestToTheNextOne() throws Exception {
        EtcdClient local = etcd.client();
        Lock held = local.lock("/test/lock");
        CompletableFuture<Long> waiting = passThrough(local, "/test/lock");
        local.put("/test/key", "old");
        etcd.reset();
        held.lost().get();
        assertThatThrownBy(waiting::get).hasMessageContaining("closed");

        long revision = local.get(Query.prefix("")).revision();
        try (Watch<List<Event>> watch = local.watch(KeyRange.prefix("/"), revision - 1)) {
            local.put("/test/new", "");
            assertThat(watch.take()).extracting(Event::key).containsExactly("/test/new");
        }
    }
}
