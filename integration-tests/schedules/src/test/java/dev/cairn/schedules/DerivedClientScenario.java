package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Lock;
import dev.cairn.client.Query;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.engine.Connection;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.clientcore.port.EndpointChooser;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;

/**
 * A derived remote client is closed while it and its own child lock, keep a key and watch. All that they have opened
 * ends, their keys are gone when the close returns, and the owner of the connection keeps its lock.
 */
final class DerivedClientScenario {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final Schedule schedule;
    private final LockStore store = new LockStore(true);
    private final Queue<CompletableFuture<?>> endings = new ConcurrentLinkedQueue<>();

    /** Gets a permit for each call that has returned, after some of which the client is closed. */
    private final Semaphore progress = new Semaphore(0);

    DerivedClientScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() throws Exception {
        ExecutorService loop = schedule.newLoop("io");
        Connection connection = new Connection(
                new Remote(ClientScenario.endpointOf(store, loop)),
                false,
                1 << 20,
                () -> 0,
                failure -> Explorer.report("etcd-client", failure));
        EtcdClient owner = new BlockingClient(connection);
        Lock owned = owner.lock("/owned");
        EtcdClient derived = owner.withTimeout(TIMEOUT);
        String name = schedule.oneIn(2) ? "/owned" : "/free";
        open("locking", () -> derived.lock(name).lost());
        open("keeping", () -> derived.withTimeout(TIMEOUT).keep("/kept", "").ended());
        open(
                "watching",
                () -> derived.watch(KeyRange.prefix("/"), 1)
                        .forEach(events -> {})
                        .ended());
        int steps = schedule.below(3);
        schedule.start("closing", () -> {
            progress.acquire(steps);
            derived.close();
            assertOnlyKey(owner, owned);
        });
        schedule.join();
        schedule.awaitIdle();

        assertThat(endings).as("ends of the closed client's work").allMatch(CompletableFuture::isDone);
        assertThat(owned.isHeld()).as("the owner holds its lock").isTrue();
        assertOnlyKey(owner, owned);
        owner.close();
        schedule.awaitIdle();
        loop.shutdown();
    }

    private static void assertOnlyKey(EtcdClient owner, Lock owned) {
        assertThat(owner.get(Query.prefix("/")).toMap()).as("keys left").containsOnlyKeys(owned.key());
    }

    private void open(String thread, Callable<CompletableFuture<?>> call) {
        schedule.start(thread, () -> {
            try {
                endings.add(call.call());
            } catch (EtcdException e) {
                assertThat(e.reason()).isEqualTo(Reason.CLOSED);
            }
            progress.release();
        });
    }

    /** Closing has an effect only on a remote client. */
    private record Remote(Endpoint member) implements EndpointChooser {
        @Override
        public Optional<Endpoint> current() {
            return Optional.of(member);
        }

        @Override
        public boolean isRemote() {
            return true;
        }
    }
}
