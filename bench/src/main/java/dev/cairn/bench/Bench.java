package dev.cairn.bench;

import dev.cairn.bench.process.Directories;
import dev.cairn.bench.process.Programs;
import dev.cairn.bench.process.Waiting;
import dev.cairn.bench.work.Figure;
import dev.cairn.bench.work.Group;
import dev.cairn.bench.work.Plan;
import dev.cairn.bench.work.Rates;
import dev.cairn.bench.work.Run;
import dev.cairn.bench.work.Sample;
import dev.cairn.bench.work.Target;
import dev.cairn.bench.work.Workload;
import dev.cairn.bench.work.Workloads;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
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
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code bench/run}. */
@Command(
        name = "bench/run",
        description =
                "Runs Cairn and a real etcd alternately under the same workloads, and reports the results of both."
                        + " Without --work, --group and --operations, it runs the published workloads and all operations,"
                        + " in about two and a half hours.",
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
            names = "--reference",
            description = "Start script of another build of Cairn, which takes the place of etcd.")
    private Optional<Path> reference = Optional.empty();

    @Option(
            names = "--together",
            description =
                    "With --reference: loads both builds at the same time, so that they meet the same disturbances.")
    private boolean together;

    @Option(names = "--programs", description = "Directory into which the Go modules of bench are built.")
    private Path ownPrograms = Path.of("");

    @Option(
            names = "--pairs",
            defaultValue = "3",
            description = "Runs of each workload on each server (default: ${DEFAULT-VALUE}).")
    private int pairs;

    @Option(
            names = "--share",
            defaultValue = "1",
            description = "Divides the measured seconds and the numbers of keys and leases by this number,"
                    + " and the rates of the sizing workloads (default: ${DEFAULT-VALUE}).")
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

    @Option(
            names = "--etcd-rate",
            description = "The updates a second that etcd sustains under Kubernetes' load. The workloads run at a fifth"
                    + " and a half of it (default: found by a search on this machine).")
    private Optional<Integer> etcdRate = Optional.empty();

    @Option(names = "--cold", description = "Measures without warm-up, starting with the first request.")
    private boolean cold;

    @Option(names = "--without-etcd", description = "Measures Cairn alone, for targets that are not ratios.")
    private boolean withoutEtcd;

    @Option(names = "--work", description = "Runs only the workload with this name; may be repeated. See --list.")
    private List<String> names = List.of();

    @Option(
            names = "--group",
            description = "Runs only the workloads of this group; may be repeated. One of: hot, watch, leases,"
                    + " cluster, disk, kubernetes, restart, recovery")
    private List<String> groups = List.of();

    @Option(
            names = "--operations",
            arity = "0..1",
            fallbackValue = ".",
            paramLabel = "REGEX",
            description =
                    "Times single operations instead of workloads: all, or the groups of bench/operations that match.")
    private Optional<String> operations = Optional.empty();

    @Option(
            names = "--seed",
            description = "Decides the sizes, keys and values of the operations (default: a new one).")
    private Optional<Long> seed = Optional.empty();

    @Option(names = "--list", description = "Lists the workloads with their targets, and exits.")
    private boolean list;

    @Option(
            names = "--report",
            description = "Output directory for the table, plots and raw results. Replaces the report that is there.")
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
            Plan whole = new Plan(Math.max(1, share), closedSeconds, openSeconds, cold ? 0 : warmUpSeconds);
            workloads.forEach(workload -> System.out.println(line(workload, whole)));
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
        if (operations.isPresent() && withoutEtcd) {
            throw new CommandLine.ParameterException(spec.commandLine(), "--operations needs etcd");
        }
        if (together && (reference.isEmpty() || withoutEtcd || timesOperations())) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(), "--together needs --reference, and --work or --group without --operations");
        }
        if (seed.isPresent() && !timesOperations()) {
            throw new CommandLine.ParameterException(spec.commandLine(), "--seed applies only to --operations");
        }
        if (etcdRate.orElse(1) < 1) {
            throw new CommandLine.ParameterException(spec.commandLine(), "--etcd-rate must be at least 1");
        }
        Plan plan = new Plan(share, closedSeconds, openSeconds, cold ? 0 : warmUpSeconds);
        Path scratch = Files.createTempDirectory("bench-");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> cleanUp(scratch), "clean-up"));
        int status = workloads.isEmpty() ? 0 : run(workloads, plan, scratch);
        return Math.max(status, timesOperations() ? timeOperations(scratch) : 0);
    }

    private Programs programs() {
        return new Programs(oracle, ownPrograms);
    }

    private Path other() {
        return reference.orElse(programs().etcd());
    }

    private boolean timesOperations() {
        return operations.isPresent() || (names.isEmpty() && groups.isEmpty() && !withoutEtcd);
    }

    /** @return 0, or 1 if an operation failed */
    private int timeOperations(Path scratch) throws IOException {
        List<String> command = new ArrayList<>(
                List.of(programs().operations().toString(), "-rounds=" + pairs, "-groups=" + operations.orElse(".")));
        seed.ifPresent(number -> command.add("-seed=" + number));
        command.addAll(List.of(other().toString(), ours.toString()));
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().put("TMPDIR", scratch.toString());
        Process process = builder.start();
        String table = LocalDate.now(ZoneOffset.UTC) + ", "
                + Machine.describe(ours, other()) + ".\n"
                + new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        System.out.println(table);
        if (directory.isPresent()) {
            Files.writeString(Files.createDirectories(directory.get()).resolve("operations.md"), table);
        }
        return process.onExit().join().exitValue() == 0 ? 0 : 1;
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
            Workloads.grouped().stream()
                    .filter(workload -> workload.group() == group && !workloads.contains(workload))
                    .forEach(workloads::add);
        }
        if (workloads.isEmpty() && operations.isEmpty()) {
            return list ? Workloads.all() : Workloads.headline();
        }
        return workloads;
    }

    private String line(Workload workload, Plan plan) {
        return String.join(
                        "\t",
                        workload.group().label(),
                        "\"" + workload.name() + "\"",
                        Progress.duration(seconds(workload, plan)),
                        workload.targets().stream().map(Target::text).collect(Collectors.joining(", ")))
                + (Workloads.headline().contains(workload) ? "\t(by default)" : "")
                + (Workloads.grouped().contains(workload) ? "" : "\t(only with --work)");
    }

    /** The estimated duration of all runs of the workload. */
    private double seconds(Workload workload, Plan plan) {
        return turns() * (workload.fillSeconds(plan) + pairs * workload.seconds(plan));
    }

    private int turns() {
        return withoutEtcd || together ? 1 : 2;
    }

    /** @return 0, or 1 if a workload failed */
    private int run(List<Workload> workloads, Plan plan, Path scratch) throws IOException {
        Report report = directory.map(Report::new).orElse(null);
        Results results = new Results(conditions(plan));
        List<Workload> able = new ArrayList<>();
        for (Workload workload : workloads) {
            Optional<String> missing = workload.setting().missing();
            missing.ifPresentOrElse(
                    reason -> progress.println("skipped: " + workload.name() + ": " + reason),
                    () -> able.add(workload));
        }
        double planned =
                able.stream().mapToDouble(workload -> seconds(workload, plan)).sum();
        progress.printf("%d workloads, %d pairs; about %s%n", able.size(), pairs, Progress.duration(planned));
        Progress overall = new Progress(planned, System.nanoTime());
        for (Workload workload : able) {
            try {
                results.put(workload.name(), measure(workload, plan, scratch, overall));
            } catch (IOException | RuntimeException e) {
                if (ended) {
                    return 1;
                }
                results.fail(workload.name());
                progress.println(workload.name() + " failed: ");
                e.printStackTrace(progress);
            }
            if (report != null) {
                report.write(workloads, results);
            }
        }
        System.out.println(Table.of(workloads, results));
        return results.failed().isEmpty() ? 0 : 1;
    }

    private Results.Measurement measure(Workload workload, Plan plan, Path scratch, Progress overall)
            throws IOException {
        try (Run oursRun = newRun(ours, plan, scratch);
                Run etcdRun = newRun(other(), plan, scratch)) {
            return measure(workload, plan, oursRun, etcdRun, overall);
        }
    }

    private Run newRun(Path server, Plan plan, Path scratch) {
        return new Run(server, programs(), scratch, plan, () -> rates(plan, scratch));
    }

    private synchronized Rates rates(Plan plan, Path scratch) throws IOException {
        if (etcdRate.isEmpty()) {
            try (Run etcd = newRun(programs().etcd(), plan, scratch)) {
                etcdRate = Optional.of(Rates.search(etcd).sustained());
            }
            progress.println("etcd sustains " + etcdRate.get() + " updates a second");
        }
        return new Rates(etcdRate.get());
    }

    private Results.Measurement measure(Workload workload, Plan plan, Run oursRun, Run etcdRun, Progress overall)
            throws IOException {
        Results.Measurement measurement = new Results.Measurement();
        int all = pairs * workload.windows();
        for (int pair = 0; pair < all; pair++) {
            oursRun.beginPair(pair, all);
            etcdRun.beginPair(pair, all);
            if (together) {
                measureTogether(workload, oursRun, etcdRun, measurement);
            } else {
                // The order alternates, since the first server of a pair finds the disk and the machine in a different
                // state.
                boolean etcdFirst = pair % 2 == 0;
                Sample first = etcdFirst ? runEtcd(workload, etcdRun) : workload.run(oursRun);
                Sample second = etcdFirst ? workload.run(oursRun) : runEtcd(workload, etcdRun);
                measurement.add(etcdFirst ? second : first, etcdFirst ? first : second);
            }
            overall.finished(turns()
                    * (workload.seconds(plan) / workload.windows() + (pair == 0 ? workload.fillSeconds(plan) : 0)));
            progress.printf(
                    "%s %s, pair %d of %d:%s%n",
                    overall.text(System.nanoTime()), workload.name(), pair + 1, all, lastPair(workload, measurement));
        }
        return measurement;
    }

    /** Returns only when both runs have ended, so that neither is closed while it is in use. */
    private static void measureTogether(Workload workload, Run oursRun, Run otherRun, Results.Measurement into)
            throws IOException {
        try (ExecutorService beside = Executors.newSingleThreadExecutor()) {
            Future<Sample> other = beside.submit(() -> workload.run(otherRun));
            into.add(workload.run(oursRun), other.get());
        } catch (ExecutionException e) {
            throw new IOException("the reference failed", e.getCause());
        } catch (InterruptedException e) {
            throw Waiting.interrupted(e);
        }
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

    /** The figures that have a target, or else the first one: a line each. */
    private static String lastPair(Workload workload, Results.Measurement measurement) {
        Results.Pair pair = measurement.pairs().getLast();
        List<Figure> figures = workload.targets().isEmpty()
                ? measurement.figures().subList(0, 1)
                : workload.targets().stream().map(Target::figure).distinct().toList();
        return figures.stream()
                .map(Figure::name)
                .filter(pair.ours()::containsKey)
                .map(name -> "\n    " + name + " " + Table.number(pair.ours(name)) + ", etcd's "
                        + Table.number(pair.etcd(name)))
                .collect(Collectors.joining());
    }

    private String conditions(Plan plan) throws IOException {
        return String.format(
                Locale.ROOT,
                "%s, %s; %d %s. Loads other than Kubernetes': %s; %.3g s of clients, %.3g s at a steady rate%s.",
                LocalDate.now(ZoneOffset.UTC),
                Machine.describe(ours, other()),
                pairs,
                withoutEtcd ? "runs without etcd" : together ? "simultaneous pairs" : "interleaved pairs",
                plan.cold()
                        ? "from the first request on"
                        : String.format(Locale.ROOT, "after %.3g s of warm-up", plan.warmUpSeconds()),
                plan.closed(),
                plan.open(),
                share == 1 ? "" : "; 1/" + share + " of keys, leases and Kubernetes' load");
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
