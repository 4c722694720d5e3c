package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.Compare;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Event;
import dev.cairn.client.KeyRange;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Lock;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import dev.cairn.client.Watch;
import dev.cairn.client.WatchOption;
import dev.cairn.testing.Seed;
import dev.cairn.testing.history.HistoryCheck;
import dev.cairn.testing.history.Operation;
import dev.cairn.testing.history.Request;
import dev.cairn.testing.history.Response;
import dev.cairn.testing.history.WatchGuarantees;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: the client in the process is linearizable, and its watches and locks keep their guarantees, under faults.
 * Method: threads use the clients of all members while members and calls fail; the checkers then read the history.
 */
@Tag("slow")
@Timeout(300)
class ClientHistoryTest {
    private static final int ROUNDS = Integer.getInteger("cairn.client.rounds", 3);
    private static final int CALLS_PER_ROUND = 150;
    private static final Duration TIMEOUT = Duration.ofMillis(300);
    private static final Request.Range ALL = new Request.Range("/k/", "/k0");

    private final Queue<Operation> history = new ConcurrentLinkedQueue<>();
    private final Queue<HistoryCheck.LateRead> lateReads = new ConcurrentLinkedQueue<>();
    private final AtomicInteger successes = new AtomicInteger();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @AfterEach
    void stop() {
        threads.shutdownNow();
    }

    @Test
    void shouldPassTheCheckers() {
        Seed.forEach(1, this::checkHistory);
    }

    @Test
    void shouldLoseNoIncrementUnderALock() {
        Seed.forEach(1, this::checkIncrements);
    }

    private void checkHistory(Random random) throws Exception {
        history.clear();
        lateReads.clear();
        try (var etcd = start(random)) {
            List<EtcdClient> clients = clientsOf(etcd);
            List<Watch<List<Event>>> watches = clients.stream()
                    .map(client -> client.watch(KeyRange.prefix(ALL.key()), 1, WatchOption.PREVIOUS_VALUES))
                    .toList();
            List<Future<List<WatchGuarantees.Told>>> told = watches.stream()
                    .map(watch -> threads.submit(() -> readToEnd(watch)))
                    .toList();
            injectFaults(
                    etcd,
                    random,
                    2 * ROUNDS,
                    clients.stream()
                            .map(client -> caller(client, clients.indexOf(client), new Random(random.nextLong())))
                            .toList());
            run(etcd.client(), 0, new Request.Put("/k/end", "", 0));

            List<WatchGuarantees.Watcher> watchers = new ArrayList<>();
            for (Future<List<WatchGuarantees.Told>> each : told) {
                watchers.add(new WatchGuarantees.Watcher(ALL.key(), ALL.end(), 2, true, each.get()));
            }
            assertThat(HistoryCheck.check(List.copyOf(history), List.copyOf(lateReads), watchers, List.of()))
                    .isNull();
        }
    }

    /** A holder whose write is refused has lost its lock. Those that succeed must each see the one before. */
    private void checkIncrements(Random random) throws Exception {
        try (var etcd = start(random)) {
            Queue<long[]> increments = new ConcurrentLinkedQueue<>();
            etcd.client().put("counter", "0");
            injectFaults(
                    etcd,
                    random,
                    ROUNDS,
                    clientsOf(etcd).stream()
                            .<Callable<?>>map(client -> () -> {
                                Optional<Lock> won = client.withSessionTtl(Duration.ofSeconds(2))
                                        .tryLock("/lock", TIMEOUT);
                                if (won.isEmpty()) {
                                    return null;
                                }
                                try (Lock lock = won.get()) {
                                    long next = Long.parseLong(client.get("counter")
                                                    .orElseThrow()
                                                    .value())
                                            + 1;
                                    if (client.commit(
                                                    Txn.when(lock.held()).then(Op.put("counter", Long.toString(next))))
                                            .succeeded()) {
                                        increments.add(new long[] {next, lock.fencingToken()});
                                        successes.addAndGet(CALLS_PER_ROUND / 10);
                                    }
                                }
                                return null;
                            })
                            .toList());
            KeyValue counter = etcd.client().get("counter").orElseThrow();
            assertThat(Long.parseLong(counter.value())).isEqualTo(counter.version() - 1);
            assertThat(increments.stream()
                            .sorted(Comparator.comparingLong(each -> each[0]))
                            .map(each -> each[1])
                            .toList())
                    .isSorted()
                    .doesNotHaveDuplicates();
        }
    }

    private static EmbeddedEtcd start(Random random) {
        return EmbeddedEtcd.builder()
                .members(3)
                .seed(random.nextLong())
                .option("heartbeat-interval", "20")
                .option("election-timeout", "200")
                .start();
    }

    private static List<EtcdClient> clientsOf(EmbeddedEtcd etcd) {
        return Stream.concat(etcd.members().stream().map(EtcdMember::client), Stream.of(etcd.client()))
                .map(client -> client.withTimeout(TIMEOUT))
                .toList();
    }

    /** Repeats each step on a thread of its own. Under every fault, some of them must succeed. */
    private void injectFaults(EmbeddedEtcd etcd, Random random, int rounds, List<? extends Callable<?>> steps)
            throws Exception {
        AtomicBoolean running = new AtomicBoolean(true);
        List<Future<?>> workers = new ArrayList<>();
        for (Callable<?> step : steps) {
            workers.add(threads.submit(() -> {
                while (running.get()) {
                    try {
                        step.call();
                    } catch (EtcdException e) {
                        assertThat(e.reason())
                                .as(e.getMessage())
                                .isIn(EtcdException.Reason.UNAVAILABLE, EtcdException.Reason.OUTCOME_UNKNOWN);
                    }
                }
                return null;
            }));
        }
        for (int round = 0; round < rounds; round++) {
            etcd.injectFault();
            etcd.loseNextResponse(random.nextBoolean() ? "Put" : "Txn");
            etcd.failNext("Txn", random.nextBoolean() ? CallError.NO_LEADER : CallError.TIMEOUT);
            etcd.dropWatches();
            int goal = successes.get() + CALLS_PER_ROUND;
            await().atMost(Duration.ofMinutes(1))
                    .pollInterval(Duration.ofMillis(10))
                    .until(() -> successes.get() >= goal || workers.stream().anyMatch(Future::isDone));
            etcd.heal();
        }
        running.set(false);
        for (Future<?> worker : workers) {
            worker.get();
        }
    }

    private Callable<?> caller(EtcdClient client, int id, Random random) {
        AtomicInteger values = new AtomicInteger();
        return () -> {
            String key = ALL.key() + random.nextInt(4);
            Request.Put put = new Request.Put(key, id + "." + values.incrementAndGet(), 0);
            switch (random.nextInt(5)) {
                case 0 -> run(client, id, ALL);
                case 1 -> run(client, id, put);
                case 2 ->
                    run(client, id, new Request.Txn(List.of(), List.of(new Request.Delete(key, null)), List.of()));
                default -> {
                    Page seen = client.get(Query.key(key).serializable());
                    lateReads.add(
                            new HistoryCheck.LateRead(new Request.Range(key, null), seen.revision(), recorded(seen)));
                    long revision = seen.first().map(KeyValue::modRevision).orElse(0L);
                    run(
                            client,
                            id,
                            new Request.Txn(
                                    List.of(new Request.Compare(key, revision, null)), List.of(put), List.of()));
                }
            }
            return null;
        };
    }

    /** A call that fails as unavailable is not recorded, so the checker fails if it has had an effect. */
    private void run(EtcdClient client, int id, Request request) {
        long calledAt = System.nanoTime();
        try {
            Response response = send(client, request);
            history.add(new Operation(id, request, calledAt, System.nanoTime(), response));
            successes.incrementAndGet();
        } catch (EtcdException e) {
            if (e.reason() == EtcdException.Reason.OUTCOME_UNKNOWN) {
                history.add(Operation.unknown(id, request, calledAt));
            }
            throw e;
        }
    }

    private static Response send(EtcdClient client, Request request) {
        if (request instanceof Request.Put put) {
            return new Response(client.put(put.key(), put.value()), new Response.Done());
        }
        if (request instanceof Request.Txn txn && txn.success().get(0) instanceof Request.Put put) {
            Compare unchanged = new Compare.OfField(
                    put.key(),
                    Compare.Field.MOD_REVISION,
                    Compare.Relation.EQUAL,
                    txn.compares().get(0).modRevision());
            TxnResult result = client.commit(Txn.when(unchanged).then(Op.put(put.key(), put.value())));
            return new Response(
                    result.revision(),
                    new Response.Decided(
                            result.succeeded(), result.succeeded() ? List.of(new Response.Done()) : List.of()));
        }
        if (request instanceof Request.Txn txn && txn.success().get(0) instanceof Request.Delete delete) {
            TxnResult result = client.commit(Txn.of(Op.delete(delete.key())));
            return new Response(
                    result.revision(), new Response.Decided(true, List.of(new Response.Deleted(result.deleted()))));
        }
        Page page = client.get(Query.prefix(ALL.key()));
        return new Response(page.revision(), new Response.Found(recorded(page)));
    }

    private static List<WatchGuarantees.Told> readToEnd(Watch<List<Event>> watch) throws InterruptedException {
        List<WatchGuarantees.Told> told = new ArrayList<>();
        List<Event> events;
        do {
            events = watch.take();
            told.add(new WatchGuarantees.Told(
                    events.get(0).revision(),
                    events.stream().map(ClientHistoryTest::recorded).toList()));
        } while (!events.get(0).key().equals("/k/end"));
        return told;
    }

    private static dev.cairn.testing.history.Event recorded(Event event) {
        return new dev.cairn.testing.history.Event(
                event.key(),
                event.revision(),
                event.current().map(ClientHistoryTest::recorded).orElse(null),
                event.previous().map(ClientHistoryTest::recorded).orElse(null));
    }

    private static List<dev.cairn.testing.history.KeyValue> recorded(Page page) {
        return page.keyValues().stream().map(ClientHistoryTest::recorded).toList();
    }

    private static dev.cairn.testing.history.KeyValue recorded(KeyValue each) {
        return new dev.cairn.testing.history.KeyValue(
                each.key(), each.value(), each.createRevision(), each.modRevision(), each.version(), each.lease());
    }
}
