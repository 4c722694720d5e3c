package dev.cairn.etcdutl.member;

import dev.cairn.config.ServerConfig;
import dev.cairn.files.Directories;
import dev.cairn.files.FileOwner;
import dev.cairn.files.RegularFiles;
import dev.cairn.member.api.StartException;
import dev.cairn.member.repair.RepairFiles;
import dev.cairn.member.repair.RepairRecord;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.stream.Stream;

/**
 * The directories of a member that gets its first data from a restore. Unlike {@link LocalFiles}, it never moves data
 * away. The new files are written under a fixed name, so a command that is killed again and again fills no volume.
 * Confined to the main thread.
 */
public final class EmptyDirectory {
    private static final String STAGING = "seeding";
    private static final String FILES_OF_WAITING = "lock|(last-run|repair\\.json)(\\.tmp)?";

    /** Is asked when the new files are complete, and before the server can see them. */
    @FunctionalInterface
    public interface Confirmation {
        boolean isGiven() throws IOException, InterruptedException;
    }

    private final Path dataDir;
    private final Path member;
    private final Path wal;

    public EmptyDirectory(ServerConfig config) throws IOException {
        dataDir = config.dataDir().toAbsolutePath().normalize();
        member = config.memberDir().toAbsolutePath().normalize();
        wal = LocalFiles.realWal(member, config.walDir().toAbsolutePath().normalize());
    }

    /** Any file counts, even a damaged one, except for those of a server that has only waited. */
    public boolean hasData() throws IOException {
        if (hasLog()) {
            return true;
        }
        if (Files.notExists(member)) {
            return false;
        }
        if (new RepairFiles(member, wal).load().step() != RepairRecord.Step.NONE) {
            return true;
        }
        try (Stream<Path> files = Files.walk(member, FileVisitOption.FOLLOW_LINKS)) {
            return files.filter(file -> !Files.isDirectory(file))
                    .anyMatch(file -> !member.relativize(file).toString().matches(FILES_OF_WAITING));
        }
    }

    private boolean hasLog() throws IOException {
        return LocalFiles.entries(wal).stream().anyMatch(file -> file.toString().endsWith(".wal"));
    }

    /** Puts a separate WAL in its place, if a restore was killed between its two renames. */
    public void finishInterrupted() throws IOException {
        Path stagedWal = LocalFiles.beside(wal, STAGING);
        if (Files.exists(stagedWal) && !hasLog() && hasData()) {
            LocalFiles.rename(stagedWal, wal);
        }
    }

    /**
     * Returns false, and leaves the member empty, if the confirmation is not given.
     *
     * @param patience how long to wait for a server that uses the directory; zero for no limit
     */
    public boolean fill(
            RestoredDirectory.Source content,
            RestoredCluster cluster,
            Confirmation confirmation,
            Duration patience,
            WorkProgress progress)
            throws IOException, StartException, InterruptedException {
        Directories.createPrivate(member);
        // With this file in the directory, LocalFiles locks it against a server and against a second restore.
        RegularFiles.openPrivate(member.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)
                .close();
        FileOwner owner = FileOwner.of(dataDir);
        if (owner != null) {
            owner.give(member);
        }
        try (LocalFiles files = new LocalFiles(dataDir, wal, patience);
                LocalFiles.Staging staging = files.staging(STAGING)) {
            staging.write(content, cluster, /* revisionBump= */ 0, progress);
            if (!confirmation.isGiven()) {
                return false;
            }
            if (hasData()) {
                throw new IOException(dataDir + " has got data during the restore, so nothing was changed");
            }
            Directories.deleteTree(member);
            staging.install();
            return true;
        }
    }
}
