package dev.cairn.etcdutl;

import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.Target;
import dev.cairn.client.EtcdException;
import dev.cairn.etcdutl.history.Past;
import dev.cairn.etcdutl.history.TypedTime;
import dev.cairn.etcdutl.history.UndoPlan;
import dev.cairn.etcdutl.history.UndoWriter;
import dev.cairn.etcdutl.print.ProgressLine;
import dev.cairn.mvcc.KeyText;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code etcdutl undo}: takes the keys of a prefix back to an earlier state, while the cluster runs. */
@Command(
        name = "undo",
        description = {
            "Brings the deleted and changed keys below a prefix back to an earlier point, and leaves all others alone.",
            "Prints a plan, and acts only with --yes."
        },
        footer = "Exit status: 0 planned or done, 1 failed, 2 done except for conflicts, 128 and more after a signal.",
        mixinStandardHelpOptions = true)
final class UndoCommand implements Callable<Integer> {
    private static final int CONFLICTS = 2;

    /** The options that a printed command sets itself, or must not show. */
    private static final Set<String> NOT_REPEATED =
            Set.of("--to-time", "--to-revision", "--planned-at", "--delete-new", "--yes", "--password");

    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @CommandLine.Mixin
    private ClusterConnection cluster = new ClusterConnection(Duration.ofSeconds(30));

    @CommandLine.Mixin
    private PastOptions sources = new PastOptions();

    @Parameters(paramLabel = "PREFIX", description = "The keys with this prefix; %%XX is a byte, and '' is all keys.")
    private String prefix = "";

    @Option(
            names = "--to-time",
            paramLabel = "TIME",
            description = "A time before the mistake, such as " + TypedTime.FORMS + ".")
    private Optional<String> time = Optional.empty();

    @Option(names = "--to-revision", paramLabel = "N", description = "The last revision before the mistake.")
    private Optional<Long> revision = Optional.empty();

    @Option(
            names = "--planned-at",
            paramLabel = "N",
            description = "Leaves keys alone that were written after this revision (default: the present one).")
    private Optional<Long> plannedAt = Optional.empty();

    @Option(names = "--delete-new", description = "Also deletes the keys that were created since the point.")
    private boolean deletesNew;

    @Option(names = "--yes", description = "Carries the plan out.")
    private boolean acts;

    private volatile boolean interrupted;

    @Override
    public Integer call() throws Exception {
        UndoReport report = new UndoReport(
                spec.commandLine().getOut(), Main.of(spec).output().choosesJson());
        Target target = target();
        ByteString keys = PastOptions.keys(prefix);
        try (ProgressLine progress = new ProgressLine(spec.commandLine().getErr())) {
            return sources.run(cluster, keys, progress, past -> {
                long planned = plannedAt.orElse(past.revision());
                try (UndoPlan plan = UndoPlan.of(past, PastOptions.watch(cluster), keys, target, planned, deletesNew)) {
                    progress.endLine();
                    String command = command(plan.revision(), planned, deletesNew, true) + " --yes";
                    report.plan(KeyText.of(keys), plan, planned, deletesNew);
                    if (acts && plan.writes() > 0) {
                        return write(past, plan, command, report, progress);
                    }
                    report.end(plan.writes() == 0 ? "" : command);
                    return acts && plan.tally(UndoPlan.Change.CONFLICT).count() > 0 ? CONFLICTS : 0;
                }
            });
        }
    }

    private Target target() throws CommandException {
        if (time.isPresent() == revision.isPresent() || revision.orElse(1L) < 1 || plannedAt.orElse(1L) < 1) {
            throw new CommandException(
                    "give either --to-time or --to-revision; revisions begin at 1", CommandException.BAD_ARGUMENTS);
        }
        if (revision.isPresent()) {
            return new Target.AtRevision(revision.get());
        }
        Target.AtTime point = PastOptions.time("--to-time", time.orElseThrow());
        if (point.time().isAfter(Instant.now())) {
            throw new CommandException(
                    "--to-time is in the future: " + TypedTime.text(point.time()), CommandException.BAD_ARGUMENTS);
        }
        return point;
    }

    /** A signal ends the process only after the transaction in flight, and after the report. */
    private int write(Past past, UndoPlan plan, String command, UndoReport report, ProgressLine progress)
            throws InterruptedException {
        UndoWriter writer = new UndoWriter(past.client(), plan);
        CompletableFuture<Void> reported = new CompletableFuture<>();
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(() -> {
            interrupted = true;
            reported.join();
        }));
        String failure = "";
        try {
            try {
                writer.run(() -> interrupted, progress);
            } catch (EtcdException | IOException e) {
                // The client's advice after the semicolon is for programs.
                failure = String.valueOf(e.getMessage()).replaceFirst("; log in as .*", "");
            }
            progress.endLine();
            boolean isDone =
                    writer.left() + writer.tally(UndoWriter.Outcome.UNKNOWN).count() == 0;
            report.result(
                    writer,
                    writer.firstRevision() == 0
                            ? ""
                            : command(writer.firstRevision() - 1, writer.lastRevision(), writer.hasCreated(), false));
            report.end(isDone ? "" : command);
            if (!failure.isEmpty()) {
                spec.commandLine().getErr().println("Error: " + failure);
            }
            if (!isDone || writer.tally(UndoWriter.Outcome.REFUSED).count() > 0) {
                return CommandException.FAILURE;
            }
            long conflicts = writer.tally(UndoWriter.Outcome.CONFLICT).count()
                    + plan.tally(UndoPlan.Change.CONFLICT).count();
            return conflicts > 0 ? CONFLICTS : 0;
        } finally {
            reported.complete(null);
        }
    }

    /** This command with another point, so that a copy of it reaches the same cluster. */
    private String command(long to, long planned, boolean deletes, boolean withBranch) {
        List<String> words = new ArrayList<>(List.of(
                "etcdutl",
                "undo",
                KeyText.of(KeyText.parse(prefix)).replaceFirst("^-", "%2D"),
                "--to-revision=" + to,
                "--planned-at=" + planned));
        if (deletes) {
            words.add("--delete-new");
        }
        for (var option : spec.commandLine().getParseResult().matchedOptionsSet()) {
            String name = option.longestName();
            if (!NOT_REPEATED.contains(name) && (withBranch || !name.equals("--branch"))) {
                String value = String.join(",", option.stringValues());
                words.add(name + "=" + (name.equals("--user") ? value.replaceFirst("(?s):.*", "") : value));
            }
        }
        return words.stream()
                .map(word -> word.matches("[\\w%+,./:=@-]+") ? word : "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" "));
    }
}
