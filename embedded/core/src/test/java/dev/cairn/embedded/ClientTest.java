package dev.cairn.embedded;

import static dev.cairn.embedded.ClientAssertions.assertFails;
import static dev.cairn.embedded.ClientAssertions.passThrough;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.AsyncEtcdClient;
import dev.cairn.client.Compare;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Event;
import dev.cairn.client.KeyRange;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Lease;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import dev.cairn.client.Watch;
import dev.cairn.client.WatchOption;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Keys, transactions, watches and logins of the client in the process. */
@Timeout(60)
class ClientTest {
    private static final Duration MOMENT = Duration.ofMillis(100);

    private final EmbeddedEtcd etcd =
            EmbeddedEtcd.builder().option("bcrypt-cost", "4").start();
    private final EtcdClient client = etcd.client();

    @AfterEach
    void close() {
        etcd.close();
    }

    @Test
    void shouldShareKeysWithClientsOfTheNetwork() {
        long revision = client.put("/schlüssel", "wert");
        assertThat(TestClient.get(etcd.member(0), "/schlüssel")).contains("wert");
        client.put("/bytes", new byte[] {0, -1});
        assertThat(client.get("/bytes").orElseThrow().bytes()).containsExactly(0, -1);
        assertThat(client.delete("/schlüssel")).isTrue();
        assertThat(client.delete("/schlüssel")).isFalse();
        assertThat(client.get(Query.prefix("/s").atRevision(revision)).toMap())
                .containsExactly(Map.entry("/schlüssel", "wert"));
        assertThat(client.delete(KeyRange.prefix(""))).isEqualTo(1);
    }

    @Test
    void shouldReadAllPagesAtOneRevision() {
        for (String key : List.of("c", "a", "e", "b", "d")) {
            client.put("/p/" + key, key);
        }
        Page first = client.get(Query.prefix("/p/").limit(2));
        assertThat(first.count()).isEqualTo(5);
        client.delete("/p/d");
        assertThat(client.scan(first.next().orElseThrow()).map(KeyValue::value)).containsExactly("c", "d", "e");
        assertThat(client.get(Query.prefix("/p/").oldest()).toMap()).containsOnlyKeys("/p/c");
        assertThat(client.get(Query.of(KeyRange.between("/p/b", "/p/c")).keysOnly())
                        .toMap())
                .containsExactly(Map.entry("/p/b", ""));

        etcd.compact();
        assertFails(Reason.COMPACTED, () -> client.get(first.next().orElseThrow()));
    }

    @Test
    void shouldRunTransactions() {
        Txn create = Txn.when(Compare.absent("k")).then(Op.put("k", "1")).otherwise(Op.get(Query.key("k")));
        assertThat(client.commit(create).succeeded()).isTrue();
        KeyValue read = client.commit(create).pages().get(0).first().orElseThrow();
        Txn update = Txn.when(Compare.unchanged(read), Compare.hasValue("k", "1"), Compare.exists("k"))
                .then(Op.delete("k"));
        assertThat(client.commit(update)).isEqualTo(new TxnResult(true, 3, List.of(), 1));
        assertThat(client.commit(update).succeeded()).isFalse();
    }

    @Test
    void shouldSayWhatACallerCanDo() {
        assertFails(Reason.REFUSED, () -> client.put("", "empty key"));
        assertFails(Reason.TOO_LARGE, () -> client.put("k", new byte[2 << 20]));
        Lease lease = client.lease();
        lease.close();
        assertFails(Reason.LEASE_LOST, () -> client.put("k", "v", lease));
        etcd.raiseNoSpace();
        assertFails(Reason.NO_SPACE, () -> client.put("k", "v"));
        etcd.clearAlarms();

        etcd.member(0).pause();
        assertFails(
                Reason.UNAVAILABLE,
                () -> client.withTimeout(MOMENT).get(Query.key("k").serializable()));
        assertFails(Reason.OUTCOME_UNKNOWN, () -> client.withTimeout(MOMENT).put("k", "v"));
        etcd.member(0).kill();
        assertFails(Reason.UNAVAILABLE, () -> client.withTimeout(MOMENT).put("k", "v"));
        Thread.currentThread().interrupt();
        assertFails(Reason.UNAVAILABLE, () -> client.get("k"));
        assertThat(Thread.interrupted()).isTrue();

        CompletableFuture<?> waiting = client.async().get("k");
        etcd.close();
        assertThatThrownBy(waiting::get).hasMessageContaining("closed");
        assertFails(Reason.CLOSED, () -> client.get("k"));
    }

    @Test
    void shouldRepeatOnlyWhatIsSafeToRepeat() {
        etcd.failNext("Put", CallError.NO_LEADER);
        etcd.failNext("Put", CallError.TOO_MANY_REQUESTS);
        client.put("k", "once");
        etcd.loseNextResponse("Put");
        assertFails(Reason.OUTCOME_UNKNOWN, () -> client.put("k", "twice"));
        etcd.loseNextResponse("Range");
        assertThat(client.get("k").orElseThrow().version()).isEqualTo(2);
    }

    @Test
    void shouldResumeAWatchWithoutGapOrRepetition() throws Exception {
        client.put("/w/a", "before");
        try (Watch<List<Event>> watch = client.watch(KeyRange.prefix("/w/"), WatchOption.PREVIOUS_VALUES)) {
            client.commit(Txn.of(Op.put("/w/a", "1"), Op.put("/w/b", "1")));
            List<Event> together = watch.take();
            assertThat(together).extracting(Event::key).containsExactly("/w/a", "/w/b");
            assertThat(together.get(0).previous().orElseThrow().value()).isEqualTo("before");

            etcd.dropWatches();
            client.put("/w/c", "2");
            etcd.member(0).restart();
            client.delete("/w/c");
            assertThat(watch.take().get(0).current()).isPresent();
            assertThat(watch.take().get(0).current()).isEmpty();
            assertThat(watch.poll(MOMENT)).isEmpty();
        }
    }

    @Test
    void shouldEndAWatchThatHasMissedEventsButNotAnObservation() throws Exception {
        long first = client.put("k", "1");
        try (Watch<Page> pages = client.observe(Query.key("k"))) {
            assertThat(pages.take().toMap()).containsEntry("k", "1");
            for (int value = 2; value <= 5; value++) {
                client.put("k", Integer.toString(value));
            }
            client.compact(client.put("other", ""));
            await().until(() -> pages.take().toMap().equals(Map.of("k", "5")));
        }
        Watch<List<Event>> late = client.watch(KeyRange.key("k"), first);
        assertFails(Reason.COMPACTED, late::take);
        assertThatThrownBy(late.forEach(events -> {}).ended()::get).hasMessageContaining("compacted");
    }

    @Test
    void shouldRunCallbacksOnThreadsThatMayBlock() throws Exception {
        int listeners = Math.min(200, 3 * Math.max(4, Runtime.getRuntime().availableProcessors()));
        Set<String> threads = ConcurrentHashMap.newKeySet();
        Semaphore blocked = new Semaphore(0);
        for (int i = 0; i < listeners; i++) {
            client.observe(Query.key("k")).forEach(page -> {
                threads.add(Thread.currentThread().getName());
                client.get("k");
                blocked.acquireUninterruptibly();
            });
        }
        await().until(() -> blocked.getQueueLength() == listeners);
        etcd.member(0).pause();
        CompletableFuture<String> stage = client.async()
                .put("other", "v")
                .thenApply(revision -> Thread.currentThread().getName());
        etcd.member(0).resume();
        // A thread that waits for a future may run its stages.
        await().until(stage::isDone);
        threads.add(stage.get());
        blocked.release(listeners);
        assertThat(threads).containsExactly("etcd-callback");
    }

    @Test
    void shouldLogInAndStayWithinItsPermissions() throws Exception {
        EtcdClient root = client.as("root", "secret");
        root.put("k", "while authentication is off");
        Watch<List<Event>> watch = root.watch(KeyRange.key("k"));
        try (TestClient admin = new TestClient(etcd.member(0))) {
            admin.enableAuthAndLogIn();
        }
        assertFails(Reason.DENIED, () -> client.get("k"));
        assertFails(Reason.DENIED, () -> client.lock("/lock"));
        assertFails(Reason.DENIED, client.watch(KeyRange.key("k"), 1)::take);
        assertFails(Reason.DENIED, () -> client.as("root", "wrong").get("k"));
        root.put("k", "logged in");

        etcd.clock().advance(Duration.ofHours(1));
        etcd.dropWatches();
        root.put("k", "logged in again");
        assertThat(watch.take().get(0).current().orElseThrow().value()).isEqualTo("logged in");
        assertThat(watch.take().get(0).current().orElseThrow().value()).isEqualTo("logged in again");
    }

    @Test
    void shouldEndAWatchWhenThePasswordChanges() throws Exception {
        try (TestClient admin = new TestClient(etcd.member(0))) {
            admin.enableAuthAndLogIn();
            EtcdClient root = client.as("root", "secret");
            Watch<List<Event>> watch = root.watch(KeyRange.key("k"));
            root.put("k", "permitted");
            assertThat(watch.take()).hasSize(1);

            AuthGrpc.newBlockingStub(admin.channel())
                    .userChangePassword(AuthUserChangePasswordRequest.newBuilder()
                            .setName("root")
                            .setPassword("other")
                            .build());
            client.as("root", "other").put("k", "hidden");

            assertFails(Reason.DENIED, watch::take);
        }
    }

    @Test
    void shouldBeAudited(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("audit.log");
        try (var audited = EmbeddedEtcd.builder()
                .option("audit-log", log.toString())
                .option("audit-sync", "true")
                .start()) {
            audited.client().put("/audited", "v");
            assertThat(Files.readString(log)).contains("/audited", "in-process");
        }
    }

    @Test
    void shouldObserveAllKeysUnlessLimited() throws Exception {
        for (int first = 0; first < 1200; first += 100) {
            client.commit(Txn.of(IntStream.range(first, first + 100)
                    .mapToObj(i -> Op.put("/c/" + i, "v"))
                    .toArray(Op[]::new)));
        }
        Query all = Query.prefix("/c/");
        assertThat(client.observe(all).take().keyValues()).hasSize(1200);
        assertThat(client.observe(all.limit(3)).take().keyValues()).hasSize(3);
    }

    @Test
    void shouldLetKeysExpire() {
        client.put("/minutes", "", Duration.ofMinutes(5));
        Txn once = Txn.when(Compare.absent("/hour"))
                .then(Op.put("/hour", "").expireAfter(Duration.ofHours(1)), Op.put("/kept", ""));
        assertThat(client.commit(once).succeeded()).isTrue();
        assertThat(client.commit(once).succeeded()).isFalse();
        await().until(() -> etcd.member(0).server().lessor().size() == 2);

        etcd.clock().advance(Duration.ofMinutes(6));
        assertThat(client.get(Query.prefix("/")).toMap()).containsOnlyKeys("/hour", "/kept");
        etcd.clock().advance(Duration.ofHours(1));
        assertThat(client.get(Query.prefix("/")).toMap()).containsOnlyKeys("/kept");
    }

    @Test
    void shouldOfferTheBlockingMethodsAsFutures() throws Exception {
        AsyncEtcdClient async = client.async();
        Watch<List<Event>> watch = async.watch(KeyRange.prefix("/k/")).get();
        async.put("/k/a", new byte[1]).get();
        assertThat(watch.take()).extracting(Event::key).containsExactly("/k/a");
        async.put("/k/b", "", async.lease().get()).get();
        long revision = async.put("/k/c", "", Duration.ofHours(1)).get();
        assertThat(async.delete("/k/a").get()).isTrue();
        assertThat(async.scan(Query.prefix("/k/").limit(1)).get()).hasSize(2).allMatch(key -> key.lease() != 0);
        async.compact(revision).get();
        assertFails(Reason.COMPACTED, () -> client.get(Query.key("/k/a").atRevision(revision - 1)));
        client.campaign("/election", "a");
        assertThat(async.leader("/election").get()).contains("a");
        assertThatThrownBy(passThrough(client, "/election", Duration.ZERO)::get)
                .hasCauseInstanceOf(TimeoutException.class);
    }
}
