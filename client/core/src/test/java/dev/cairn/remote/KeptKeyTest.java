package dev.cairn.remote;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeptKey;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.SimulatedEngine;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.remote.SimMember.Mode;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A kept key and its updates, in virtual time. A member that thaws applies the requests that it has held. */
class KeptKeyTest {
    private static final String KEY = "/kept";

    private final SimNetwork network = new SimNetwork(new Random(1));
    private final SimLedger ledger = new SimLedger();
    private final SimStore store = new SimStore(network, ledger, 1, 1);
    private final List<SimMember> members = List.of(new SimMember(network, store), new SimMember(network, store));
    private BlockingClient client;

    /** The client begins at the first member. */
    @BeforeEach
    void connect() {
        network.names.put(
                "etcd",
                members.stream().map(member -> network.listen(() -> member)).toList());
        network.every(Duration.ofSeconds(1), store::expireLeases);
        members.get(1).become(Mode.DOWN);
        client = network.startClient("etcd");
        settle();
        members.get(1).become(Mode.UP);
    }

    private void settle() {
        network.runFor(Duration.ofSeconds(30));
    }

    private <T> T resultOf(CompletableFuture<T> call) {
        settle();
        assertThat(call).isCompleted();
        return call.join();
    }

    private CompletableFuture<Long> update(KeptKey kept, String value) {
        return SimulatedEngine.update(client, kept, value);
    }

    private Reason failureOf(CompletableFuture<Long> call) {
        return resultOf(call.handle((revision, failure) -> ((EtcdException) failure).reason()));
    }

    private void thaw() {
        members.forEach(member -> member.become(Mode.UP));
        settle();
    }

    private List<String> history() {
        return store.history.values().stream()
                .flatMap(List::stream)
                .map(event -> event.getType() == Event.EventType.DELETE
                        ? "deleted"
                        : event.getKv().getValue().toStringUtf8())
                .toList();
    }

    private KeptKey keepWithADelayedFirstWrite() {
        CompletableFuture<KeptKey> keeping = SimulatedEngine.keep(client, KEY);
        while (ledger.grantors.isEmpty()) {
            network.runFor(Duration.ofNanos(50_000));
        }
        members.get(0).become(Mode.FROZEN);
        return resultOf(keeping);
    }

    @Test
    void shouldGiveAnEditedKeyItsLeaseBack() {
        resultOf(SimulatedEngine.keep(client, KEY));
        long lease = resultOf(client.async().get(KEY)).orElseThrow().lease();
        resultOf(client.async().put(KEY, "edited"));

        assertThat(resultOf(client.async().get(KEY)).orElseThrow().lease()).isEqualTo(lease);
        assertThat(history()).containsExactly("", "edited", "edited");
    }

    @Test
    void shouldFenceOffADelayedUpdate() {
        KeptKey kept = resultOf(SimulatedEngine.keep(client, KEY));
        members.get(0).become(Mode.FROZEN);
        resultOf(update(kept, "a"));
        resultOf(update(kept, "b"));
        thaw();

        assertThat(history()).containsExactly("", "a", "b");
    }

    @Test
    void shouldFenceOffADelayedFirstWrite() {
        resultOf(update(keepWithADelayedFirstWrite(), "a"));
        thaw();

        assertThat(history()).containsExactly("", "a");
    }

    @Test
    void shouldCorrectADelayedFirstWriteThatFollowsADeletion() {
        resultOf(update(keepWithADelayedFirstWrite(), "a"));
        store.delete(key -> true);
        thaw();

        assertThat(history()).containsExactly("", "a", "deleted", "", "a");
    }

    @Test
    void shouldCorrectAValueThatARestoreHasBroughtBack() {
        KeptKey kept = resultOf(SimulatedEngine.keep(client, KEY));
        resultOf(update(kept, "a"));
        var backup = new TreeMap<>(store.keys);
        resultOf(update(kept, "b"));

        members.forEach(member -> member.become(Mode.DOWN));
        store.keys.putAll(backup);
        store.compacted = ++store.revision;
        thaw();

        assertThat(history()).containsExactly("", "a", "b", "b");
    }

    @Test
    void shouldReturnFromAnOutageWithOnlyTheNewestValue() {
        KeptKey kept = resultOf(SimulatedEngine.keep(client, KEY));
        members.forEach(member -> member.become(Mode.DOWN));
        for (String value : List.of("a", "b", "c")) {
            assertThat(failureOf(update(kept, value))).isEqualTo(Reason.OUTCOME_UNKNOWN);
        }
        thaw();

        assertThat(history()).containsExactly("", "deleted", "c");
    }

    @Test
    void shouldWriteOnlyTheNewestOfWaitingUpdates() {
        KeptKey kept = resultOf(SimulatedEngine.keep(client, KEY));
        resultOf(CompletableFuture.allOf(update(kept, "a"), update(kept, "b"), update(kept, "c")));

        assertThat(history()).containsExactly("", "a", "c");
    }

    @Test
    void shouldKeepTheEarlierValueWhileTheStoreIsFull() {
        KeptKey kept = resultOf(SimulatedEngine.keep(client, KEY));
        store.full = true;
        assertThat(failureOf(update(kept, "a"))).isEqualTo(Reason.NO_SPACE);
        store.full = false;
        settle();

        assertThat(history()).containsExactly("", "a");
    }

    @Test
    void shouldKeepAKeyForAUserWhoMayOnlyWrite() {
        store.permitsReads = false;
        KeptKey kept = resultOf(SimulatedEngine.keep(client, KEY));

        assertThat(failureOf(update(kept, "a"))).isEqualTo(Reason.DENIED);
        assertThat(history()).containsExactly("");
    }

    @Test
    void shouldRenewKeysOfAnyAgeTogether() {
        for (int i = 0; i < 100; i++) {
            var _ = SimulatedEngine.keep(client, KEY + i);
            network.runFor(Duration.ofMillis(37));
        }
        settle();
        Set<SimChannel.Call<?, ?>> calls = new HashSet<>();
        List<SimChannel.Call<?, ?>> watches = List.copyOf(network.channels.get(0).calls);
        network.every(Duration.ofNanos(200_000), () -> calls.addAll(network.channels.get(0).calls));
        network.runFor(Duration.ofSeconds(10));
        watches.forEach(calls::remove);

        assertThat(store.keys).hasSize(100);
        assertThat(calls.size())
                .as("ten probes, and four batches with up to two reads each")
                .isBetween(17, 22);
    }
}
