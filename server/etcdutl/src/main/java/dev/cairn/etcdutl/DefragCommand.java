package dev.cairn.etcdutl;

import dev.cairn.etcdutl.print.ProgressLine;
import dev.cairn.files.Directories;
import dev.cairn.files.DiskReserve;
import dev.cairn.member.housekeeping.Defragmentation;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.storage.directory.StoppedMember;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.DatabaseWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code etcdutl defrag}: releases the unused space of a store. */
@Command(
        name = "defrag",
        description = {
            "Defragments the store of a stopped member: replaces it by a copy without free space.",
            "Requires disk space for the copy. If interrupted, it leaves the old store or the copy, without data loss."
        },
        mixinStandardHelpOptions = true)
final class DefragCommand implements Callable<Integer> {
    /** Files with this prefix are removed at the next start, by Cairn and by etcd. */
    private static final String TEMPORARY = "db.tmp.defrag";

    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @Option(names = "--data-dir", required = true, description = "Path to the data directory.")
    private Path dataDir = Path.of("");

    @Option(names = "--wal-dir", description = "Path to the WAL directory, if it is not in the data directory.")
    private Optional<Path> walDir = Optional.empty();

    @CommandLine.Parameters(hidden = true)
    private List<String> unused = List.of();

    @Override
    public Integer call() throws Exception {
        Main.warnOfUnused(spec, unused);
        try (StoppedMember member =
                StoppedMember.open(dataDir, walDir, Main.of(spec).timeout())) {
            // Only the locks of the member's own log show whether an etcd runs on the directory.
            Optional<String> foreign = member.foreignLog();
            if (foreign.isPresent()) {
                throw new CommandException(foreign.get(), CommandException.FAILURE);
            }
            Optional<Path> database = member.database();
            if (database.isPresent()) {
                rewrite(database.get());
            } else {
                try (MvccStore store = member.openStore()) {
                    new Defragmentation(store).run();
                }
            }
        } catch (Exception e) {
            throw new CommandException(
                    "Failed to defragment etcd data[" + dataDir + "] (" + Main.reason(e) + ")",
                    CommandException.FAILURE);
        }
        return 0;
    }

    /** Rewrites a bbolt database of etcd, which leaves no free pages. */
    private void rewrite(Path database) throws IOException {
        Path copy = database.resolveSibling(TEMPORARY);
        Files.deleteIfExists(copy);
        try (ProgressLine progress = new ProgressLine(spec.commandLine().getErr());
                DatabaseFile content = DatabaseFile.open(database, true, progress)) {
            // No member runs on this directory, and the copy may be the only way to free its disk.
            DatabaseWriter.write(content, copy, DiskReserve.none(), progress);
        } catch (IOException e) {
            Files.deleteIfExists(copy);
            throw e;
        }
        Files.move(copy, database, StandardCopyOption.ATOMIC_MOVE);
        Directories.syncParent(database);
    }
}
