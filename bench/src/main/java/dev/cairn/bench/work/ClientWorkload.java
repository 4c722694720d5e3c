package dev.cairn.bench.work;

import dev.cairn.bench.load.ClosedLoop;
import dev.cairn.bench.load.OpenLoop;
import dev.cairn.bench.load.Preload;
import dev.cairn.bench.process.Members;
import java.io.IOException;
import java.util.List;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * A load of a thousand clients from etcd's own tool, and afterwards requests at a steady rate.
 *
 * @param keys the number of keys that exist beforehand: {@code 00000000} and so on
 * @param command arguments of etcd's tool, without clients, connections and number of requests
 * @param steady the requests at a steady rate; null if only the clients are useful
 */
record ClientWorkload(
        Heading heading,
        int keys,
        List<String> command,
        @Nullable Steady steady) implements Workload {
    private static final int CLIENTS = 1000;
    private static final int CONNECTIONS = 100;

    /** The estimated throughput of a slow machine; used only at the start of the warm-up. */
    private static final double GUESS_PER_SECOND = 5_000;

    private static final int OPERATIONS_OF_CPU = 100_000;

    /** The rate must be below what either server achieves on a small machine. */
    record Steady(double perSecond, OpenLoop.Request request) {}

    @Override
    public double seconds(Plan plan) {
        double open = steady == null ? 0 : plan.open() + plan.clientWarmUp();
        return Plan.AROUND_SECONDS + Preload.seconds(keys) + open + plan.warmUpSeconds() + plan.closed();
    }

    @Override
    public Sample run(Run run) throws IOException {
        try (Members members = run.start(setting())) {
            Preload.keys(members, keys);
            return measure(run, members);
        }
    }

    private Sample measure(Run run, Members members) throws IOException {
        double rate = run.warmUp(members, command, CLIENTS, CONNECTIONS, GUESS_PER_SECOND);
        long total = Run.total(rate, run.plan().closed(), CLIENTS);
        double written = members.bytesWritten();
        double cpu = members.cpuSeconds();
        ClosedLoop closed = run.closedLoop(members, command, CLIENTS, CONNECTIONS, total);
        cpu = members.cpuSeconds() - cpu;
        written = members.bytesWritten() - written;
        return sample(members, closed, total, cpu, written, steadily(run, members));
    }

    /** Returns null if the workload has no steady requests. */
    private @Nullable Histogram steadily(Run run, Members members) throws IOException {
        if (steady == null) {
            return null;
        }
        try (OpenLoop open = new OpenLoop(members, CONNECTIONS, steady.request())) {
            return run.steadily(open, steady.perSecond()).withoutFailure();
        }
    }

    private static Sample sample(
            Members members, ClosedLoop closed, double done, double cpu, double written, @Nullable Histogram nanos)
            throws IOException {
        return new Sample()
                .add(Figures.THROUGHPUT, closed.perSecond())
                .add(Figures.CPU, cpu * OPERATIONS_OF_CPU / done)
                .add(Figures.P50, closed.p50Millis())
                .add(Figures.P99, closed.p99Millis())
                .add(Figures.STEADY_P50, millis(nanos, 50))
                .add(Figures.STEADY_P99, millis(nanos, 99))
                .add(Figures.STEADY_P999, millis(nanos, 99.9))
                .add(Figures.WRITTEN, written / done)
                .add(Figures.RESIDENT, members.residentMebibytes())
                .add(Figures.ANONYMOUS, members.anonymousMebibytes());
    }

    private static double millis(@Nullable Histogram nanos, double percentile) {
        return nanos == null ? Double.NaN : nanos.getValueAtPercentile(percentile) / 1e6;
    }
}
