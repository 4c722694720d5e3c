package example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What each example promises, including crashes and outages. */
@EtcdTest
@Timeout(60)
class ExamplesTest {
    private final EmbeddedEtcd etcd;
    private final Client client;
    private final ExecutorService threads = Executors.newCachedThreadPool();

    ExamplesTest(EmbeddedEtcd etcd) {
        this.etcd = etcd;
        this.client = Client.builder().endpoints(etcd.clientUris()).build();
    }

    @AfterEach
    void close() {
        threads.shutdownNow();
        client.close();
    }

    @Test
    void shouldForgetAnInstanceThatFallsSilent() {
        ServiceRegistry.register(new Session(client), "shop", "a");
        assertThat(ServiceRegistry.discover(client, "shop")).containsExactly("a");

        etcd.clock().advance(Duration.ofMinutes(1));

        assertThat(ServiceRegistry.discover(client, "shop")).isEmpty();
    }

    @Test
    void shouldPublishSettingsTogether() throws InterruptedException {
        BlockingQueue<Map<String, String>> received = new LinkedBlockingQueue<>();
        try (var subscription = new Subscription(client, "/config/", received::add)) {
            assertThat(received.take()).isEmpty();

            Subscription.publish(client, "/config/", Map.of("a", "1", "b", "2"));

            assertThat(received.take()).isEqualTo(Map.of("a", "1", "b", "2"));
        }
    }

    @Test
    void shouldKeepBalancingWhileEtcdIsDown() {
        Session leaving = new Session(client);
        ServiceRegistry.register(new Session(client), "shop", "a");
        ServiceRegistry.register(leaving, "shop", "b");
        try (var balancer = new LoadBalancer(client, "shop")) {
            etcd.member(0).pause();
            assertThat(balancer.next()).contains("a");
            assertThat(balancer.next()).contains("b");
            etcd.heal();

            leaving.close();

            await().until(() -> balancer.next().equals(balancer.next()));
        }
    }

    @Test
    void shouldHoldAServiceUntilTheOtherIsReady() throws Exception {
        Future<?> first = threads.submit(() -> {
            Barrier.await(new Session(client), "release", "a", 2);
            return null;
        });
        await().until(() -> client.getKVClient()
                        .get(Etcd.bytes("/barriers/"), Etcd.PREFIX)
                        .get()
                        .getCount()
                == 1);
        assertThat(first).isNotDone();

        Barrier.await(new Session(client), "release", "b", 2);

        first.get();
    }

    @Test
    void shouldBookEachItemOnce() throws Exception {
        List<Future<Boolean>> workers = new ArrayList<>();
        for (String item : List.of("a", "b", "c", "d")) {
            workers.add(threads.submit(() -> {
                String taken = LockAndQueue.dequeue(client, "/queue");
                return LockAndQueue.update(new Session(client), "/ledger", ledger -> ledger + taken);
            }));
            LockAndQueue.enqueue(client, "/queue", item);
        }

        for (Future<Boolean> worker : workers) {
            assertThat(worker.get()).isTrue();
        }
        KeyValue ledger =
                client.getKVClient().get(Etcd.bytes("/ledger")).get().getKvs().get(0);
        assertThat(Etcd.text(ledger.getValue()).split("")).containsExactlyInAnyOrder("a", "b", "c", "d");
    }

    @Test
    void shouldNotWriteAfterTheLockIsLost() {
        boolean written = LockAndQueue.update(new Session(client), "/ledger", ledger -> {
            etcd.clock().advance(Duration.ofMinutes(1));
            return "late";
        });

        assertThat(written).isFalse();
    }

    @Test
    void shouldElectAnotherLeaderAfterACrash() throws Exception {
        BlockingQueue<String> leaders = new LinkedBlockingQueue<>();
        LeaderElection.monitor(client, "/election", leaders::add);
        LeaderElection.campaign(new Session(client), "/election", "a").get();
        assertThat(leaders.take()).isEqualTo("a");

        etcd.clock().advance(Duration.ofMinutes(1));
        LeaderElection.campaign(new Session(client), "/election", "b").get();

        assertThat(leaders.take()).isEqualTo("b");
    }
}
