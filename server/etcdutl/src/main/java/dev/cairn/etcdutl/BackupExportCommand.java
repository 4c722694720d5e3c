package dev.cairn.etcdutl;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.etcdutl.print.ProgressLine;
import dev.cairn.files.Directories;
import dev.cairn.files.DiskReserve;
import dev.cairn.files.RegularFiles;
import dev.cairn.json.JsonWriter;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.DatabaseWriter;
import dev.cairn.storage.snapshot.SnapshotRestore;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code etcdutl backup export}: turns a point in time into one snapshot file. */
@Command(
        name = "export",
        description = {
            "Writes the newest state, or another point in time, as a snapshot file. Restore that file on every member.",
            "The snapshot begins above all revisions that clients can have seen, so it needs no --bump-revision."
        },
        mixinStandardHelpOptions = true)
final class BackupExportCommand implements Callable<Integer> {
    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @Mixin
    private BackupOptions options = new BackupOptions();

    @Parameters(index = "1", paramLabel = "FILE", description = "The snapshot to create. It must not exist.")
    private Path file = Path.of("");

    @Mixin
    private PointOptions point = new PointOptions();

    @Option(
            names = "--first-revision",
            paramLabel = "N",
            description =
                    "The revision at which the new cluster begins. By default it follows from the backups and the date.")
    private Optional<Long> firstRevision = Optional.empty();

    @Override
    public Integer call() throws Exception {
        boolean asJson = Main.of(spec).output().choosesJson();
        Target target = point.target();
        Path directory = file.toAbsolutePath().resolveSibling(".").normalize();
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new CommandException(file + " exists; remove it or choose another name", CommandException.FAILURE);
        }
        if (!Files.isDirectory(directory)) {
            throw new CommandException(directory + " is not a directory", CommandException.FAILURE);
        }
        if (firstRevision.orElse(0L) > RevisionBump.FIRST_MAX) {
            throw new CommandException(
                    "--first-revision must be at most " + RevisionBump.FIRST_MAX, CommandException.BAD_ARGUMENTS);
        }
        BackupSource backups = options.backups();
        long first = firstRevision.isPresent() ? firstRevision.get() : PointSource.firstRevision(backups);
        PrintWriter err = spec.commandLine().getErr();
        Path part = Files.createTempFile(directory, file.getFileName() + ".", ".part");
        // Only the unique name is needed. DatabaseWriter creates the file, and fails if it exists.
        Files.delete(part);
        Path scratch = options.scratchIn(directory);
        PointSource source;
        try (ProgressLine progress = new ProgressLine(err)) {
            source = new PointSource(
                            backups, target, point.branch(), false, revision -> first, (origin, at) -> null, progress)
                    .countingLosses(point.users());
            firstRevision.ifPresent(_ -> source.fixRevision());
            write(source, scratch, part, progress);
            Files.move(part, file);
            Directories.sync(directory);
        } finally {
            Files.deleteIfExists(part);
            Directories.deleteTree(scratch);
        }
        source.printWarnings(err);
        if (firstRevision.isPresent()) {
            SnapshotRestoreCommand.warnOfReuse(backups, first, err);
        }
        report(source, asJson);
        return 0;
    }

    private static void write(PointSource source, Path scratch, Path part, WorkProgress progress) throws IOException {
        long bytes;
        try (source) {
            TableSource content = source.open(scratch);
            SnapshotRestore raising = new SnapshotRestore(members(source), 0, 0, source.revisionBump(0));
            DiskReserve reserve = DiskReserve.beforeFile(part, content.bytes());
            bytes = DatabaseWriter.write(raising.restored(content), part, reserve, progress);
        }
        Files.write(part, DatabaseFile.sha256(part, bytes, progress), StandardOpenOption.APPEND);
        RegularFiles.sync(part);
    }

    /** A restore puts in its own members, and takes these unless it is given a list. */
    private static List<Member> members(PointSource source) {
        return new Cluster(new MemberIdentity(0, 0), source.plan().tables())
                .view()
                .voters();
    }

    private void report(PointSource source, boolean asJson) {
        PointInTime plan = source.plan();
        List<String> names = members(source).stream().map(Member::name).sorted().toList();
        PrintWriter out = spec.commandLine().getOut();
        if (asJson) {
            out.println(new JsonWriter()
                    .beginObject()
                    .field("revision", plan.revision())
                    .field("time", plan.time().toString())
                    .field("firstRevision", source.startRevision())
                    .field("branch", BackupDirectory.hex(source.found().branch().id()))
                    .field("fullBackup", source.found().fullBackup())
                    .name("members")
                    .strings(names)
                    .name("notes")
                    .strings(source.notes())
                    .name("problems")
                    .strings(plan.obstacles())
                    .endObject());
        } else {
            out.println("wrote " + file + " with revision " + plan.revision() + " of " + plan.time() + ", from "
                    + source.found().fullBackup());
            out.println(
                    "A cluster that is restored from it begins at revision " + source.startRevision() + " or above.");
            out.println(
                    "Its members are " + String.join(", ", names) + ". For others, restore it with --initial-cluster.");
        }
    }
}
