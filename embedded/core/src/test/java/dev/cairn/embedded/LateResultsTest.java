package dev.cairn.embedded;

import static dev.cairn.embedded.ClientAssertions.awaitCount;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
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

/** Locks that arrive after their caller's own time limit. */
@Tag("slow")
@Timeout(60)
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
    void shouldReleaseOnlyThoseLocksThatNobodyWaitsForOrHasSeen() throws Exception {
        Queue<Lock> seen = new ConcurrentLinkedQueue<>();
        CompletableFuture<String> other = CompletableFuture.completedFuture("");
        queue("/kept/ignored");
        CompletableFuture<Lock> fetched = timeOut(queue("/kept/fetched"));
        CompletableFuture<?> polledStage = timeOut(queue("/kept/stage").thenApply(List::of));
        timeOut(queue("/kept/accepted").copy().thenAccept(seen::add));
        timeOut(queue("/kept/resumed")).thenApply(seen::add);
        other.thenAcceptBoth(timeOut(queue("/kept/wrapped")), (text, lock) -> seen.add(lock));
        int kept = holders.size();
        holders.forEach(Lock::close);
        await().until(fetched::isDone);
        seen.add(fetched.get(0, TimeUnit.SECONDS));
        await().until(polledStage::isDone);

        timeOut(queue("/left/get"));
        CompletableFuture<Lock> observed = queue("/left/observed");
        CompletableFuture<?> observer = observed.thenApply(seen::add);
        timeOut(observed);
        timeOut(queue("/left/mapped").thenApply(List::of));
        queue("/left/stage").thenAccept(Lock::close).cancel(false);
        queue("/left/guarded")
                .whenComplete((lock, failure) -> lock.held())
                .thenAccept(Lock::close)
                .cancel(false);
        CompletableFuture<Lock> distant = queue("/left/distant").copy().copy();
        distant.exceptionallyCompose(timeout -> new CompletableFuture<>()).thenAccept(seen::add);
        distant.completeExceptionally(new TimeoutException());
        holders.forEach(Lock::close);

        awaitEmpty("/left/");
        assertThat(client.get(Query.prefix("/kept/")).toMap()).hasSize(kept);
        assertThat(seen).hasSize(4).allMatch(Lock::isHeld);
        assertThatThrownBy(observer::get).cause().hasFieldOrPropertyWithValue("reason", Reason.UNAVAILABLE);
    }

    @Test
    void shouldEndAResultThatWaitsForItsCallerOnCancellationAndOnClose() throws Exception {
        CompletableFuture<Lock> cancelled = timeOut(queue("/cancelled"));
        CompletableFuture<Lock> closed = timeOut(queue("/closed"));
        holders.forEach(Lock::close);
        await().until(() -> cancelled.isDone() && closed.isDone());
        cancelled.cancel(false);
        awaitEmpty("/cancelled/");
        etcd.close();
        assertThatThrownBy(closed::get).hasCauseInstanceOf(EtcdException.class);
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
