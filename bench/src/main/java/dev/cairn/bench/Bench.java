package dev.cairn.bench;

import dev.cairn.bench.process.Directories;
import dev.cairn.bench.process.Waiting;
import dev.cairn.bench.work.Figures;
import dev.cairn.bench.work.Group;
import dev.cairn.bench.work.Plan;
import dev.cairn.bench.work.Run;
import dev.cairn.bench.work.Sample;
import dev.cairn.bench.work.Target;
import dev.cairn.bench.work.Workload;
import dev.cairn.bench.work.Workloads;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code bench/run}. */
@Command(
        name = "bench/run",
        description =
                "Runs Cairn and a real etcd alternately under the same workloads, and reports the results of both.",
        mixinStandardHelpOptions = true)
public final class Bench implements Callable<Integer> {
    private static final int CLEAN_UP_TRIES = 50;
    private static final long CLEAN_UP_MILLIS = 100;
    private static final int ETCD_TRIES = 5;

    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @Option(names = "--ours", required = true, description = "Start script of Cairn.")
    private Path ours = Path.of("");

    @Option(
            names = "--oracle",
            required = true,
            description = "Directory with etcd, its benchmark tool and its certificates.")
    private Path oracle = Path.of("");

    @Option(
            names = "--pairs",
            defaultValue = "5",
            description = "Runs of each workload on each server (default: ${DEFAULT-VALUE}).")
    private int pairs;

    @Option(
            names = "--share",
            defaultValue = "1",
            description = "Divides the measured seconds and the numbers of keys, leases and versions by this number"
                    + " (default: ${DEFAULT-VALUE}).")
    private int share;

    @Option(
            names = "--closed-seconds",
            defaultValue = "10",
            description = "Duration of the closed-loop load, in seconds (default: ${DEFAULT-VALUE}).")
    private double closedSeconds;

    @Option(
            names = "--seconds",
            defaultValue = "15",
            description = "Duration of the load at a constant rate, in seconds (default: ${DEFAULT-VALUE}).")
    private double openSeconds;

    @Option(
            names = "--warm-up",
            defaultValue = "20",
            description = "Duration of the warm-up with the same workload, in seconds (default: ${DEFAULT-VALUE}).")
    private double warmUpSeconds;

    @Option(names = "--cold", description = "Measures without warm-up, starting with the first request.")
    private boolean cold;

    @Option(names = "--without-etcd", description = "Measures Cairn alone, for targets that are not ratios.")
    private boolean withoutEtcd;

    @Option(names = "--work", description = "Runs only the workload with this name; may be repeated. See --list.")
    private List<String> names = List.of();

    @Option(
            names = "--group",
            description = "Runs only the workloads of this group; may be repeated. One of: hot, ranges, watch, leases,"
                    + " cluster, tls, disk, kubernetes, housekeeping, restart, memory")
    private List<String> groups = List.of();

    @Option(names = "--list", description = "Lists the workloads with their targets, and exits.")
    private boolean list;

    @Option(
            names = "--report",
            description = "Output directory for the table, plots and raw results. Keeps existing results of"
                    + " workloads that are not run.")
    private Optional<Path> directory = Optional.empty();

    private final PrintStream progress = System.err;
    private volatile boolean ended;

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new Bench()).execute(arguments));
    }

    @Override
    public Integer call() throws IOException {
        List<Workload> workloads = chosen();
        if (list) {
            workloads.forEach(workload -> System.out.println(line(workload)));
            return 0;
        }
        if (share < 1 || pairs < 1) {
            throw new CommandLine.ParameterException(spec.commandLine(), "--share and --pairs must be at least 1");
        }
        if (closedSeconds <= 0 || openSeconds <= 0 || warmUpSeconds < 0) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(),
                    "--closed-seconds and --seconds must be positive, and --warm-up must not be negative");
        }
        Plan plan = new Plan(share, closedSeconds, openSeconds, cold ? 0 : warmUpSeconds);
        Path scratch = Files.createTempDirectory("bench-");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> cleanUp(scratch), "clean-up"));
        return run(workloads, plan, scratch);
    }

    private List<Workload> chosen() {
        List<Workload> workloads = new ArrayList<>();
        for (String name : names) {
            workloads.add(Workloads.named(name)
                    .orElseThrow(() -> new CommandLine.ParameterException(
                            spec.commandLine(), "unknown workload \"" + name + "\"; see --list")));
        }
        for (String label : groups) {
            Group group = Arrays.stream(Group.values())
                    .filter(one -> one.label().equals(label))
                    .findFirst()
                    .orElseThrow(() ->
                            new CommandLine.ParameterException(spec.commandLine(), "unknown group \"" + label + "\""));
            Workloads.usual().stream()
                    .filter(workload -> workload.group() == group && !workloads.contains(workload))
                    .forEach(workloads::add);
        }
        if (workloads.isEmpty()) {
            return list ? Workloads.all() : Workloads.usual();
        }
        return workloads;
    }

    private static String line(Workload workload) {
        return workload.group().label() + "\t\"" + workload.name() + "\"\t"
                + workload.targets().stream().map(Target::text).collect(Collectors.joining(", "))
                + (Workloads.usual().contains(workload) ? "" : "\t(only with --work)");
    }

    /** @return 0, or 1 if a workload failed */
    private int run(List<Workload> workloads, Plan plan, Path scratch) throws IOException {
        Report report = directory.map(Report::new).orElse(null);
        Results results = report == null ? new Results() : report.earlier();
        String conditions = conditions(plan);
        List<Workload> able = new ArrayList<>();
        for (Workload workload : workloads) {
            Optional<String> missing = workload.setting().missing();
            missing.ifPresentOrElse(
                    reason -> progress.println("skipped: " + workload.name() + ": " + reason),
                    () -> able.add(workload));
        }
        double planned = able.stream()
                .mapToDouble(workload -> 2 * (workload.fillSeconds(plan) + pairs * workload.seconds(plan)))
                .sum();
        progress.printf("%d workloads, %d pairs; about %s%n", able.size(), pairs, Progress.duration(planned));
        Progress overall = new Progress(planned, System.nanoTime());
        List<String> failed = new ArrayList<>();
        for (Workload workload : able) {
            try {
                results.put(workload.name(), measure(workload, plan, scratch, conditions, overall));
                if (report != null) {
                    report.write(Workloads.all(), results);
                }
            } catch (IOException | RuntimeException e) {
                if (ended) {
                    break;
                }
                failed.add(workload.name());
                progress.println(workload.name() + " failed: ");
                e.printStackTrace(progress);
            }
        }
        System.out.println(Table.of(workloads, results));
        if (!failed.isEmpty()) {
            progress.println("failed: " + String.join("; ", failed));
        }
        return failed.isEmpty() ? 0 : 1;
    }

    private Results.Measurement measure(Workload workload, Plan plan, Path scratch, String conditions, Progress overall)
            throws IOException {
        try (Run oursRun = new Run(ours, oracle, scratch, plan);
                Run etcdRun = new Run(oracle.resolve("etcd"), oracle, scratch, plan)) {
            return measure(workload, plan, oursRun, etcdRun, conditions, overall);
        }
    }

    private Results.Measurement measure(
            Workload workload, Plan plan, Run oursRun, Run etcdRun, String conditions, Progress overall)
            throws IOException {
        Results.Measurement measurement = Results.Measurement.under(conditions);
        for (int pair = 0; pair < pairs; pair++) {
            // The order alternates, since the first server of a pair finds the disk and the machine in a different
            // state.
            boolean etcdFirst = pair % 2 == 0;
            Sample first = etcdFirst ? runEtcd(workload, etcdRun) : workload.run(oursRun);
            Sample second = etcdFirst ? workload.run(oursRun) : runEtcd(workload, etcdRun);
            measurement.add(etcdFirst ? second : first, etcdFirst ? first : second);
            overall.finished(2 * (workload.seconds(plan) + (pair == 0 ? workload.fillSeconds(plan) : 0)));
            progress.printf(
                    "%s %s, pair %d of %d: %s%n",
                    overall.text(System.nanoTime()), workload.name(), pair + 1, pairs, lastPair(measurement));
        }
        return measurement;
    }

    /** Some workloads make etcd fail requests; it is then run again. A failure of our server ends the workload. */
    private Sample runEtcd(Workload workload, Run run) throws IOException {
        if (withoutEtcd) {
            return new Sample();
        }
        for (int tries = 1; ; tries++) {
            try {
                return workload.run(run);
            } catch (IOException e) {
                if (ended || tries == ETCD_TRIES) {
                    throw new IOException("etcd failed " + tries + " times", e);
                }
                progress.printf(
                        "%s: etcd failed, retrying: %s%n", workload.name(), e.getCause() == null ? e : e.getCause());
            }
        }
    }

    /** The ratios of the most informative figures. */
    private static String lastPair(Results.Measurement measurement) {
        Results.Pair pair = measurement.pairs().get(measurement.pairs().size() - 1);
        List<String> main = List.of(Figures.THROUGHPUT.name(), Figures.CPU.name());
        String ratios = main.stream()
                .filter(pair::both)
                .map(name -> String.format(Locale.ROOT, "%s %.2f", name, pair.ratio(name)))
                .collect(Collectors.joining(", "));
        if (!ratios.isEmpty()) {
            return ratios + " of etcd's";
        }
        String first = measurement.figures().get(0).name();
        return String.format(Locale.ROOT, "%s %.1f, etcd's %.1f", first, pair.ours(first), pair.etcd(first));
    }

    private String conditions(Plan plan) throws IOException {
        return String.format(
                Locale.ROOT,
                "%s, %s; medians of %d %s, %s; %.3g s of clients, %.3g s at a steady rate%s.",
                LocalDate.now(ZoneOffset.UTC),
                Machine.describe(ours, oracle.resolve("etcd")),
                pairs,
                withoutEtcd ? "runs without etcd" : "interleaved pairs",
                plan.cold()
                        ? "from the first request on"
                        : String.format(Locale.ROOT, "after %.3g s of warm-up", plan.warmUpSeconds()),
                plan.closed(),
                plan.open(),
                share == 1 ? "" : "; 1/" + share + " of keys, leases and versions");
    }

    /** Runs at exit and on interruption, when servers may still be running and writing. */
    private void cleanUp(Path scratch) {
        ended = true;
        for (int i = 0; i < CLEAN_UP_TRIES && Files.exists(scratch); i++) {
            ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
            try {
                Waiting.pause(CLEAN_UP_MILLIS);
                Directories.remove(scratch);
            } catch (IOException | UncheckedIOException e) {
                // A terminating server is still writing, or its run is removing the same files.
                continue;
            }
        }
        if (Files.exists(scratch)) {
            System.err.println("failed to delete " + scratch);
        }
    }
}
