package dev.cairn.etcdutl;

import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.config.InitialCluster;
import dev.cairn.dns.SystemNames;
import dev.cairn.etcdutl.print.ProgressLine;
import dev.cairn.files.Directories;
import dev.cairn.gotext.GoDuration;
import dev.cairn.json.JsonWriter;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.storage.check.DatabaseCheck;
import dev.cairn.storage.check.Findings;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code etcdutl backup verify}: tries a restore. */
@Command(
        name = "verify",
        description = {
            "Restores the newest state, or another point, into a temporary directory, checks it and removes it.",
            "Exits with 1 if that fails, passes over a damaged backup, or gives a cluster that would refuse writes."
        },
        mixinStandardHelpOptions = true)
final class BackupVerifyCommand implements Callable<Integer> {
    private static final int PROBLEMS_MAX = 100;

    /** How far the clocks of the leader and of this machine may differ. */
    private static final Duration SKEW = Duration.ofMinutes(5);

    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @Mixin
    private BackupOptions options = new BackupOptions();

    @Mixin
    private PointOptions point = new PointOptions();

    @Option(names = "--max-age", paramLabel = "DURATION", description = "Also fails if the state is older than this.")
    private Optional<Duration> maxAge = Optional.empty();

    @Override
    public Integer call() throws Exception {
        boolean asJson = Main.of(spec).output().choosesJson();
        Duration limit = maxAge.orElse(null);
        Target target = point.target();
        Instant now = Instant.now();
        BackupSource backups = options.backups();
        List<String> problems = new ArrayList<>();
        PointSource source;
        Path scratch = options.scratch();
        try (ProgressLine progress = new ProgressLine(spec.commandLine().getErr())) {
            source = new PointSource(
                    backups,
                    target,
                    point.branch(),
                    false,
                    revision -> revision + RevisionBump.MARGIN,
                    (origin, first) -> null,
                    progress);
            if (point.users() != null) {
                throw new CommandException("--users is for restores, not for verify", CommandException.BAD_ARGUMENTS);
            }
            RestoredDirectory directory = RestoredDirectory.at(scratch, Optional.empty());
            RestoredCluster cluster = RestoredCluster.of(
                    "default", InitialCluster.DEFAULT, "verify", InitialCluster.DEFAULT_PEER_URL, new SystemNames());
            directory.write(source, cluster, RevisionBump.MARGIN, progress);
            problems.addAll(source.damage());
            problems.addAll(source.plan().obstacles());
            DatabaseCheck.run(directory.snap().resolve("db"), collecting(problems, progress));
        } finally {
            Directories.deleteTree(scratch);
        }
        BackupSource.Found found = source.found();
        PointInTime plan = found.point();
        if (limit != null && plan.time().plus(limit).isBefore(now)) {
            problems.add("the state is older than " + GoDuration.format(limit));
        } else if (limit != null && plan.time().isAfter(Instant.now().plus(SKEW))) {
            problems.add("the state is dated in the future, so its age is unknown");
        }
        PrintWriter out = spec.commandLine().getOut();
        if (asJson) {
            out.println(new JsonWriter()
                    .beginObject()
                    .field("revision", plan.revision())
                    .field("time", plan.time().toString())
                    .field("fullBackup", found.fullBackup())
                    .name("notes")
                    .strings(found.notes())
                    .name("problems")
                    .strings(problems)
                    .endObject());
        } else {
            out.println("restored revision " + plan.revision() + " of " + plan.time() + " from " + found.fullBackup());
            found.notes().forEach(out::println);
            problems.forEach(text -> out.println("PROBLEM " + text));
            out.println(problems.isEmpty() ? "sound" : "problems: " + problems.size());
        }
        return problems.isEmpty() ? 0 : CommandException.FAILURE;
    }

    private static Findings collecting(List<String> problems, WorkProgress progress) {
        return new Findings() {
            @Override
            public void problem(String what) {
                if (problems.size() < PROBLEMS_MAX) {
                    problems.add(what);
                }
            }

            @Override
            public void fact(String what) {
                // Facts about a temporary file are of no use.
            }

            @Override
            public void at(String step, long done, long all) {
                progress.at(step, done, all);
            }
        };
    }
}
