package dev.cairn.bench.work;

import dev.cairn.bench.load.ClosedLoop;
import dev.cairn.bench.load.Kubeload;
import dev.cairn.bench.load.OpenLoop;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Programs;
import dev.cairn.bench.process.Setting;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs one workload with one of the two servers, from the first pair to the last. Used by one thread at a time. */
public final class Run implements AutoCloseable {
    /** The minimum duration of a run of etcd's tool, so that all its clients have started. */
    private static final double CHUNK_SECONDS = 1;

    private final Path server;
    private final Programs programs;
    private final Path scratch;
    private final Plan plan;
    private final Rates.Source rates;
    private @Nullable Members kept;
    private int pair;
    private int pairs = 1;

    /**
     * @param server the binary of the server
     * @param scratch the parent of all data directories
     */
    public Run(Path server, Programs programs, Path scratch, Plan plan, Rates.Source rates) {
        this.server = server;
        this.programs = programs;
        this.scratch = scratch;
        this.plan = plan;
        this.rates = rates;
    }

    /** @param number counted from 0 */
    public void beginPair(int number, int of) {
        pair = number;
        pairs = of;
    }

    /** Gives each phase an equal share of the pairs, in order, and returns that of the current pair. */
    <T> T current(List<T> phases) {
        return phases.get(pair * phases.size() / pairs);
    }

    Path etcdctl() {
        return programs.etcdctl();
    }

    Path etcdutl() {
        return server.resolveSibling("etcdutl");
    }

    Path server() {
        return server;
    }

    Plan plan() {
        return plan;
    }

    /** Call this before starting a server. */
    Rates rates() throws IOException {
        return rates.get();
    }

    /** Fills a server with the data that a workload needs. */
    interface Fill {
        void into(Members members) throws IOException;
    }

    /** Members that are started and filled for the first pair. Later pairs get them as the last one has left them. */
    Members kept(Setting setting, Fill fill) throws IOException {
        if (kept != null) {
            return kept;
        }
        Members filled = start(setting);
        try {
            fill.into(filled);
        } catch (IOException | RuntimeException e) {
            filled.close();
            throw e;
        }
        kept = filled;
        return filled;
    }

    @Override
    public void close() throws IOException {
        if (kept != null) {
            kept.close();
        }
    }

    Members start(Setting setting) throws IOException {
        return Members.start(setting, server, programs, scratch);
    }

    Kubeload kubeload(Members members, List<String> load) throws IOException {
        return new Kubeload(programs.kubeload(), members.reach(), load);
    }

    Path tool() {
        return programs.benchmark();
    }

    /**
     * Warms up the servers with this many clients. Each round uses half of the remaining time, since the rate
     * increases.
     *
     * @param guess the estimated number of requests per second
     * @return the rate at the end; the estimate if there is no warm-up
     */
    double warmUp(Members members, List<String> command, int clients, int connections, double guess)
            throws IOException {
        double planned = plan.warmUpSeconds();
        double rate = guess;
        long end = System.nanoTime() + (long) (planned * 1e9);
        for (double left = planned; left > 0; left = (end - System.nanoTime()) / 1e9) {
            double seconds = Math.min(left, Math.max(CHUNK_SECONDS, left / 2));
            rate = closedLoop(members, command, clients, connections, total(rate, seconds, clients))
                    .perSecond();
        }
        return rate;
    }

    /** The number of requests that take about this long; at least one for each client. */
    static long total(double perSecond, double seconds, int clients) {
        return Math.max(clients, (long) (perSecond * seconds));
    }

    ClosedLoop closedLoop(Members members, List<String> command, int clients, int connections, long total)
            throws IOException {
        return ClosedLoop.run(tool(), members.reach(), arguments(command, clients, connections, total));
    }

    static List<String> arguments(List<String> command, int clients, int connections, long total) {
        List<String> arguments = new ArrayList<>(command);
        arguments.add("--clients=" + clients);
        arguments.add("--conns=" + connections);
        arguments.add("--total=" + total);
        return arguments;
    }

    /** Runs the open loop for the planned time, after warming up the client. */
    OpenLoop.Answers steadily(OpenLoop open, double perSecond) throws IOException {
        if (plan.clientWarmUp() > 0) {
            open.run(perSecond, plan.clientWarmUp()).withoutFailure();
        }
        return open.run(perSecond, plan.open());
    }
}
