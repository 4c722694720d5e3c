package dev.cairn.embedded;

import static dev.cairn.embedded.ClientAssertions.awaitCount;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.Event;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Lease;
import dev.cairn.client.Lock;
import dev.cairn.client.Query;
import dev.cairn.client.Watch;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseLeasesRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Locks, leases and watches that arrive after their caller's own time limit. */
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

    @Test
    void shouldReleaseOnlyThoseLocksThatNobodyHasTaken() throws Exception {
        queue("/kept/ignored");
        CompletableFuture<Lock> fetched = timeOut(queue("/kept/fetched"));
        CompletableFuture<?> fetchedFromStage = timeOut(queue("/kept/stage").thenApply(List::of));
        timeOut(queue("/kept/accepted").copy().thenAccept(new AtomicReference<>()::set));
        timeOut(queue("/kept/used")).whenComplete((lock, failure) -> lock.lost());
        timeOut(queue("/kept/working").thenCompose(lock -> new CompletableFuture<>()));
        int kept = holders.size();
        holders.forEach(Lock::close);
        fetched.get();
        fetchedFromStage.get();

        timeOut(queue("/left/get"));
        timeOut(queue("/left/logged")).whenComplete((lock, failure) -> lock.key());
        timeOut(queue("/left/counted")).thenRun(() -> {});
        timeOut(queue("/left/wrapped").thenApply(List::of));
        queue("/left/stage").thenAccept(Lock::close).cancel(false);
        CompletableFuture<Lock> distant = queue("/left/distant").copy().copy();
        distant.exceptionally(timeout -> null).thenAccept(nothing -> {});
        distant.completeExceptionally(new TimeoutException());
        holders.forEach(Lock::close);

        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() ->
                        assertThat(client.get(Query.prefix("/left/")).toMap()).isEmpty());
        assertThat(client.get(Query.prefix("/kept/")).toMap()).hasSize(kept);
    }

    @Test
    void shouldCloseOnlyThoseLeasesAndWatchesThatNobodyUses() throws Exception {
        CompletableFuture<Lease> lease = new CompletableFuture<>();
        CompletableFuture<Watch<List<Event>>> watch = new CompletableFuture<>();
        etcd.member(0).pause();
        timeOut(client.async().lease().thenApply(lease::complete));
        timeOut(client.async().watch(KeyRange.key("k")).thenApply(watch::complete));
        etcd.member(0).resume();
        client.put("/used", "", lease.get());
        watch.get().forEach(events -> {});

        CompletableFuture<Lease> unusedLease = new CompletableFuture<>();
        CompletableFuture<Watch<List<Event>>> unusedWatch = new CompletableFuture<>();
        etcd.member(0).pause();
        timeOut(client.async().lease().thenApply(unusedLease::complete));
        timeOut(client.async().watch(KeyRange.key("k")).thenApply(unusedWatch::complete));
        etcd.member(0).resume();

        unusedWatch.get().ended().get(20, TimeUnit.SECONDS);
        try (TestClient other = new TestClient(etcd.member(0))) {
            await().until(() -> LeaseGrpc.newBlockingStub(other.channel())
                            .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                            .getLeasesCount()
                    == 1);
        }
        assertThat(unusedLease.get().isAlive()).isFalse();
        assertThat(lease.get().isAlive()).isTrue();
        assertThat(watch.get().ended()).isNotDone();
    }
}
