package dev.cairn.it.javaclient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Event;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Query;
import dev.cairn.client.Watch;
import dev.cairn.it.kit.StoreHistory;
import dev.cairn.it.kit.WriteLedger;
import dev.cairn.it.kit.WriteLedger.Effect;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes, watches and locks while the network fails, and then compares what the client has reported with the store's
 * own history. etcdctl competes for the lock.
 */
final class ClientHistory {
    private static final Duration LIMIT = ClientSuite.LIMIT;

    private final EtcdClient client;
    private final EtcdClient witness;
    private final String witnessUrl;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> workers = new ArrayList<>();
    private final AtomicLong nextValue = new AtomicLong();
    private final WriteLedger ledger = new WriteLedger();
    private final Queue<Event> watched = new ConcurrentLinkedQueue<>();

    /** For each holder, a revision that it has read and then found itself to hold the lock, by its key. */
    private final Map<String, Long> heldAt = new ConcurrentHashMap<>();

    private final AtomicInteger holdersOfEtcdctl = new AtomicInteger();
    private final long firstRevision;
    private final KeyCache cache;
    private volatile boolean running = true;

    /** @param witness has no faults */
    ClientHistory(EtcdClient client, EtcdClient witness, String witnessUrl) {
        this.client = client;
        this.witness = witness;
        this.witnessUrl = witnessUrl;
        firstRevision = witness.put("/start", "");
        cache = client.withTimeout(LIMIT).cache("/history/");
        client.watch(KeyRange.prefix("/history/"), firstRevision).forEach(watched::addAll);
        for (Callable<?> step :
                List.<Callable<?>>of(this::write, this::write, this::lock, this::lock, this::lockWithEtcdctl)) {
            workers.add(threads.submit(() -> {
                while (running) {
                    step.call();
                    Thread.sleep(5);
                }
                return null;
            }));
        }
    }

    private Object write() {
        long number = nextValue.incrementAndGet();
        String key = "/history/" + number % 10;
        String value = Long.toString(number);
        WriteLedger.Write write = ledger.send(List.of(Effect.put(key, value)));
        try {
            ledger.acknowledge(write, client.put(key, value));
        } catch (EtcdException e) {
            assertThat(e.reason()).isIn(Reason.UNAVAILABLE, Reason.OUTCOME_UNKNOWN);
            if (e.reason() == Reason.UNAVAILABLE) {
                ledger.refuse(write);
            }
        }
        return write;
    }

    private Object lock() throws InterruptedException {
        try {
            return client.withLock("/lock", LIMIT, lock -> {
                Thread.sleep(20);
                long revision = witness.get(Query.key("/start")).revision();
                return lock.isHeld() ? heldAt.put(lock.key(), revision) : null;
            });
        } catch (EtcdException | TimeoutException e) {
            return e;
        }
    }

    private Object lockWithEtcdctl() {
        Command.run(
                        List.of(
                                Programs.real("etcdctl").toString(),
                                "--endpoints=" + witnessUrl,
                                "lock",
                                "/lock",
                                "true"),
                        LIMIT.multipliedBy(2))
                .success();
        return holdersOfEtcdctl.incrementAndGet();
    }

    /** Returns when every kind of worker has got on. */
    void awaitProgress() {
        int writes = ledger.acknowledged();
        int locks = heldAt.size();
        await().atMost(LIMIT)
                .until(() -> ledger.acknowledged() > writes && heldAt.size() > locks && holdersOfEtcdctl.get() > 0);
    }

    void stop() {
        running = false;
        threads.shutdown();
    }

    void check() throws Exception {
        for (Future<?> worker : workers) {
            worker.get();
        }
        WriteLedger.Write end = ledger.send(List.of(Effect.put("/history/end", "end")));
        long last = witness.put("/history/end", "end");
        ledger.acknowledge(end, last);
        List<Event> stored = new ArrayList<>();
        try (Watch<List<Event>> all = witness.watch(KeyRange.prefix("/history/"), firstRevision)) {
            while (stored.isEmpty() || stored.get(stored.size() - 1).revision() < last) {
                stored.addAll(all.take());
            }
        }
        // The ledger gets the events from the generated stubs, so that a fault of the client cannot hide a lost write.
        ledger.verify(StoreHistory.read(URI.create(witnessUrl).getAuthority(), firstRevision).events().stream()
                .filter(event -> event.getKv().getKey().toStringUtf8().startsWith("/history/"))
                .toList());

        await().atMost(LIMIT)
                .until(() -> watched.size() >= stored.size() && cache.view().revision() >= last);
        assertThat(List.copyOf(watched).subList(0, stored.size())).isEqualTo(stored);
        KeyCache.View view = cache.view();
        assertThat(view.keyValues().values())
                .containsExactlyElementsOf(witness.get(Query.prefix("/history/").atRevision(view.revision()))
                        .keyValues());

        heldAt.forEach((key, revision) -> assertThat(
                        witness.get(Query.prefix("/lock/").oldest().atRevision(revision))
                                .toMap())
                .as("the holder at revision %d", revision)
                .containsOnlyKeys(key));
    }
}
