package dev.cairn.it.heavy;

import static dev.cairn.it.heavy.Job.BATCH;
import static dev.cairn.it.heavy.Job.EXIT_LEASE_LOST;
import static dev.cairn.it.heavy.Job.EXIT_REFUSED;
import static dev.cairn.it.heavy.Job.EXIT_WRONG;
import static dev.cairn.it.heavy.Job.LIST_PREFIX;
import static dev.cairn.it.heavy.Job.key;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Throwables;
import dev.cairn.client.AsyncEtcdClient;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdClientBuilder;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Event;
import dev.cairn.client.KeyRange;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Selection;
import dev.cairn.client.Txn;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** The program that runs a {@link Job} with Cairn's Java client. The client's threads run the checks. */
final class JavaClient {
    private final Job job;
    private final AsyncEtcdClient etcd;
    private final Noise noise;
    private final Map<String, Long> versions = new ConcurrentHashMap<>();
    private final CountDownLatch missingEvents;

    private JavaClient(Job job, AsyncEtcdClient etcd, Noise noise) {
        this.job = job;
        this.etcd = etcd;
        this.noise = noise;
        missingEvents = new CountDownLatch((job.watchers() + job.burst()) * job.rounds());
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> fail(failure));
        Job job = Job.fromJson(arguments[1]);
        // Calls in Go and Python have no deadline, and a list on a slow link takes longer than this client's default.
        EtcdClientBuilder builder = EtcdClient.builder()
                .endpoints(arguments[0])
                .timeout(Duration.ofHours(1))
                .sessionTtl(Duration.ofSeconds(job.ttlSeconds()));
        if (arguments[0].startsWith("https:")) {
            builder.trustedCertificates(Path.of("ca.crt")).certificate(Path.of("client.crt"), Path.of("client.key"));
        }
        new JavaClient(job, builder.connect().async(), Noise.read(Path.of(""))).run();
        end(0, "done");
    }

    private void run() throws IOException, InterruptedException {
        inBatches(job.leases(), this::grant);
        watch(KeyRange.prefix(job.prefix() + "large/")).join();
        inBatches(job.watchers(), index -> watch(KeyRange.key(key(job.prefix() + "small/", index))));
        awaitOthers();
        IntStream.range(0, job.rounds()).forEach(this::runRound);
        missingEvents.await();
        awaitOthers();
        long left = etcd.count(KeyRange.prefix(job.prefix() + "leased/")).join();
        if (left != job.leases()) {
            end(EXIT_LEASE_LOST, left + " of " + job.leases() + " leases are left");
        }
    }

    private CompletableFuture<?> grant(int index) {
        return etcd.lease().thenCompose(lease -> {
            lease.lost().thenRun(() -> end(EXIT_LEASE_LOST, "a renewed lease was lost"));
            return etcd.put(key(job.prefix() + "leased/", index), "", lease);
        });
    }

    private CompletableFuture<?> watch(KeyRange keys) {
        return etcd.watch(keys)
                .thenAccept(watch -> watch.forEach(events -> events.forEach(this::checkEvent))
                        .ended()
                        .whenComplete((closed, failure) -> fail(failure)));
    }

    private void checkEvent(Event event) {
        if (event.current().orElseThrow().version() != versions.merge(event.key(), 1L, Long::sum)) {
            end(EXIT_WRONG, "an event of " + event.key() + " was skipped or repeated");
        }
        missingEvents.countDown();
    }

    private void runRound(int round) {
        CompletableFuture<?> burst = atOnce(IntStream.range(0, job.burst()), index -> writeAndRead(index, round));
        CompletableFuture<?> lists =
                atOnce(IntStream.range(0, job.lists()), index -> list().thenAccept(this::checkList));
        for (int first = 0; first < job.watchers(); first += BATCH) {
            Op[] puts = batch(first, job.watchers())
                    .mapToObj(index -> Op.put(key(job.prefix() + "small/", index), ""))
                    .toArray(Op[]::new);
            etcd.commit(Txn.of(puts)).join();
        }
        burst.join();
        lists.join();
    }

    private CompletableFuture<?> writeAndRead(int index, int round) {
        String key = key(job.prefix() + "large/", index);
        byte[] value = noise.value(index + round, job.burstValueBytes());
        return etcd.put(key, value).thenCompose(revision -> etcd.get(key)).thenAccept(found -> {
            if (found.isEmpty() || !Arrays.equals(found.get().bytes(), value)) {
                end(EXIT_WRONG, key + " does not have the value that was written");
            }
        });
    }

    private CompletableFuture<Page> list() {
        Query query = Query.of(KeyRange.between(key(LIST_PREFIX, 0), key(LIST_PREFIX, job.listKeys())));
        return job.sorted() ? etcd.select(Selection.of(query).ascendingBy(Selection.SortKey.VALUE)) : etcd.get(query);
    }

    private void checkList(Page page) {
        if (page.keyValues().size() != job.listKeys()) {
            end(EXIT_WRONG, "a list has " + page.keyValues().size() + " of " + job.listKeys() + " keys");
        }
        byte[] previous = {};
        for (KeyValue each : page.keyValues()) {
            int index = Integer.parseInt(each.key().substring(LIST_PREFIX.length()));
            if (!Arrays.equals(each.bytes(), noise.value(index, job.listValueBytes()))) {
                end(EXIT_WRONG, "a list has a wrong value for " + each.key());
            }
            byte[] sortKey = job.sorted() ? each.bytes() : each.key().getBytes(UTF_8);
            if (Arrays.compareUnsigned(previous, sortKey) >= 0) {
                end(EXIT_WRONG, "a list is out of order");
            }
            previous = sortKey;
        }
    }

    private static void inBatches(int count, IntFunction<CompletableFuture<?>> call) {
        for (int first = 0; first < count; first += BATCH) {
            atOnce(batch(first, count), call).join();
        }
    }

    private static IntStream batch(int first, int count) {
        return IntStream.range(first, Math.min(first + BATCH, count));
    }

    private static CompletableFuture<?> atOnce(IntStream indexes, IntFunction<CompletableFuture<?>> call) {
        return CompletableFuture.allOf(indexes.mapToObj(call).toArray(CompletableFuture<?>[]::new));
    }

    private static void awaitOthers() throws IOException {
        System.out.println(Job.WAITING);
        if (System.in.read() < 0) {
            end(EXIT_WRONG, "the test has ended");
        }
    }

    private static void fail(Throwable failure) {
        failure.printStackTrace();
        boolean refused = Throwables.getCausalChain(failure).stream().anyMatch(EtcdException.class::isInstance);
        end(refused ? EXIT_REFUSED : EXIT_WRONG, failure.toString());
    }

    private static void end(int status, String reason) {
        System.out.println(reason);
        Runtime.getRuntime().halt(status);
    }
}
