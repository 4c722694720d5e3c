package dev.cairn.embedded;

import static dev.cairn.embedded.ClientAssertions.awaitCount;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Lock;
import dev.cairn.client.Query;
import java.time.Duration;
import java.util.ArrayList;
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

/** Futures that carry a lock, and callers who give them up by a time limit of their own. */
@Tag("slow")
@Timeout(60)
@SuppressWarnings("deprecation") // Futures that carry a lock have to keep working.
class LateResultsTest {
    private final EmbeddedEtcd etcd = EmbeddedEtcd.start();
    private final EtcdClient client = etcd.client();
    private final List<Lock> holders = new ArrayList<>();

    @AfterEach
    void close() {
        etcd.close();
    }

    private CompletableFuture<Lock> queue(String name) throws InterruptedException {
        holders.add(client.lock(name));
        CompletableFuture<Lock> future = client.async().lock(name);
        awaitCount(client, name + "/", 2);
        return future;
    }

    private static <T> CompletableFuture<T> timeOut(CompletableFuture<T> future) {
        assertThatThrownBy(() -> future.get(1, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        return future;
    }

    private void awaitEmpty(String prefix) {
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() ->
                        assertThat(client.get(Query.prefix(prefix)).toMap()).isEmpty());
    }

    @Test
    void shouldKeepTheLocksThatSomebodyWaitsFor() throws Exception {
        Queue<Lock> seen = new ConcurrentLinkedQueue<>();
        queue("/kept/ignored");
        CompletableFuture<Lock> fetched = timeOut(queue("/kept/fetched"));
        CompletableFuture<?> polledStage = timeOut(queue("/kept/stage").thenApply(List::of));
        timeOut(queue("/kept/accepted").copy().thenAccept(seen::add));
        timeOut(queue("/kept/resumed")).thenApply(seen::add);
        CompletableFuture.completedFuture("")
                .thenAcceptBoth(timeOut(queue("/kept/wrapped")), (text, lock) -> seen.add(lock));
        holders.forEach(Lock::close);

        seen.add(fetched.get());
        await().until(polledStage::isDone);
        await().until(() -> seen.size() == 4);
        assertThat(seen).allMatch(Lock::isHeld);
        awaitCount(client, "/kept/", holders.size());
    }

    /** The holders never release their locks here, so no waiter can leave by getting one. */
    @Test
    void shouldLeaveTheQueueWhenItsCallerGivesUp() throws Exception {
        timeOut(queue("/left/get"));
        CompletableFuture<Lock> observed = queue("/left/observed");
        observed.thenApply(List::of);
        timeOut(observed);
        timeOut(queue("/left/mapped").thenApply(List::of));
        queue("/left/limited").thenApply(List::of).orTimeout(1, TimeUnit.MILLISECONDS);
        queue("/left/stage").thenAccept(Lock::close).cancel(false);
        queue("/left/guarded")
                .whenComplete((lock, failure) -> lock.held())
                .thenAccept(Lock::close)
                .cancel(false);
        CompletableFuture<Lock> distant = queue("/left/distant").copy().copy();
        distant.exceptionallyCompose(timeout -> new CompletableFuture<>()).thenAccept(Lock::close);
        distant.completeExceptionally(new TimeoutException());

        awaitCount(client, "/left/", holders.size());
    }

    @Test
    void shouldKeepThePlaceOfACallerWhoPolls() throws Exception {
        CompletableFuture<Lock> polled = timeOut(queue("/polled"));
        awaitCount(client, "/polled/", 1);
        timeOut(polled);
        awaitCount(client, "/polled/", 2);
        long place = client.get(Query.prefix("/polled/")).revision();
        timeOut(polled);
        CompletableFuture<Long> token = polled.thenApply(Lock::fencingToken);
        holders.forEach(Lock::close);

        assertThat(token.get()).isEqualTo(place);
    }

    @Test
    void shouldTellACallerWhoReturnsAfterTheClose() throws Exception {
        CompletableFuture<Lock> closed = timeOut(queue("/closed"));
        etcd.close();
        assertThatThrownBy(closed::get).cause().hasFieldOrPropertyWithValue("reason", Reason.CLOSED);
    }

    @Test
    void shouldLeaveNoLockWhenTimeoutsRaceWithTheirResults() throws Exception {
        long nanos = 1_000_000;
        for (int i = 0; i < 200; i++) {
            try {
                client.async()
                        .lock("/race/" + i)
                        .get(nanos, TimeUnit.NANOSECONDS)
                        .close();
                nanos -= nanos / 8;
            } catch (TimeoutException e) {
                nanos += nanos / 8;
            }
        }
        awaitEmpty("/race/");
    }
}
