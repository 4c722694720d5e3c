package dev.cairn.bench.work;

import dev.cairn.bench.load.Kubeload;
import dev.cairn.bench.process.CollectorLog.Pause;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Server;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToDoubleFunction;

/**
 * What the clients and the members have shown during one load of {@link Kubeload}. Immutable.
 *
 * @param clients the figures of the clients, always for the whole load
 * @param readings of the members, in the order of time; at least two
 * @param allPauses of all members since their start; empty for etcd
 */
record Phase(Kubeload.Result clients, List<Reading> readings, Optional<List<Pause>> allPauses) {
    static final Figure CPU = Figure.of("CPU of all members", "millicores");
    static final Figure EVENT_P99 = Figure.of("event p99", "ms");
    static final Figure LIST = Figure.of("list of all pods by pages", "ms");
    static final Figure LONGEST_PAUSE = Figure.of("longest pause of the collector", "ms");
    static final Figure FULL_COLLECTIONS = Figure.of("full collections", "");

    private static final long READ_EVERY_MILLIS = 250;

    /**
     * The members at one moment.
     *
     * @param atMillis the time of day, like {@link System#currentTimeMillis()}
     * @param cpuSeconds of each member since its start
     * @param anonymousMebibytes of the member that has the most
     */
    record Reading(long atMillis, List<Double> cpuSeconds, double anonymousMebibytes) {
        private static Reading of(Members members) throws IOException {
            List<Double> cpu = new ArrayList<>();
            double anonymous = 0;
            for (Server server : members.all()) {
                cpu.add(server.usage().cpuSeconds());
                anonymous = Math.max(anonymous, server.usage().anonymousMebibytes());
            }
            return new Reading(System.currentTimeMillis(), cpu, anonymous);
        }
    }

    /** Returns when the load has ended. */
    static Phase observe(Members members, Kubeload load) throws IOException {
        List<Reading> readings = new ArrayList<>(List.of(Reading.of(members)));
        for (boolean ended = false; !ended; ) {
            ended = load.endsWithin(READ_EVERY_MILLIS);
            readings.add(Reading.of(members));
        }
        return new Phase(load.result(), readings, members.collectorLog().pauses());
    }

    /** Adds the figures that every phase has, under the name of this phase. */
    Sample addTo(Sample sample, String name) {
        return sample.add(Figures.THROUGHPUT.in(name), clients.get("rate"))
                .add(CPU.in(name), millicores())
                .add(Figures.ANONYMOUS.in(name), anonymousMebibytes())
                .add(LONGEST_PAUSE.in(name), longestPauseMillis())
                .add(FULL_COLLECTIONS.in(name), fullCollections())
                .add(Figures.P50.in(name), clients.get("p50"))
                .add(Figures.P99.in(name), clients.get("p99"))
                .add(EVENT_P99.in(name), clients.get("event_p99"));
    }

    /** Also adds the duration of a list, for a phase of warm members that is long enough to contain several. */
    Sample addWithListTo(Sample sample, String name) {
        return addTo(sample, name).add(LIST.in(name), clients.get("list_p50"));
    }

    /** One of several parts of equal length, counted from 0. */
    Phase part(int number, int parts) {
        int steps = readings.size() - 1;
        int from = steps * number / parts;
        int to = Math.max(from + 1, steps * (number + 1) / parts);
        return new Phase(clients, readings.subList(from, to + 1), allPauses);
    }

    /**
     * The CPU time of all members for one request. It is valid only for a whole load that has no other requests.
     *
     * @param count the name of the clients' figure that counts the requests
     */
    double cpuMillisPer(String count) {
        return cpuMillis() / clients.get(count);
    }

    /** The mean CPU usage of all members together. */
    double millicores() {
        return cpuMillis() * 1000 / (last().atMillis() - first().atMillis());
    }

    /** The mean number of cores that the busiest member has used. */
    double cores() {
        return Quantiles.percentile(cpuSeconds(), 100) * 1000 / (last().atMillis() - first().atMillis());
    }

    /** The most that one member has had. */
    double anonymousMebibytes() {
        return readings.stream().mapToDouble(Reading::anonymousMebibytes).max().orElseThrow();
    }

    /** Of any member; NaN for etcd. */
    double longestPauseMillis() {
        return ofPauses(
                pauses -> pauses.stream().mapToDouble(Pause::millis).max().orElse(0));
    }

    /** Of all members; NaN for etcd. */
    double fullCollections() {
        return ofPauses(pauses -> pauses.stream().filter(Pause::full).count());
    }

    private double ofPauses(ToDoubleFunction<List<Pause>> figure) {
        return allPauses
                .map(all ->
                        figure.applyAsDouble(all.stream().filter(this::contains).toList()))
                .orElse(Double.NaN);
    }

    private boolean contains(Pause pause) {
        return pause.endMillis() > first().atMillis() && pause.endMillis() <= last().atMillis();
    }

    double cpuMillis() {
        return cpuSeconds().stream().mapToDouble(Double::doubleValue).sum() * 1000;
    }

    private List<Double> cpuSeconds() {
        List<Double> used = new ArrayList<>();
        for (int i = 0; i < first().cpuSeconds().size(); i++) {
            used.add(last().cpuSeconds().get(i) - first().cpuSeconds().get(i));
        }
        return used;
    }

    private Reading first() {
        return readings.getFirst();
    }

    private Reading last() {
        return readings.getLast();
    }
}
