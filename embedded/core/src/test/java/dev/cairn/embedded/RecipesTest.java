package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.Candidacy;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeptKey;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Leadership;
import dev.cairn.client.Lock;
import dev.cairn.client.Query;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Locks that the client owns, keys that it keeps, and leases that it shares. */
@Tag("slow")
@Timeout(60)
class RecipesTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    private final EmbeddedEtcd etcd = EmbeddedEtcd.start();
    private final EtcdClient client = etcd.client();

    @AfterEach
    void close() {
        etcd.close();
    }

    private long queued() {
        return client.get(Query.prefix("/lock/")).count();
    }

    @Test
    void shouldReleaseTheLockHoweverTheWorkEnds() throws Exception {
        long queuedInside = client.withLock("/lock", LONG, lock -> queued());
        assertThat(queuedInside).isOne();
        assertThatThrownBy(() -> client.withLock("/lock", LONG, lock -> {
                    throw new IOException("of the work");
                }))
                .isInstanceOf(IOException.class);
        assertThat(queued()).isZero();

        assertThat(client.async()
                        .withLock("/lock", LONG, lock -> client.async().put("/k", "v"))
                        .get())
                .isPositive();
        CompletableFuture<Object> throwing = client.async().withLock("/lock", LONG, lock -> {
            throw new IllegalStateException("of the work");
        });
        assertThatThrownBy(throwing::get).hasCauseInstanceOf(IllegalStateException.class);
        assertThat(queued()).isZero();
    }

    @Test
    void shouldNotRunWorkWhoseCallerHasGivenUp() throws Exception {
        AtomicInteger runs = new AtomicInteger();
        try (Lock holder = client.lock("/lock")) {
            assertThatThrownBy(() -> client.withLock("/lock", Duration.ZERO, lock -> runs.incrementAndGet()))
                    .isInstanceOf(TimeoutException.class);
            CompletableFuture<Integer> waiting = client.async()
                    .withLock("/lock", LONG, lock -> CompletableFuture.completedFuture(runs.incrementAndGet()));
            await().until(() -> queued() == 2);
            waiting.cancel(false);
            await().until(() -> queued() == 1);
            assertThat(holder.isHeld()).isTrue();
        }
        assertThat(runs).hasValue(0);
    }

    @Test
    void shouldKeepTheLockForWorkThatOutlastsItsCaller() throws Exception {
        CompletableFuture<Lock> begun = new CompletableFuture<>();
        CompletableFuture<String> work = new CompletableFuture<>();
        CompletableFuture<String> result = client.async().withLock("/lock", LONG, lock -> {
            begun.complete(lock);
            return work;
        });
        begun.get();
        result.cancel(false);
        assertThat(client.tryLock("/lock", Duration.ZERO)).isEmpty();

        work.complete("late");
        await().until(() -> queued() == 0);
    }

    @Test
    void shouldInterruptTheWorkAndReportALoss() {
        assertThatThrownBy(() -> client.withLock("/lock", LONG, lock -> {
                    client.async().delete(lock.key()).join();
                    return new LinkedBlockingQueue<>().take();
                }))
                .isInstanceOfSatisfying(
                        EtcdException.class, e -> assertThat(e.reason()).isEqualTo(Reason.LEASE_LOST));
        assertThat(Thread.interrupted()).isFalse();

        CompletableFuture<Object> endless = client.async()
                .withLock(
                        "/lock",
                        LONG,
                        lock -> client.async().delete(lock.key()).thenCompose(deleted -> new CompletableFuture<>()));
        assertThatThrownBy(endless::get).hasMessageContaining("was lost before the work ended");
    }

    @Test
    void shouldNotQueueATryThatWillNotWait() throws Exception {
        try (Lock holder = client.lock("/lock")) {
            assertThat(client.tryLock("/lock", Duration.ZERO)).isEmpty();
            assertThat(client.get(Query.key("/lock")).revision())
                    .as("nothing was written")
                    .isEqualTo(holder.fencingToken());
        }
    }

    @Test
    void shouldInterruptALeaderThatAnotherThreadMakesStepDown() throws Exception {
        CompletableFuture<Leadership> elected = new CompletableFuture<>();
        CountDownLatch deposed = new CountDownLatch(1);
        Consumer<Leadership> work = leadership -> {
            elected.complete(leadership);
            while (!Thread.interrupted()) {
                LockSupport.park();
            }
        };
        try (Candidacy candidacy = client.elect("/election", "a", work, deposed::countDown)) {
            elected.get().close();
            deposed.await();
            assertThat(candidacy.ended()).isNotDone();
        }
    }

    @Test
    void shouldWriteAKeptKeyAgainUntilItIsClosed() throws Exception {
        KeptKey kept = client.keep("/kept", "here");
        for (Runnable loss : List.<Runnable>of(
                () -> client.delete("/kept"), () -> etcd.clock().advance(LONG))) {
            long created = client.get("/kept").orElseThrow().createRevision();
            loss.run();
            await().until(() -> client.get("/kept")
                    .filter(key -> key.createRevision() > created)
                    .isPresent());
        }

        kept.close();
        assertThat(client.get("/kept")).isEmpty();
        kept.ended().get();
    }

    @Test
    void shouldShareLeasesAmongManyExpiringKeysAndLetNoneExpireEarly() {
        Duration ttl = Duration.ofMinutes(30);
        IntStream.range(0, 2000)
                .mapToObj(i -> client.async().put("/many/" + i, "", ttl))
                .toList()
                .forEach(CompletableFuture::join);
        assertThat(client.scan(Query.prefix("/many/")).map(KeyValue::lease).distinct())
                .hasSizeLessThan(110);

        etcd.clock().advance(Duration.ofMinutes(25));
        client.put("/later", "", ttl);
        assertThat(client.get(Query.prefix("/many/")).count()).isEqualTo(2000);
        etcd.clock().advance(Duration.ofMinutes(7));
        assertThat(client.get(Query.prefix("/many/")).count()).isZero();
        assertThat(client.get("/later")).isPresent();
    }
}
