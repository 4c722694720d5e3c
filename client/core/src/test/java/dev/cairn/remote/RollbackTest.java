package dev.cairn.remote;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.AsyncEtcdClient;
import dev.cairn.client.KeyCache;
import dev.cairn.clientcore.BlockingClient;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A restore that keeps the cluster's ID, and whose revision is between that of a cache and that of its client. */
class RollbackTest {
    private final SimNetwork network = new SimNetwork(new Random(1));
    private final SimStore original = new SimStore(network, new SimLedger(), 1, 1);
    private SimMember member = new SimMember(network, original);

    private BlockingClient connect() {
        network.names.put("etcd", List.of(network.listen(() -> member)));
        return network.startClient("etcd");
    }

    private <T> T resultOf(CompletableFuture<T> call) {
        for (int i = 0; i < 1000 && !call.isDone(); i++) {
            network.runFor(Duration.ofMillis(10));
        }
        assertThat(call).isCompleted();
        return call.join();
    }

    @Test
    void shouldReloadCachesWhenNewWritesHideTheRollback() {
        AsyncEtcdClient client = connect().async();
        resultOf(client.put("/data/saved", ""));
        SimStore restored = original.copy(original.id, 1);
        resultOf(client.put("/data/lost", ""));
        KeyCache cache = resultOf(client.cache("/data/"));
        network.runFor(Duration.ofSeconds(1));
        member.become(SimMember.Mode.DOWN);
        restored.revision += 10;
        member = new SimMember(network, restored);
        network.runFor(Duration.ofSeconds(10));

        assertThat(cache.view().keyValues()).containsOnlyKeys("/data/saved");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReloadCachesWhenAnotherCallShowsTheRollback(boolean writes) {
        AsyncEtcdClient client = connect().async();
        resultOf(client.put("/data/saved", ""));
        SimStore restored = original.copy(original.id, 1);
        resultOf(client.put("/data/lost", ""));
        KeyCache cache = resultOf(client.cache("/data/"));
        for (int i = 0; i < 5; i++) {
            resultOf(client.put("/other", ""));
        }
        member.become(SimMember.Mode.DOWN);
        member = new SimMember(network, restored);
        network.runFor(Duration.ofSeconds(3));

        CompletableFuture<?> call = writes ? client.put("/other", "") : client.get("/other");
        resultOf(call);
        network.runFor(Duration.ofSeconds(3));

        assertThat(cache.view().keyValues()).containsOnlyKeys("/data/saved");
    }
}
