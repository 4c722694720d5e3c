package consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeyRange;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/**
 * Measures the remote client beside jetcd, against the server whose URL is the argument. The two take turns, and the
 * first half of the pairs warms up. Each caller waits for its response before it sends the next request. Run by
 * embedded/benchmark.
 */
public final class RemoteBenchmark {
    private static final int PAIRS = 5;
    private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final String VALUE = "v".repeat(256);
    private static final int EVENT_WATCHERS = 16;

    /** @param watch passes the value of each event of the key to the listener, and returns what ends the watch */
    private record Contender(
            BiConsumer<String, String> put,
            Consumer<String> get,
            Consumer<String> increment,
            BiFunction<String, Consumer<String>, AutoCloseable> watch) {}

    private record Result(double perSecond, double p99Micros) {}

    private interface Load {
        /** Reports the latency of each operation. */
        void run(Contender contender, LongConsumer onLatency) throws Exception;
    }

    private RemoteBenchmark() {}

    public static void main(String[] arguments) throws Exception {
        try (EtcdClient client = EtcdClient.connect(arguments[0]);
                Client jetcd = Client.builder().endpoints(arguments[0]).build()) {
            Contender ours = new Contender(
                    client::put,
                    client::get,
                    key -> client.update(key, old -> next(old.orElse("0"))),
                    (key, listener) -> client.watch(KeyRange.key(key))
                            .forEach(events -> listener.accept(
                                    events.get(0).current().orElseThrow().value())));
            Contender theirs = new Contender(
                    (key, value) ->
                            jetcd.getKVClient().put(bytes(key), bytes(value)).join(),
                    key -> jetcd.getKVClient().get(bytes(key)).join(),
                    key -> increment(jetcd.getKVClient(), bytes(key)),
                    (key, listener) -> jetcd.getWatchClient()
                            .watch(
                                    bytes(key),
                                    response -> response.getEvents()
                                            .forEach(event -> listener.accept(event.getKeyValue()
                                                    .getValue()
                                                    .toString(UTF_8)))));
            for (int callers : new int[] {32, 1}) {
                compare(
                        "put, callers: " + callers,
                        ours,
                        theirs,
                        calls(callers, (each, key) -> each.put().accept(key, VALUE)));
                compare(
                        "get, callers: " + callers,
                        ours,
                        theirs,
                        calls(callers, (each, key) -> each.get().accept(key)));
            }
            for (int callers : new int[] {100, 8, 1}) {
                compare(
                        "update, callers: " + callers,
                        ours,
                        theirs,
                        calls(callers, (each, _) -> each.increment().accept("/keys/counter")));
            }
            compare("event, watchers: " + EVENT_WATCHERS, ours, theirs, RemoteBenchmark::events);
        }
        // jetcd leaves threads that are no daemons.
        System.exit(0);
    }

    private static String next(String number) {
        return Long.toString(Long.parseLong(number) + 1);
    }

    /** The usual loop with jetcd. Unlike {@code update}, it cannot tell what became of a lost response. */
    private static void increment(KV store, ByteSequence key) {
        List<KeyValue> read = store.get(key).join().getKvs();
        while (true) {
            long revision = read.isEmpty() ? 0 : read.getFirst().getModRevision();
            String value =
                    next(read.isEmpty() ? "0" : read.getFirst().getValue().toString(UTF_8));
            TxnResponse response = store.txn()
                    .If(new Cmp(key, Cmp.Op.EQUAL, CmpTarget.modRevision(revision)))
                    .Then(Op.put(key, bytes(value), PutOption.DEFAULT))
                    .Else(Op.get(key, GetOption.DEFAULT))
                    .commit()
                    .join();
            if (response.isSucceeded()) {
                return;
            }
            read = response.getGetResponses().getFirst().getKvs();
        }
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    private static Load calls(int callers, BiConsumer<Contender, String> call) {
        return (contender, onLatency) -> {
            long endNanos = System.nanoTime() + TURN_NANOS;
            List<Thread> threads = IntStream.range(0, callers)
                    .mapToObj(caller -> new Thread(() -> {
                        for (long start = System.nanoTime(); start < endNanos; start = System.nanoTime()) {
                            call.accept(contender, "/keys/" + caller);
                            onLatency.accept(System.nanoTime() - start);
                        }
                    }))
                    .toList();
            threads.forEach(Thread::start);
            for (Thread thread : threads) {
                thread.join();
            }
        };
    }

    /** Each watcher has a key and a writer. An event's latency counts from the start of its write. */
    private static void events(Contender contender, LongConsumer onLatency) throws Exception {
        List<AutoCloseable> watches = IntStream.range(0, EVENT_WATCHERS)
                .mapToObj(i -> contender
                        .watch()
                        .apply("/keys/" + i, value -> onLatency.accept(System.nanoTime() - Long.parseLong(value))))
                .toList();
        calls(EVENT_WATCHERS, (each, key) -> each.put().accept(key, Long.toString(System.nanoTime())))
                .run(contender, latency -> {});
        for (AutoCloseable watch : watches) {
            watch.close();
        }
    }

    private static Result measure(Contender contender, Load load) throws Exception {
        Queue<Long> latencies = new ConcurrentLinkedQueue<>();
        long start = System.nanoTime();
        load.run(contender, latencies::add);
        double seconds = (System.nanoTime() - start) / 1e9;
        long[] sorted = latencies.stream().mapToLong(Long::longValue).sorted().toArray();
        return new Result(sorted.length / seconds, sorted[sorted.length * 99 / 100] / 1e3);
    }

    private static void compare(String name, Contender ours, Contender theirs, Load load) throws Exception {
        double[] throughput = new double[PAIRS];
        double[] p99 = new double[PAIRS];
        for (int pair = -PAIRS; pair < PAIRS; pair++) {
            Result own = measure(ours, load);
            Result other = measure(theirs, load);
            if (pair >= 0) {
                throughput[pair] = own.perSecond() / other.perSecond();
                p99[pair] = own.p99Micros() / other.p99Micros();
            }
        }
        System.out.printf("%-22s Cairn / jetcd: throughput %s, p99 %s%n", name, summary(throughput), summary(p99));
    }

    private static String summary(double[] ratios) {
        Arrays.sort(ratios);
        return String.format("%.2f (%.2f to %.2f)", ratios[PAIRS / 2], ratios[0], ratios[PAIRS - 1]);
    }
}
