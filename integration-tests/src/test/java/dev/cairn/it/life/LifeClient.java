package dev.cairn.it.life;

import static java.util.stream.Collectors.joining;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Event;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyRange;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Lock;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.Watch;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * A program that uses one {@link EtcdClient} until it is killed, and prints its {@link Observation}s. It connects by
 * the variables of etcdctl. The Go program {@code lifeclient} does the same work, with a thread for each kind:
 *
 * <ul>
 *   <li>One write at a time, until the file in the argument exists. Each is a transaction that creates a key of its own
 *       in the log, fills one slot and empties another. The log shows which writes survive; the slots keep changing.
 *   <li>Linearizable reads of all slots.
 *   <li>A watch of the log, which begins again at the current revision when it ends.
 *   <li>A cache of the slots.
 *   <li>A lock that the clients hold in turn, so that a fault usually meets a holder and a waiter.
 * </ul>
 *
 * <p>The program exits at an error that the manual does not allow for an outage.
 */
final class LifeClient {
    private static final String LOG = "/life/log/";
    private static final String SLOTS = "/life/slots/";
    private static final String LOCK = "/life/lock";

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final long WRITE_PAUSE_MILLIS = 100;
    private static final long READ_PAUSE_MILLIS = 250;
    private static final int HOLD_CHECKS = 10;
    private static final long HOLD_CHECK_MILLIS = 100;

    private interface Work {
        void run() throws InterruptedException;
    }

    private final EtcdClient client;

    private LifeClient(EtcdClient client) {
        this.client = client;
    }

    public static void main(String[] arguments) throws InterruptedException {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            System.exit(1);
        });
        EtcdClient client = EtcdClient.builder().environment().timeout(TIMEOUT).connect();
        new LifeClient(client).run(Path.of(arguments[0]));
    }

    private void run(Path stop) throws InterruptedException {
        // The only cache must last through the whole life.
        Watch<KeyCache.Update> updates =
                client.withTimeout(Duration.ofMinutes(1)).cache(SLOTS).updates();
        start("cache", () -> recordViews(updates));
        start("read", this::read);
        start("watch", this::watch);
        start("lock", this::lock);
        for (int number = 0; !Files.exists(stop); number++) {
            write("java-" + number);
            Thread.sleep(WRITE_PAUSE_MILLIS);
        }
        record("stopped");
    }

    private static void start(String name, Work work) {
        new Thread(() -> repeat(name, work), name).start();
    }

    private static void repeat(String name, Work work) {
        try {
            while (true) {
                try {
                    work.run();
                } catch (EtcdException e) {
                    tolerate(name, e);
                }
                Thread.sleep(READ_PAUSE_MILLIS);
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void tolerate(String work, EtcdException failure) {
        if (failure.reason() != Reason.UNAVAILABLE && failure.reason() != Reason.OUTCOME_UNKNOWN) {
            throw failure;
        }
        System.err.println(Instant.now() + " " + work + ": " + failure.getMessage());
    }

    private void write(String id) {
        long begin = System.nanoTime();
        try {
            long revision = client.commit(Txn.of(
                            Op.put(LOG + id, id),
                            Op.put(SLOTS + Write.filledSlot(id), id),
                            Op.delete(SLOTS + Write.emptiedSlot(id))))
                    .revision();
            record("write", begin, System.nanoTime(), new Write(id, revision));
        } catch (EtcdException e) {
            tolerate("write " + id, e);
            record(e.reason() == Reason.UNAVAILABLE ? "refused" : "unknown", id);
        }
    }

    private void read() {
        long begin = System.nanoTime();
        Page page = client.get(Query.prefix(SLOTS));
        record("read", begin, System.nanoTime(), page.revision(), describe(page.keyValues()));
    }

    private void watch() throws InterruptedException {
        long after = client.get(Query.prefix(SLOTS)).revision();
        record("watch", after);
        try (Watch<List<Event>> watch = client.watch(KeyRange.prefix(LOG), after)) {
            while (true) {
                for (Event event : watch.take()) {
                    record("event", describe(List.of(event.current().orElseThrow())));
                }
            }
        } catch (EtcdException e) {
            record("ended", e.reason());
        }
    }

    private static void recordViews(Watch<KeyCache.Update> updates) throws InterruptedException {
        while (true) {
            KeyCache.View view = updates.take().view();
            record("view", view.revision(), describe(view.keyValues().values()));
        }
    }

    /** The hold lasts as long as the client claims to hold the lock, without a confirmation by the cluster. */
    private void lock() throws InterruptedException {
        try (Lock lock = client.lock(LOCK)) {
            long begin = System.nanoTime();
            long end = begin;
            for (int i = 0; i < HOLD_CHECKS; i++) {
                Thread.sleep(HOLD_CHECK_MILLIS);
                long now = System.nanoTime();
                end = lock.isHeld() ? now : end;
            }
            if (end != begin) {
                record("hold", begin, end, lock.fencingToken());
            }
        }
    }

    private static String describe(Collection<KeyValue> versions) {
        return versions.stream()
                .map(version -> new Write(version.value(), version.modRevision()).toString())
                .collect(joining(" "));
    }

    private static void record(Object... words) {
        System.out.println(Stream.of(words).map(String::valueOf).collect(joining(" ")));
    }
}
