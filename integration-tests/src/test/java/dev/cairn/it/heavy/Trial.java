package dev.cairn.it.heavy;

import static org.awaitility.Awaitility.await;

import com.google.common.io.Closer;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Op;
import dev.cairn.client.Txn;
import dev.cairn.it.heavy.Outcome.Failure;
import dev.cairn.it.process.Command;
import dev.cairn.testing.TcpRelay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionTimeoutException;

/** One run of a load on Cairn or on etcd. Confined to one thread. */
final class Trial {

    /** A step that takes this long hangs. */
    private static final Duration LIMIT = Duration.ofMinutes(5);

    private static final int FILL_TXN_BYTES = 300_000;
    private static final int BACKLOG_VALUE_BYTES = 7000;
    private static final int BACKLOG_BATCHES_PER_COMPACTION = 8;

    private final Load load;
    private final Path directory;
    private final Closer resources;
    private final Servers servers;
    private final List<ClientProcess> clients = new ArrayList<>();
    private final List<String> faults = new ArrayList<>();

    private Trial(Path program, Load load, Path directory, Closer resources) {
        this.load = load;
        this.directory = directory;
        this.resources = resources;
        servers = resources.register(new Servers(program, load, directory));
    }

    static Outcome run(Path program, Load load, Path directory) throws IOException {
        try (Closer resources = Closer.create()) {
            return new Trial(program, load, Files.createDirectories(directory), resources).run();
        }
    }

    private Outcome run() throws IOException {
        Noise noise = Noise.create(directory);
        servers.start();
        try (EtcdClient operator = EtcdClient.builder()
                .endpoints(servers.leader().clientUrl())
                .timeout(Duration.ofMinutes(1))
                .connect()) {
            if (load.catchesUp()) {
                writeBacklog(operator, noise);
            }
            fillList(operator, noise);
            startClients();
            try {
                runClients(operator);
                servers.checkServing();
            } catch (AssertionError | ConditionTimeoutException | EtcdException e) {
                faults.add(e.toString());
            }
        }
        return outcome();
    }

    /** Overwrites a few keys and compacts, so that the history is long while the store stays small. */
    private void writeBacklog(EtcdClient operator, Noise noise) {
        long batches = load.backlogBytes() / BACKLOG_VALUE_BYTES / Job.BATCH;
        for (int batch = 1; batch <= batches; batch++) {
            List<CompletableFuture<Long>> puts = new ArrayList<>();
            for (int i = 0; i < Job.BATCH; i++) {
                puts.add(operator.async()
                        .put(Job.key("/backlog/", i), noise.value(batch * Job.BATCH + i, BACKLOG_VALUE_BYTES)));
            }
            long revision =
                    puts.stream().mapToLong(CompletableFuture::join).max().orElseThrow();
            if (batch % BACKLOG_BATCHES_PER_COMPACTION == 0) {
                Command.run(Command.etcdctl(servers.leader(), "compact", "--physical", Long.toString(revision)), LIMIT)
                        .success();
            }
        }
    }

    private void fillList(EtcdClient operator, Noise noise) {
        int batch = Math.min(Job.BATCH, FILL_TXN_BYTES / load.listValueBytes());
        for (int first = 0; first < load.listKeys(); first += batch) {
            operator.commit(Txn.of(IntStream.range(first, first + batch)
                    .mapToObj(i -> Op.put(Job.key(Job.LIST_PREFIX, i), noise.value(i, load.listValueBytes())))
                    .toArray(Op[]::new)));
        }
    }

    private void startClients() throws IOException {
        for (Load.Client client : load.clients()) {
            int port = servers.port(client.route());
            if (client.linkBytesPerSecond() != Load.FAST) {
                TcpRelay link = resources.register(new TcpRelay(port));
                link.limitRate(client.linkBytesPerSecond());
                port = link.port();
            }
            clients.add(resources.register(new ClientProcess(client, port, directory)));
        }
    }

    private void runClients(EtcdClient operator) {
        awaitClients("the leases and watchers");
        // When this key has expired, the clients' leases are alive only because they were renewed.
        operator.put("/unrenewed", "", Duration.ofSeconds(load.ttlSeconds()));
        clients.forEach(ClientProcess::resume);
        if (load.catchesUp()) {
            servers.startAbsentMember(LIMIT);
        }
        awaitClients("the rounds and their events");
        awaitWhileRunning(
                "the expiry of a lease", () -> operator.get("/unrenewed").isEmpty());
        clients.forEach(ClientProcess::resume);
        awaitClients("the count of the leases");
    }

    private void awaitClients(String step) {
        awaitWhileRunning(step, () -> clients.stream().noneMatch(ClientProcess::isBusy));
    }

    private void awaitWhileRunning(String what, Callable<Boolean> condition) {
        await(what)
                .atMost(LIMIT)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .until(() -> {
                    servers.checkRunning();
                    return condition.call();
                });
    }

    private Outcome outcome() {
        List<Failure> failures = new ArrayList<>();
        for (int i = 0; i < clients.size(); i++) {
            ClientProcess process = clients.get(i);
            Load.Client client = load.clients().get(i);
            int status = process.status().orElse(0);
            if (status == Job.EXIT_REFUSED) {
                failures.add(new Failure(client, Failure.Kind.REFUSED, process.report()));
            } else if (status == Job.EXIT_LEASE_LOST) {
                failures.add(new Failure(client, Failure.Kind.LEASE_LOST, process.report() + servers.leaseEvidence()));
            } else if (status != 0) {
                faults.add(process.report());
            } else if (process.isBusy()) {
                faults.add("a client has not finished: " + process.report());
            }
        }
        if (servers.hasRaisedAlarm()) {
            faults.add("an alarm was raised");
        }
        return new Outcome(load.memoryMib(), servers.peaksMib(), List.copyOf(failures), List.copyOf(faults));
    }
}
