package dev.cairn.etcdutl.member;

import dev.cairn.config.ServerConfig;
import dev.cairn.files.Directories;
import dev.cairn.member.stop.StartException;
import dev.cairn.storage.directory.DataDirectory;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.quorum.FileExchange;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.supervisor.files.RepairFiles;
import dev.cairn.supervisor.protocol.RepairRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The directories of a member that gets its first data from a restore. Unlike {@link LocalFiles}, it never moves data
 * away. Confined to the main thread.
 */
public final class EmptyDirectory {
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

    /** A member that a repair is about to fill has data too. */
    public boolean hasData() throws IOException {
        return LocalFiles.hasFiles(member, wal)
                || new RepairFiles(member, wal).load().step() != RepairRecord.Step.NONE;
    }

    /** Completes a restore that was killed while it put its files in place, and undoes one that was killed earlier. */
    public void finishInterrupted(Duration patience) throws IOException, StartException, InterruptedException {
        if (FileExchange.interrupted(dataDir).isPresent()) {
            new LocalFiles(dataDir, wal, patience).close();
        } else if (DataDirectory.hasUnfinishedFiles(member) && !LocalFiles.hasLog(wal)) {
            try (LocalFiles files = new LocalFiles(dataDir, wal, patience);
                    FileExchange exchange = files.exchange()) {
                exchange.discard();
            }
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
            Runnable onDecided,
            Duration patience,
            WorkProgress progress)
            throws IOException, StartException, InterruptedException {
        try (LocalFiles files = new LocalFiles(dataDir, wal, patience);
                FileExchange exchange = files.exchange()) {
            exchange.write(content, cluster, /* revisionBump= */ 0, progress);
            if (!confirmation.isGiven()) {
                return false;
            }
            if (hasData()) {
                throw new IOException(dataDir + " has got data during the restore, so nothing was changed");
            }
            onDecided.run();
            // These have only the files of a server that has waited.
            for (Path old : exchange.install(progress)) {
                Directories.deleteTree(old);
            }
            return true;
        }
    }
}
