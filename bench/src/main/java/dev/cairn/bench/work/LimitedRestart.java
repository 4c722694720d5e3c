package dev.cairn.bench.work;

import dev.cairn.bench.load.GatewayClient;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Server;
import dev.cairn.bench.process.Setting;
import dev.cairn.bench.process.Waiting;
import java.io.IOException;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A rolling restart of three members with a CPU limit, while a client of each sends up to 20 small puts a second. */
record LimitedRestart(Heading heading) implements Workload {
    private static final Figure START = Figure.of("slowest start", "s");
    private static final Figure SLOWEST_WRITE = Figure.of("slowest write", "ms");
    private static final Figure FAILED = Figure.of("failed writes", "");
    private static final Figure ELECTIONS = Figure.of("elections", "");

    private static final double SETTLE_SECONDS = 15;
    private static final double AFTER_RESTART_SECONDS = 5;
    private static final long WRITE_PAUSE_MILLIS = 50;
    private static final long PROBE_PAUSE_MILLIS = 200;

    /** An estimate for the bootstrap and the restarts; the mean of both servers. */
    private static final double STARTS_SECONDS = 30;

    static Target[] allTargets() {
        return new Target[] {
            Target.ours(START, 10).stretchedTo(5), Target.ours(SLOWEST_WRITE, 2_000), Target.ours(ELECTIONS, 3)
        };
    }

    @Override
    public Setting setting() {
        return Setting.KUBERNETES_LIMITED_CPU;
    }

    @Override
    public double seconds(Plan plan) {
        return STARTS_SECONDS + (SETTLE_SECONDS + setting().members() * AFTER_RESTART_SECONDS) / plan.share();
    }

    @Override
    public Sample run(Run run) throws IOException {
        try (Members members = run.start(setting())) {
            Writers writers = new Writers(members);
            double slowestStart = 0;
            long firstTerm;
            try (writers) {
                for (Server server : members.all()) {
                    writers.resumeWhenServing(server);
                }
                Waiting.pauseSeconds(SETTLE_SECONDS / run.plan().share());
                writers.millis.clear();
                writers.failed.set(0);
                firstTerm = writers.term.get();
                for (Server server : members.all()) {
                    writers.suspend(server);
                    server.stop();
                    server.launch();
                    slowestStart = Math.max(slowestStart, writers.resumeWhenServing(server));
                    Waiting.pauseSeconds(AFTER_RESTART_SECONDS / run.plan().share());
                }
            }
            return new Sample()
                    .add(START, slowestStart / 1000)
                    .add(Figures.P50, Quantiles.median(writers.millis))
                    .add(Figures.P99, Quantiles.percentile(writers.millis, 99))
                    .add(SLOWEST_WRITE, Quantiles.percentile(writers.millis, 100))
                    .add(FAILED, writers.failed.get())
                    .add(ELECTIONS, writers.term.get() - firstTerm);
        }
    }

    /** A thread for each member. A write counts, also if it fails, unless its own member was stopped meanwhile. */
    private static final class Writers implements AutoCloseable {
        final Queue<Double> millis = new ConcurrentLinkedQueue<>();
        final AtomicLong failed = new AtomicLong();
        final AtomicLong term = new AtomicLong();

        private final Members members;
        private final Map<Server, GatewayClient> serving = new ConcurrentHashMap<>();
        private final ScheduledExecutorService threads;

        Writers(Members members) {
            this.members = members;
            threads = Executors.newScheduledThreadPool(members.all().size());
            for (Server server : members.all()) {
                threads.scheduleWithFixedDelay(() -> write(server), 0, WRITE_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            }
        }

        void suspend(Server server) {
            serving.remove(server);
        }

        /** Returns the milliseconds from the start of the process to its first acknowledged put. */
        double resumeWhenServing(Server server) throws IOException {
            double start = server.awaitAnswer(PROBE_PAUSE_MILLIS, () -> put(newClient(server)));
            serving.put(server, newClient(server));
            return start;
        }

        private GatewayClient newClient(Server server) throws IOException {
            return new GatewayClient(server.target(), members.newSocketFactory());
        }

        private void write(Server server) {
            GatewayClient client = serving.get(server);
            if (client != null) {
                long began = System.nanoTime();
                boolean acknowledged = put(client);
                if (client.equals(serving.get(server))) {
                    millis.add((System.nanoTime() - began) / 1e6);
                    failed.addAndGet(acknowledged ? 0 : 1);
                }
            }
        }

        private boolean put(GatewayClient client) {
            try {
                term.accumulateAndGet(client.put(), Math::max);
                return true;
            } catch (IOException | RuntimeException failedOrMalformed) {
                return false;
            }
        }

        @Override
        public void close() throws IOException {
            threads.shutdown();
            Waiting.until("the last writes", threads::isTerminated);
        }
    }
}
