package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.Candidacy;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Lock;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.engine.Connection;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.localclient.InProcessEndpoint;
import dev.cairn.transport.inprocess.InProcessPort;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;

/**
 * Callers lock, cancel, release, watch and campaign, while leases are renewed or lost and the client is closed. Locks
 * never overlap, a watch skips nothing, everybody hears of the end, and no key is left.
 */
final class ClientScenario {
    private static final Duration TTL = Duration.ofSeconds(1);

    private final Schedule schedule;
    private final AtomicReference<Lock> holder = new AtomicReference<>();
    private final Queue<CompletableFuture<?>> futures = new ConcurrentLinkedQueue<>();
    private final Queue<Long> revisions = new ConcurrentLinkedQueue<>();
    private final AtomicLong nanos = new AtomicLong();
    private final AtomicInteger openTerms = new AtomicInteger();

    /** Gets a permit for each step of a caller, after some of which the client is closed. */
    private final Semaphore progress = new Semaphore(0);

    ClientScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() throws Exception {
        ExecutorService loop = schedule.newLoop("io");
        boolean renews = schedule.oneIn(2);
        LockStore store = new LockStore(renews);
        Connection connection = connect(store, loop, nanos::get);
        EtcdClient client = new BlockingClient(connection).withSessionTtl(TTL);

        boolean lingers = schedule.oneIn(3);
        schedule.start("blocking", () -> {
            try (Lock lock = client.lock("/lock")) {
                enter(lock);
                progress.release();
                if (lingers) {
                    linger(client, lock, renews);
                }
            } catch (EtcdException e) {
                assertThat(e.reason()).isEqualTo(Reason.CLOSED);
            }
            progress.release();
        });
        boolean cancels = schedule.oneIn(2);
        schedule.start("second", schedule.oneIn(2) ? () -> campaign(client) : () -> lockLater(client, cancels));
        schedule.start(
                "watching",
                () -> futures.add(client.watch(KeyRange.prefix("/lock/"), 1)
                        .forEach(events -> revisions.add(events.get(0).revision()))
                        .ended()));
        int steps = schedule.below(4);
        schedule.start("closing", () -> {
            progress.acquire(steps);
            connection.close(TTL);
        });

        schedule.join();
        connection.awaitThreads();
        schedule.awaitIdle();
        loop.shutdown();
        // All other threads are idle, so an incomplete future shows as a deadlock, as a blocked caller does.
        futures.forEach(future -> future.handle((result, failure) -> true).join());
        assertThat(store.keys).as("keys left").isEmpty();
        assertThat(openTerms).as("terms without an end").hasValue(0);
        assertThat(revisions)
                .containsExactlyElementsOf(
                        LongStream.range(2, 2 + revisions.size()).boxed().toList());
    }

    static Endpoint endpointOf(LockStore store, ExecutorService loop) {
        return new InProcessEndpoint(
                new InProcessPort(store.services(), new InProcessScenario.Untraced(), loop), loop::execute, TTL);
    }

    static Connection connect(LockStore store, ExecutorService loop, LongSupplier clock) {
        Endpoint member = endpointOf(store, loop);
        return new Connection(
                () -> Optional.of(member), false, 1 << 20, clock, failure -> Explorer.report("etcd-client", failure));
    }

    private void enter(Lock lock) {
        Lock before = holder.getAndSet(lock);
        if (before != null && before.isHeld() && lock.isHeld()) {
            Explorer.report("a holder", new AssertionError("two holders: " + before + " and " + lock));
        }
        futures.add(lock.lost());
    }

    /** Keeps the lock for its TTL. The first read wakes the client thread; the second comes after its renewal. */
    private void linger(EtcdClient client, Lock lock, boolean renews) {
        for (int half = 0; half < 2; half++) {
            nanos.addAndGet(TTL.toNanos() / 2);
            client.get("none");
            client.get("none");
        }
        boolean held = lock.isHeld();
        boolean told = lock.lost().isDone();
        // Fails if the client has been closed, which also ends the lock.
        client.get("none");
        assertThat(held).as("held after the TTL").isEqualTo(renews);
        assertThat(told).as("told of the loss").isEqualTo(!renews);
    }

    private void lockLater(EtcdClient client, boolean cancels) {
        CompletableFuture<Lock> future = client.async().withLock("/lock", Duration.ofDays(1), lock -> {
            enter(lock);
            return CompletableFuture.completedFuture(lock);
        });
        futures.add(future.whenComplete((done, failure) -> progress.release()));
        if (cancels) {
            future.cancel(false);
        }
    }

    private void campaign(EtcdClient client) throws InterruptedException {
        Semaphore decided = new Semaphore(0);
        try (Candidacy candidacy = client.elect(
                "/lock",
                "",
                leadership -> {
                    openTerms.incrementAndGet();
                    enter(leadership);
                    decided.release();
                },
                openTerms::decrementAndGet)) {
            futures.add(candidacy.ended().thenRun(decided::release));
            decided.acquire();
            progress.release();
        }
    }
}
