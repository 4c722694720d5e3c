package dev.cairn.embedded;

import static dev.cairn.embedded.ClientAssertions.assertFails;
import static dev.cairn.embedded.ClientAssertions.awaitCount;
import static dev.cairn.embedded.ClientAssertions.passThrough;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Leadership;
import dev.cairn.client.Lease;
import dev.cairn.client.Lock;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import dev.cairn.client.Watch;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.engine.Connection;
import dev.cairn.proto.v3lockpb.LockGrpc;
import dev.cairn.proto.v3lockpb.LockRequest;
import dev.cairn.proto.v3lockpb.LockResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Leases, locks and elections of the client in the process. */
@Tag("slow")
@Timeout(60)
class LocksTest {
    private static final Duration SHORTEST_TTL = Duration.ofSeconds(2);

    private final EmbeddedEtcd etcd = EmbeddedEtcd.start();
    private final EtcdClient client = etcd.client();

    @AfterEach
    void close() {
        etcd.close();
    }

    @Test
    void shouldRenewALeaseAndGiveItUpBeforeTheClusterDoes() throws Exception {
        try (Lease renewed = client.withSessionTtl(SHORTEST_TTL).lease();
                TestClient other = new TestClient(etcd.member(0))) {
            client.put("/renewed", "", renewed);
            other.putWithLease("/later", SHORTEST_TTL.toSeconds());
            awaitCount(client, "/later", 0);
            assertThat(renewed.isAlive()).isTrue();
            assertThat(client.get("/renewed")).isPresent();

            etcd.member(0).cutClients();
            renewed.lost().get();
            assertThat(renewed.isAlive()).isFalse();
            etcd.heal();
            awaitCount(client, "/renewed", 0);
        }
    }

    /** The others elect a new leader meanwhile, which counts the TTL from then. */
    @Test
    void shouldNotTrustRenewalsByALeaderWithoutFollowers() {
        try (var three = EmbeddedEtcd.builder().members(3).start()) {
            EtcdMember leader = three.leader();
            Lease lease = leader.client().withSessionTtl(SHORTEST_TTL).lease();
            three.isolate(leader);
            // The last heartbeat confirms renewals for half an election timeout. A new leader adds a whole one.
            long expiryNanos = System.nanoTime() + SHORTEST_TTL.plusMillis(500).toNanos();
            await().pollInterval(Duration.ofMillis(10)).until(() -> System.nanoTime() - expiryNanos >= 0);
            assertThat(lease.isAlive()).isFalse();
        }
    }

    @Test
    void shouldPassTheLockOnInOrderWithGrowingTokens() throws Exception {
        Lock first = client.lock("/lock");
        assertThat(client.tryLock("/lock", Duration.ZERO)).isEmpty();
        awaitCount(client, "/lock/", 1);
        List<CompletableFuture<Long>> queue = new ArrayList<>();
        for (int count = 2; count <= 4; count++) {
            queue.add(passThrough(client, "/lock"));
            awaitCount(client, "/lock/", count);
        }
        queue.get(1).cancel(false);
        awaitCount(client, "/lock/", 3);
        etcd.member(0).restart();
        assertThat(first.isHeld()).isTrue();
        assertThat(queue.get(0)).isNotDone();

        first.close();
        assertThat(first.isHeld()).isFalse();
        assertThatThrownBy(first.lost()::get).isInstanceOf(CancellationException.class);
        assertThat(List.of(
                        first.fencingToken(), queue.get(0).get(), queue.get(2).get()))
                .isSorted()
                .doesNotHaveDuplicates();
    }

    @Test
    void shouldShareTheQueueWithTheLockService() throws Exception {
        try (TestClient other = new TestClient(etcd.member(0))) {
            Lock own = client.lock("/lock");
            Future<LockResponse> theirs = LockGrpc.newFutureStub(other.channel())
                    .lock(LockRequest.newBuilder()
                            .setName(ByteString.copyFromUtf8("/lock"))
                            .build());
            awaitCount(client, "/lock/", 2);
            assertThat(theirs).isNotDone();
            own.close();
            String key = theirs.get().getKey().toStringUtf8();
            assertThat(client.tryLock("/lock", Duration.ZERO)).isEmpty();
            awaitCount(client, "/lock/", 1);
            // This try enters the queue after the other client, and its wait ends there.
            assertThat(client.tryLock("/lock", Duration.ofSeconds(2))).isEmpty();
            client.delete(key);
            assertThat(client.tryLock("/lock", Duration.ofSeconds(30))).isPresent();
        }
    }

    @Test
    void shouldTellAHolderOfItsLossAndFenceItsWrites() throws Exception {
        Lock deleted = client.lock("/lock");
        client.delete(deleted.key());
        deleted.lost().get();
        assertThat(deleted.isHeld()).isFalse();

        Lock expired = client.lock("/lock");
        CompletableFuture<TxnResult> waiting = client.withSessionTtl(Duration.ofHours(1))
                .async()
                .withLock("/lock", Duration.ofDays(1), lock -> client.async().commit(Txn.when(lock.held())));
        awaitCount(client, "/lock/", 2);
        client.scan(Query.prefix("/lock/"))
                .map(KeyValue::key)
                .filter(key -> !key.equals(expired.key()))
                .forEach(client::delete);
        etcd.clock().advance(Duration.ofMinutes(1));
        assertThat(client.commit(Txn.when(expired.held()).then(Op.put("k", "late")))
                        .succeeded())
                .isFalse();
        expired.lost().get();
        assertThat(waiting.get().succeeded()).as("queued again").isTrue();
    }

    @Test
    void shouldTakeOnePlaceAlthoughResponsesAreLost() throws Exception {
        etcd.loseNextResponse("LeaseGrant");
        etcd.loseNextResponse("Txn");
        etcd.loseNextResponse("LeaseRevoke");
        try (Lock lock = client.lock("/lock")) {
            assertThat(client.get(Query.prefix("/lock/")).toMap()).containsOnlyKeys(lock.key());
        }
        assertThat(client.get(Query.prefix("/lock/")).count()).isZero();
    }

    @Test
    void shouldLeaveTheQueueWhenInterruptedAndFailWhenClosed() throws Exception {
        Lock held = client.lock("/lock");
        FutureTask<Lock> interrupted = new FutureTask<>(() -> client.lock("/lock"));
        Thread thread = new Thread(interrupted);
        thread.start();
        awaitCount(client, "/lock/", 2);
        thread.interrupt();
        assertThatThrownBy(interrupted::get).hasCauseInstanceOf(InterruptedException.class);
        awaitCount(client, "/lock/", 1);

        etcd.member(0).kill();
        assertFails(
                Reason.UNAVAILABLE,
                () -> client.withTimeout(Duration.ofMillis(50)).tryLock("/lock", Duration.ZERO));
        CompletableFuture<Long> waiting = passThrough(client, "/lock");
        etcd.close();
        assertThatThrownBy(waiting::get).hasMessageContaining("closed");
        held.lost().get();
    }

    @Test
    void shouldElectAndReportLeaders() throws Exception {
        try (Watch<Optional<String>> leaders = client.observeLeader("/election")) {
            assertThat(leaders.take()).isEmpty();
            Leadership first = client.campaign("/election", "a");
            assertThat(leaders.take()).contains("a");
            FutureTask<Leadership> second = new FutureTask<>(() -> client.campaign("/election", "b"));
            new Thread(second).start();
            awaitCount(client, "/election/", 2);
            first.proclaim("a, ready");
            assertThat(leaders.take()).contains("a, ready");
            assertThat(first.isHeld()).isTrue();

            first.close();
            assertThat(leaders.take()).contains("b");
            assertThat(second.get().isHeld()).isTrue();
            assertFails(Reason.LEASE_LOST, () -> first.proclaim("late"));
            assertThat(client.leader("/election")).contains("b");
        }
    }

    @Test
    void shouldReleaseALockThatWasClosedInAnOutage() throws Exception {
        Lock lock = client.withSessionTtl(Duration.ofHours(1))
                .withTimeout(Duration.ofMillis(200))
                .lock("/lock");
        etcd.member(0).cutClients();
        lock.close();
        etcd.heal();
        awaitCount(client, "/lock/", 0);
    }

    @Test
    void shouldKeepToTheWaitOfATryWithoutAQuorum() {
        AtomicLong nanos = new AtomicLong();
        Connection connection = new Connection(Optional::empty, false, 1 << 20, nanos::get, failure -> {});
        try {
            Duration wait = Duration.ofMillis(100);
            Future<?> trying = passThrough(new BlockingClient(connection), "/lock", wait);
            nanos.addAndGet(wait.toNanos());
            assertThatThrownBy(() -> trying.get(10, TimeUnit.SECONDS))
                    .cause()
                    .hasFieldOrPropertyWithValue("reason", Reason.UNAVAILABLE);
        } finally {
            connection.close(Duration.ZERO);
        }
    }

    @Test
    void shouldKeepMostOfAThousandWaitersOutOfTheStore() throws Exception {
        Lock first = client.lock("/lock");
        List<CompletableFuture<Long>> waiters =
                Stream.generate(() -> passThrough(client, "/lock")).limit(1000).toList();
        assertThat(client.tryLock("/lock", Duration.ZERO)).isEmpty();
        client.lock("/other").close();
        await().untilAsserted(() ->
                assertThat(client.get(Query.prefix("/lock/")).count()).isEqualTo(129));

        waiters.subList(100, 900).forEach(waiter -> waiter.cancel(false));
        first.close();
        assertThat(waiters.subList(0, 100)).map(CompletableFuture::join).doesNotHaveDuplicates();
        assertThat(waiters.subList(900, 1000)).map(CompletableFuture::join).isSorted();
        awaitCount(client, "/lock/", 0);
    }

    @Test
    void shouldReleaseALockWhoseKeyWasWrittenWithoutItsLease() throws Exception {
        try (Lock lock = client.lock("/lock")) {
            client.put(lock.key(), "owner");
        }
        assertThat(client.get(Query.prefix("/lock/")).toMap()).isEmpty();
    }
}
