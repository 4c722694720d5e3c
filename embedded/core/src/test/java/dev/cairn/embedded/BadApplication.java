package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Lock;
import dev.cairn.client.Query;
import dev.cairn.testing.FullHeap;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/**
 * Takes locks on each of its nodes, and misbehaves in an order that the seed chooses. Locks must never overlap, each
 * loss must be reported within its TTL, a node must serve or report its failure, and nothing may be left at the end.
 *
 * <p>Arguments: a directory, the seed, the number of nodes, the number of rounds.
 */
final class BadApplication {
    private static final Duration TTL = Duration.ofSeconds(4);
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private enum Misdeed {
        BLOCK,
        THROW,
        INTERRUPT,
        CANCEL,
        OVERFLOW,
        CLOSE_TWICE,
        CLOSE_FROM_CALLBACK,
        FILL_HEAP
    }

    private final Path directory;
    private final Random random;
    private final Map<String, URI> peers = new TreeMap<>();
    private final List<Instance> instances = new ArrayList<>();
    private final Semaphore blocked = new Semaphore(0);
    private final AtomicReference<Lock> holder = new AtomicReference<>();
    private final FullHeap heap = new FullHeap();
    private volatile boolean overlapped;
    private int steps;

    private BadApplication(Path directory, long seed) {
        this.directory = directory;
        this.random = new Random(seed);
    }

    public static void main(String[] arguments) {
        try (ReservedPorts ports = new ReservedPorts()) {
            new BadApplication(Path.of(arguments[0]), Long.parseLong(arguments[1]))
                    .run(ports, Integer.parseInt(arguments[2]), Integer.parseInt(arguments[3]));
        } catch (Throwable e) {
            e.printStackTrace();
            Thread.getAllStackTraces().entrySet().stream()
                    .map(thread -> thread.getKey().getName() + List.of(thread.getValue()))
                    .distinct()
                    .forEach(System.out::println);
            System.exit(1);
        }
    }

    private void run(ReservedPorts ports, int nodes, int rounds) throws Exception {
        for (int i = 0; i < nodes; i++) {
            peers.put("n" + i, URI.create("http://127.0.0.1:" + ports.reserve()));
        }
        ports.beforeListening();
        peers.keySet().forEach(name -> instances.add(new Instance(name)));
        List<Misdeed> misdeeds = new ArrayList<>();
        Collections.nCopies(rounds, List.of(Misdeed.values())).forEach(misdeeds::addAll);
        Collections.shuffle(misdeeds, random);
        awaitService();
        for (Misdeed misdeed : misdeeds) {
            System.out.println(misdeed);
            step(misdeed, instances.get(random.nextInt(nodes)));
        }

        instances.forEach(Instance::stopWorker);
        EtcdClient client = instances.get(0).client;
        until("no lock is left", () -> client.get(Query.prefix("/job/")).count() == 0);
        assertThat(client.get(Query.prefix("/steps/")).count())
                .as("acknowledged writes")
                .isEqualTo(steps);
        assertThat(overlapped).as("two holders at once").isFalse();
        blocked.release(Integer.MAX_VALUE);
        instances.forEach(instance -> instance.node.close());
        until(
                "no thread is left",
                () -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().startsWith("etcd-")));
    }

    private void step(Misdeed misdeed, Instance victim) throws Exception {
        Lock witness = victim.client.lock("/witness/" + steps);
        witness.lost().thenRun(this::block);
        CompletableFuture<Void> lost = witness.lost();
        witness.lost().cancel(true);

        commit(misdeed, victim);
        awaitService();

        until("the key is deleted", () -> !instances.get(0).client.delete(witness.key()));
        until("the lock is lost", () -> !witness.isHeld());
        lost.get(TTL.toSeconds(), TimeUnit.SECONDS);
    }

    private void commit(Misdeed misdeed, Instance victim) throws InterruptedException {
        switch (misdeed) {
            case BLOCK -> inEveryCallback(victim, 300, this::block);
            case THROW ->
                inEveryCallback(victim, 10, () -> {
                    if (isCallback()) {
                        Thread.currentThread().interrupt();
                        throw new AssertionError("a bug of the application");
                    }
                });
            case INTERRUPT -> repeat(victim.worker::interrupt);
            case CANCEL ->
                repeat(() -> {
                    CompletableFuture<?> lock = victim.client.async().withLock("/job", PATIENCE, held -> {
                        use(held);
                        return CompletableFuture.completedFuture(held);
                    });
                    dawdle();
                    lock.cancel(true);
                });
            case OVERFLOW -> {
                Thread deep = new Thread(null, () -> readAtTheEndOfTheStack(victim.client), "deep", 256 << 10);
                deep.start();
                deep.join();
            }
            case CLOSE_TWICE -> {
                new Thread(victim.node::close).start();
                victim.close();
            }
            case CLOSE_FROM_CALLBACK -> {
                victim.client.observe(Query.key("k")).forEach(page -> victim.close());
                until("close() returns", () -> victim.down);
            }
            case FILL_HEAP -> fillHeap();
        }
    }

    private static void inEveryCallback(Instance victim, int stages, Runnable action) {
        victim.node.addLeadershipListener(leads -> action.run());
        victim.node.addFailureListener(failure -> action.run());
        victim.node.addMetricListener(metric -> action.run());
        victim.client.addQuorumListener(contact -> action.run());
        victim.client.elect("/election", "", leadership -> action.run(), action);
        victim.client
                .observe(Query.prefix("/job/"))
                .forEach(page -> action.run())
                .ended()
                .thenRun(action);
        for (int i = 0; i < stages; i++) {
            victim.client.async().put("k", "").thenRun(action);
        }
    }

    /** A stage of a complete future runs on the thread that adds it. */
    private static boolean isCallback() {
        return Thread.currentThread().getName().startsWith("etcd-");
    }

    private void block() {
        if (isCallback()) {
            blocked.acquireUninterruptibly();
        }
    }

    private void repeat(Runnable action) {
        for (int i = 0; i < 50; i++) {
            action.run();
            dawdle();
        }
    }

    private void dawdle() {
        LockSupport.parkNanos(random.nextInt(4_000_000));
    }

    /** Tries again in each frame on the way back, so that the error strikes at every depth of the read. */
    private static void readAtTheEndOfTheStack(EtcdClient client) {
        try {
            if (!Thread.currentThread().isInterrupted()) {
                readAtTheEndOfTheStack(client);
            }
        } catch (StackOverflowError e) {
            client.get(Query.prefix("/steps/").serializable());
        }
    }

    private void fillHeap() {
        long nanos = random.nextInt(300_000_000);
        dawdle();
        heap.fill();
        LockSupport.parkNanos(nanos);
        heap.release();
    }

    private void use(Lock lock) {
        try (lock) {
            Lock before = holder.getAndSet(lock);
            // Neither comes back once it has ended, so both were held at the first of these two readings.
            if (before != null && before.isHeld() && lock.isHeld()) {
                overlapped = true;
            }
            LockSupport.parkNanos(1_000_000);
        }
    }

    /** Starts the nodes again that have said that they are down. All others have to serve. */
    private void awaitService() {
        String key = "/steps/" + steps++;
        until("each node serves or has reported its failure", () -> {
            instances.replaceAll(instance -> instance.down ? instance.restart() : instance);
            for (Instance instance : instances) {
                instance.client.withTimeout(TTL).put(key, "");
                instance.client.get(Query.key(key).serializable());
                Optional<Lock> lock = instance.client.tryLock("/job", TTL);
                lock.ifPresent(this::use);
                if (lock.isEmpty()) {
                    return false;
                }
            }
            return true;
        });
    }

    private static void until(String what, Callable<Boolean> condition) {
        await(what)
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(10))
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .ignoreException(EtcdException.class)
                .until(condition);
    }

    private final class Instance {
        final EtcdNode node;
        final EtcdClient client;
        final Thread worker = new Thread(this::work);
        volatile boolean down;
        private volatile boolean working = true;

        Instance(String name) {
            node = EtcdNode.builder()
                    .name(name)
                    .dataDirectory(directory.resolve(name))
                    .cluster(peers)
                    .memoryBudget(32 << 20)
                    .start();
            node.addFailureListener(failure -> down = true);
            client = node.client().withSessionTtl(TTL);
            worker.start();
        }

        private void work() {
            while (working) {
                try {
                    use(client.lock("/job"));
                } catch (InterruptedException | EtcdException | OutOfMemoryError e) {
                    LockSupport.parkNanos(1_000_000);
                }
            }
        }

        void stopWorker() {
            working = false;
            until("the worker's call returns", () -> !worker.isAlive());
        }

        void close() {
            node.close();
            down = true;
        }

        /** The start fails if the node has left its ports or files open. */
        Instance restart() {
            node.close();
            stopWorker();
            return new Instance(node.name());
        }
    }
}
