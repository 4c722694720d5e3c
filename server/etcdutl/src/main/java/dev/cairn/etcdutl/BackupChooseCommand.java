package dev.cairn.etcdutl;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.Branch;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.etcdutl.print.ProgressLine;
import dev.cairn.files.Directories;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.proto.cairnpb.OverviewResponse;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code etcdutl backup choose}: records which of several clusters the backups at a place are for. */
@Command(
        name = "choose",
        description = {
            "Marks all branches but one as abandoned. Restores then use that one, and its cluster deletes old backups again.",
            "Without --branch, it is the branch that the cluster at --endpoints writes. No backup is deleted."
        },
        mixinStandardHelpOptions = true)
final class BackupChooseCommand implements Callable<Integer> {
    /** A cluster that has just started needs some seconds for its first full backup, if its store is small. */
    private static final Duration PATIENCE = Duration.ofSeconds(45);

    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @Mixin
    private BackupOptions options = new BackupOptions();

    @Option(names = "--branch", paramLabel = "ID", description = "The branch to keep, as 'backup list' shows it.")
    private Optional<String> branch = Optional.empty();

    @Mixin
    private ClusterConnection cluster = new ClusterConnection(Duration.ofSeconds(10));

    @Override
    public Integer call() throws Exception {
        BackupSource backups = options.backups();
        Path scratch = options.scratch();
        try (ProgressLine progress = new ProgressLine(spec.commandLine().getErr())) {
            long id = branch.isPresent() ? PointOptions.branchId(branch.get()) : awaitTimeline(backups, scratch);
            BranchChoice selection = backups.open(scratch, progress);
            Branch chosen = selection.branchOf(id);
            List<Branch> older = branch.isPresent() ? List.of() : selection.olderBranchesStillWritten(chosen);
            if (!older.isEmpty()) {
                throw new CommandException(
                        "an older cluster went on after this one had begun, so this may be a restore drill or a clone:"
                                + selection.list(older)
                                + "\nIf this one is to replace it, stop the older one, and add --branch="
                                + BackupDirectory.hex(chosen.id()),
                        CommandException.FAILURE);
            }
            selection.choose(chosen);
            PrintWriter out = spec.commandLine().getOut();
            for (Branch each : selection.branches()) {
                boolean kept = each.id() == chosen.id();
                String place = selection.placeOf(each);
                boolean shared = !kept && selection.placesOf(chosen).contains(place);
                out.println((kept ? "chosen     " : "abandoned  ") + BackupDirectory.hex(each.id()) + "  "
                        + (shared ? "(in a directory that the chosen branch needs)" : place));
            }
        } finally {
            Directories.deleteTree(scratch);
        }
        return 0;
    }

    /** The timeline that the cluster writes, once the place has a full backup of its branch. */
    private long awaitTimeline(BackupSource backups, Path scratch) throws Exception {
        long start = System.nanoTime();
        while (true) {
            OverviewResponse overview = cluster.call(admin -> admin.overview(NoArguments.getDefaultInstance()));
            if (overview.getMembersList().stream()
                    .noneMatch(member -> member.getReport().hasBackups())) {
                throw new CommandException(
                        "no member of the cluster has --backup-dir; name the branch with --branch",
                        CommandException.FAILURE);
            }
            BranchChoice selection = backups.open(scratch, WorkProgress.UNSEEN);
            for (MemberOverview member : overview.getMembersList()) {
                long timeline = member.getReport().getBackups().getTimeline();
                if (timeline != 0
                        && selection.knows(timeline)
                        && !selection.branchOf(timeline).files().fulls().isEmpty()) {
                    return timeline;
                }
            }
            if (System.nanoTime() - start > PATIENCE.toNanos()) {
                throw new CommandException(
                        "the cluster has no full backup at this place yet; repeat the command when it has, and see 'etcdutl doctor' if it takes none",
                        CommandException.FAILURE);
            }
            TimeUnit.SECONDS.sleep(1);
        }
    }
}
