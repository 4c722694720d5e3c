package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Lease;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Futures that carry a lease, and callers who give them up by a time limit of their own. */
@Tag("slow")
@Timeout(60)
class LateResultsTest {
    private final EmbeddedEtcd etcd = EmbeddedEtcd.start();
    private final EtcdClient client = etcd.client().withTimeout(Duration.ofSeconds(50));

    @AfterEach
    void close() {
        etcd.close();
    }

    private CompletableFuture<Lease> request() {
        return client.async().lease();
    }

    private static <T> CompletableFuture<T> timeOut(CompletableFuture<T> future) {
        assertThatThrownBy(() -> future.get(1, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        return future;
    }

    /** A grant that was given up on its way leaves a lease that expires. One that has leaked is renewed for ever. */
    private void awaitLeases(int count) {
        client.put("after the grants", "");
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(client.leases().list()).hasSize(count));
    }

    @Test
    void shouldKeepTheLeasesThatSomebodyWaitsFor() throws Exception {
        Queue<Lease> seen = new ConcurrentLinkedQueue<>();
        etcd.member(0).pause();
        CompletableFuture<Lease> ignored = request();
        CompletableFuture<Lease> fetched = timeOut(request());
        CompletableFuture<?> polledStage = timeOut(request().thenApply(List::of));
        timeOut(request().copy().thenAccept(seen::add));
        timeOut(request()).thenApply(seen::add);
        CompletableFuture.completedFuture("").thenAcceptBoth(timeOut(request()), (text, lease) -> seen.add(lease));
        etcd.member(0).resume();

        seen.add(fetched.get());
        seen.add(ignored.get());
        await().until(polledStage::isDone);
        await().until(() -> seen.size() == 5);
        assertThat(seen).allMatch(Lease::isAlive);
        awaitLeases(6);
    }

    @Test
    void shouldKeepNoLeaseWhenItsCallerGivesUp() {
        etcd.member(0).pause();
        timeOut(request());
        CompletableFuture<Lease> observed = request();
        observed.thenApply(List::of);
        timeOut(observed);
        timeOut(request().thenApply(List::of));
        CompletableFuture<?> limited = request().thenApply(List::of).orTimeout(1, TimeUnit.MILLISECONDS);
        assertThatThrownBy(limited::join).hasCauseInstanceOf(TimeoutException.class);
        request().thenAccept(Lease::id).cancel(false);
        request()
                .whenComplete((lease, failure) -> lease.id())
                .thenAccept(Lease::id)
                .cancel(false);
        CompletableFuture<Lease> distant = request().copy().copy();
        distant.exceptionallyCompose(timeout -> new CompletableFuture<>()).thenAccept(Lease::id);
        distant.completeExceptionally(new TimeoutException());
        etcd.member(0).resume();

        awaitLeases(0);
    }

    @Test
    void shouldGiveOneLeaseToACallerWhoPolls() throws Exception {
        etcd.member(0).pause();
        CompletableFuture<Lease> polled = timeOut(timeOut(timeOut(request())));
        etcd.member(0).resume();

        assertThat(polled.get().isAlive()).isTrue();
        awaitLeases(1);
    }

    @Test
    void shouldTellACallerWhoReturnsAfterTheClose() {
        etcd.member(0).pause();
        CompletableFuture<Lease> closed = timeOut(request());
        etcd.close();
        assertThatThrownBy(closed::get).cause().hasFieldOrPropertyWithValue("reason", Reason.CLOSED);
    }

    @Test
    void shouldLeaveNoLeaseWhenTimeoutsRaceWithTheirResults() throws Exception {
        long nanos = 1_000_000;
        for (int i = 0; i < 200; i++) {
            try {
                request().get(nanos, TimeUnit.NANOSECONDS).close();
                nanos -= nanos / 8;
            } catch (TimeoutException e) {
                nanos += nanos / 8;
            }
        }
        awaitLeases(0);
    }
}
