package dev.cairn.it.javaclient;

import static dev.cairn.it.javaclient.ClientSuite.LIMIT;
import static dev.cairn.it.javaclient.ClientSuite.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Lock;
import dev.cairn.client.NestedTxn;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.embedded.EmbeddedEtcd;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Derived clients, executors and lost responses, over the network to a member in this JVM. */
@Timeout(120)
class ClientLifeCycleTest {
    private final EmbeddedEtcd etcd = EmbeddedEtcd.start();

    @AfterEach
    void stop() {
        etcd.close();
    }

    private EtcdClient connect() {
        return EtcdClient.builder()
                .endpoints(etcd.clientUris())
                .timeout(LIMIT)
                .sessionTtl(Duration.ofHours(1))
                .connect();
    }

    @Test
    void shouldEndOnlyWhatTheClosedClientHasOpened() throws Exception {
        try (EtcdClient parent = connect()) {
            Lock kept = parent.lock("/parent");
            EtcdClient child = parent.withTimeout(LIMIT);
            EtcdClient grandchild = child.as("anna", "unused");
            Lock lock = grandchild.lock("/child/lock");
            child.put("/child/leased", "", child.lease());
            List<CompletableFuture<Void>> ends = List.of(
                    lock.lost(),
                    child.keep("/child/kept", "").ended(),
                    child.cache("/").ended(),
                    child.watch(KeyRange.key("/a")).ended(),
                    child.elect("/child/election", "", leadership -> {}, () -> {})
                            .ended());

            AtomicBoolean contact = new AtomicBoolean();
            child.addQuorumListener(contact::set);
            await().atMost(LIMIT).untilTrue(contact);

            child.close();

            await().atMost(LIMIT).untilFalse(contact);
            ends.forEach(CompletableFuture::join);
            assertFails(Reason.CLOSED, () -> grandchild.get("/a"));
            await().atMost(LIMIT)
                    .until(() -> parent.get(Query.prefix("/child/")).count() == 0);
            assertThat(kept.isHeld()).isTrue();
        }
    }

    @Test
    void shouldRunCallbacksOnTheExecutorAndOutliveItsShutdown() throws Exception {
        ExecutorService own = Executors.newSingleThreadExecutor(task -> new Thread(task, "own"));
        try (EtcdClient parent = connect()) {
            EtcdClient client = parent.withExecutor(own);
            BlockingQueue<String> threads = new LinkedBlockingQueue<>();
            Runnable note = () -> threads.add(Thread.currentThread().getName());
            client.watch(KeyRange.key("/a")).forEach(events -> note.run());
            CompletableFuture<Void> gate = new CompletableFuture<>();
            own.execute(gate::join);
            var _ = client.async().put("/a", "").thenRun(note);

            // A loss does not wait for the blocked executor.
            Lock lock = client.lock("/lock");
            client.delete(lock.key());
            lock.lost().get();
            gate.complete(null);
            assertThat(List.of(threads.take(), threads.take())).containsOnly("own");

            own.shutdown();
            client.async().put("/a", "").get();
            assertThat(threads.take()).isEqualTo("etcd-callback");
        } finally {
            own.shutdown();
        }
    }

    @Test
    void shouldNotRepeatAChangeWhoseOutcomeIsUnknown() {
        try (EtcdClient client = connect()) {
            etcd.loseNextResponse("RoleAdd");
            assertFails(Reason.OUTCOME_UNKNOWN, () -> client.admin().addRole("once"));
            etcd.loseNextResponse("Txn");
            assertFails(Reason.OUTCOME_UNKNOWN, () -> client.commitNested(NestedTxn.of(Txn.of(Op.put("/once", "")))));

            etcd.loseNextResponse("RoleList");
            assertThat(client.admin().roles()).containsExactly("once");
            assertThat(client.get("/once").orElseThrow().version()).isOne();
        }
    }
}
