package dev.cairn.it.scale;

import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.Parallel;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the operations of a large cluster end no unrelated watch or lock, and a new member needs one snapshot.
 *
 * <p>Method: three members with the memory for 5,000 nodes hold 4 GB of pods and events. While pods are updated, a
 * member joins, a million events are deleted and compacted, all members are defragmented, and the leader is killed.
 * {@code -Dcairn.scale.percent} selects a share of that size.
 */
@Tag("long")
@Tag("scale")
@Timeout(3600)
class RealSizeTest {
    private static final int PERCENT = Integer.getInteger("cairn.scale.percent", 100);
    private static final int EVENTS = 10_000 * PERCENT;
    private static final int PODS = 2800 * PERCENT;
    private static final int EVENTS_PER_LEASE = 1000;
    private static final int PUTS_PER_TXN = 100;
    private static final int UPDATES_PER_SECOND = 100;
    private static final int UPDATES_IN_FLIGHT_MAX = 500;
    private static final String QUOTA = "--quota-backend-bytes=" + (8L << 30);
    private static final Consumer<ServerProcess> MEMORY = member -> member.withJavaOptions("-XX:MaxRAM=4g");
    private static final Duration LIMIT = Duration.ofMinutes(15);

    @TempDir
    Path directory;

    private final Queue<Long> acknowledged = new ConcurrentLinkedQueue<>();
    private final Map<Status.Code, Integer> failures = new ConcurrentSkipListMap<>();
    private final Semaphore room = new Semaphore(UPDATES_IN_FLIGHT_MAX);
    private final ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
    private final List<StubClient> clients = new ArrayList<>();
    private final List<Command> commands = new ArrayList<>();
    private final List<PodWatch> watches = new ArrayList<>();
    private long stepBeganNanos = System.nanoTime();

    @AfterEach
    void stop() {
        load.shutdownNow();
        clients.forEach(StubClient::close);
        commands.forEach(Command::kill);
    }

    @Test
    void shouldDisturbNoWatchAndNoLock() {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of(QUOTA), MEMORY, ours(), ours(), ours())) {
            cluster.makeLeader(0);
            fill(connect(cluster.member(0)));
            cluster.makeLeader(0);
            done("filling " + cluster.ctlUntilDone(0, "endpoint", "status").split(", ", -1)[4]);

            watches.add(PodWatch.open(connect(cluster.member(1))));
            watches.add(PodWatch.open(connect(cluster.member(2))));
            Command holder = start(cluster.member(1), "lock", "job");
            holder.awaitLines(1, LIMIT);
            Command waiter = start(cluster.member(2), "lock", "job", "echo", "locked");
            await().atMost(LIMIT).until(() -> lockKeys(cluster).size() == 2);
            List<String> queue = lockKeys(cluster);
            StubClient writer = connect(cluster.member(1));
            var _ = load.scheduleAtFixedRate(
                    () -> update(writer), 0, 1_000_000 / UPDATES_PER_SECOND, TimeUnit.MICROSECONDS);

            int joined = join(cluster);
            done("joining");
            deleteEvents(cluster);
            done("deleting and compacting");
            for (int member = 0; member <= joined; member++) {
                operate(cluster.member(member), "defrag");
            }
            done("defragmenting");
            cluster.makeLeader(0);
            cluster.member(0).kill();
            int before = acknowledged.size();
            await().atMost(LIMIT).until(() -> acknowledged.size() > before + 5 * UPDATES_PER_SECOND);
            done("losing the leader");

            load.shutdown();
            await().atMost(LIMIT).until(() -> room.availablePermits() == UPDATES_IN_FLIGHT_MAX);
            for (PodWatch watch : watches) {
                await().atMost(LIMIT).until(() -> watch.end() != null || watch.hasReceived(acknowledged));
                assertThat(watch.end()).isNull();
            }
            assertThat(lockKeys(cluster)).isEqualTo(queue);
            holder.stop(LIMIT);
            assertThat(waiter.await(LIMIT).success()).contains("locked");
            assertThat(cluster.member(joined).log()).containsOnlyOnce("applied snapshot");
        }
    }

    private void fill(StubClient client) {
        // Three writers keep the members busy while the next transaction is made.
        Parallel.forEach(List.of(0, 1, 2), writer -> {
            long lease = 0;
            for (int first = writer * PUTS_PER_TXN; first < EVENTS + PODS; first += 3 * PUTS_PER_TXN) {
                if (first < EVENTS && first / (3 * PUTS_PER_TXN) % (EVENTS_PER_LEASE / PUTS_PER_TXN) == 0) {
                    lease = client.grant(3600);
                }
                TxnRequest.Builder txn = TxnRequest.newBuilder();
                for (int i = first; i < first + PUTS_PER_TXN; i++) {
                    txn.addSuccessBuilder()
                            .setRequestPut(
                                    i < EVENTS ? KubernetesObjects.event(i, lease) : KubernetesObjects.pod(i - EVENTS));
                }
                assertThat(client.txn(txn).getSucceeded()).isTrue();
            }
        });
    }

    /** A cluster that is slower than the load gets fewer updates. */
    private void update(StubClient client) {
        if (!room.tryAcquire()) {
            return;
        }
        KVGrpc.newStub(client.channel())
                .put(KubernetesObjects.pod(ThreadLocalRandom.current().nextInt(PODS)), new StreamObserver<>() {
                    @Override
                    public void onNext(PutResponse response) {
                        acknowledged.add(response.getHeader().getRevision());
                    }

                    @Override
                    public void onError(Throwable cause) {
                        failures.merge(Status.fromThrowable(cause).getCode(), 1, Integer::sum);
                        room.release();
                    }

                    @Override
                    public void onCompleted() {
                        room.release();
                    }
                });
    }

    private static int join(ProcessCluster cluster) {
        int number = cluster.prepare(ours());
        ServerProcess member = cluster.member(number);

        cluster.changeUntilDone("member", "add", "m" + number, "--learner", "--peer-urls=" + member.peerUrl());
        assertThat(member.withFlags(cluster.flags(number, "existing", QUOTA)).tryStart(LIMIT))
                .isNull();
        cluster.changeUntilDone("member", "promote", cluster.id(number));
        return number;
    }

    private void deleteEvents(ProcessCluster cluster) {
        // On a small machine the deletion may outlast the timeout of its request.
        cluster.ctlUntilDone(0, "del", "--prefix", KubernetesObjects.EVENTS);
        long revision = connect(cluster.member(0)).put(KubernetesObjects.pod(0).toBuilder());
        operate(cluster.member(0), "compact", Long.toString(revision));
    }

    private static List<String> lockKeys(ProcessCluster cluster) {
        return cluster.ctlUntilDone(1, "get", "--prefix", "job/", "--keys-only")
                .lines()
                .filter(line -> !line.isEmpty())
                .toList();
    }

    private static void operate(ServerProcess member, String... arguments) {
        List<String> command = new ArrayList<>(Command.etcdctl(member, arguments));
        command.add("--command-timeout=" + LIMIT.toSeconds() + "s");
        Command.run(command, LIMIT).success();
    }

    private Command start(ServerProcess member, String... arguments) {
        commands.add(Command.start(Command.etcdctl(member, arguments)));
        return commands.get(commands.size() - 1);
    }

    private StubClient connect(ServerProcess member) {
        clients.add(StubClient.of(member).withLargeResponses().withDeadline(LIMIT));
        return clients.get(clients.size() - 1);
    }

    private void done(String step) {
        long now = System.nanoTime();
        System.out.printf(
                "%s took %d s; updates so far: %d, failed: %s%n",
                step, TimeUnit.NANOSECONDS.toSeconds(now - stepBeganNanos), acknowledged.size(), failures);
        stepBeganNanos = now;
        assertThat(watches)
                .extracting(PodWatch::end)
                .as("the watches after " + step)
                .allMatch(Objects::isNull);
    }
}
