package example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeptKey;
import dev.cairn.client.Query;
import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.NameResolverRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What each example promises, including crashes and outages. */
@EtcdTest
@Timeout(60)
class ExamplesTest {
    private final EmbeddedEtcd etcd;
    private final EtcdClient client;
    private final ExecutorService threads = Executors.newCachedThreadPool();

    ExamplesTest(EmbeddedEtcd etcd) {
        this.etcd = etcd;
        this.client = etcd.client();
    }

    @AfterEach
    void close() {
        threads.shutdownNow();
    }

    @Test
    void shouldRegisterAgainAfterItsLeaseHasExpired() {
        ServiceRegistry.register(client, "shop", "a");
        assertThat(ServiceRegistry.discover(client, "shop")).containsExactly("a");
        etcd.clock().advance(Duration.ofMinutes(1));
        await().until(() -> ServiceRegistry.discover(client, "shop").contains("a"));
    }

    @Test
    void shouldPublishSettingsTogether() throws InterruptedException {
        BlockingQueue<Map<String, String>> received = new LinkedBlockingQueue<>();
        Subscription.subscribe(client, "/config/", received::add, Throwable::printStackTrace);
        assertThat(received.take()).isEmpty();
        Map<String, String> settings = Map.of("/config/a", "1", "/config/b", "2");
        Subscription.publish(client, settings);
        assertThat(received.take()).isEqualTo(settings);
    }

    @Test
    void shouldConnectAGrpcChannelToARegisteredInstance() {
        GrpcResolver resolver = new GrpcResolver(client);
        NameResolverRegistry.getDefaultRegistry().register(resolver);
        ManagedChannel channel = Grpc.newChannelBuilder("etcd:///services/store", InsecureChannelCredentials.create())
                .build();
        try {
            await().until(() -> channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE);
            client.put("services/store/a", "no instance");
            // The member is the gRPC server that is at hand.
            client.put(
                    "services/store/b",
                    "{\"Addr\":\"" + etcd.clientUris().get(0).getAuthority() + "\"}");
            await().until(() -> channel.getState(true) == ConnectivityState.READY);
        } finally {
            channel.shutdownNow();
            NameResolverRegistry.getDefaultRegistry().deregister(resolver);
        }
    }

    @Test
    void shouldKeepBalancingWhileEtcdIsDown() throws InterruptedException {
        ServiceRegistry.register(client, "shop", "a");
        KeptKey leaving = ServiceRegistry.register(client, "shop", "b");
        try (var balancer = new LoadBalancer(client, "shop")) {
            etcd.member(0).kill();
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
            Barrier.await(client, "release", "a", 2);
            return null;
        });
        await().until(() -> client.get(Query.prefix("/barriers/")).count() == 1);
        assertThat(first).isNotDone();
        Barrier.await(client, "release", "b", 2);
        first.get();
    }

    @Test
    void shouldBookEachItemOnce() throws Exception {
        List<Future<Boolean>> workers = new ArrayList<>();
        for (String item : List.of("a", "b", "c", "d")) {
            workers.add(threads.submit(() -> {
                LockAndQueue.handleNext(
                        client, "/queue", taken -> client.update("/ledger", ledger -> ledger.orElse("") + taken));
                return true;
            }));
            LockAndQueue.enqueue(client, "/queue", item);
        }
        for (Future<Boolean> worker : workers) {
            assertThat(worker.get()).isTrue();
        }
        assertThat(client.get("/ledger").orElseThrow().value().split("")).containsExactlyInAnyOrder("a", "b", "c", "d");
    }

    @Test
    void shouldKeepAnItemWhoseWorkHasFailed() throws InterruptedException {
        LockAndQueue.enqueue(client, "/queue", "a");
        assertThatThrownBy(() -> LockAndQueue.handleNext(client, "/queue", Integer::parseInt))
                .isInstanceOf(NumberFormatException.class);

        List<String> handled = new ArrayList<>();
        LockAndQueue.handleNext(client, "/queue", handled::add);
        assertThat(handled).containsExactly("a");
    }

    @Test
    void shouldNotWriteAfterTheLockIsLost() throws InterruptedException {
        boolean written = LockAndQueue.update(client, "/ledger", ledger -> {
            etcd.clock().advance(Duration.ofMinutes(1));
            return "late";
        });
        assertThat(written).isFalse();
    }

    @Test
    void shouldElectAnotherLeaderWhenOneLeaves() throws Exception {
        BlockingQueue<String> leaders = new LinkedBlockingQueue<>();
        LeaderElection.monitor(client, "/election", leaders::add);
        Future<?> first = campaign("a");
        assertThat(leaders.take()).isEqualTo("a");
        campaign("b");
        first.cancel(true);
        assertThat(leaders.take()).isEqualTo("b");
    }

    private Future<?> campaign(String candidate) {
        return threads.submit(() -> {
            LeaderElection.lead(client, "/election", candidate, leadership -> LockSupport.park());
            return null;
        });
    }
}
