package dev.cairn.storage.quorum;

import dev.cairn.failpoint.FailPoint;
import dev.cairn.files.Directories;
import dev.cairn.member.LogReplay;
import dev.cairn.member.guard.DirectoryIdFile;
import dev.cairn.member.guard.SupersededClusters;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.directory.LogTail;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.directory.StoppedMember;
import dev.cairn.storage.install.DatabaseImport;
import dev.cairn.storage.snapshot.DatabaseExport;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Turns a data directory into that of the only member of a new cluster. Used once, by the thread that holds its lock.
 *
 * <ol>
 *   <li>A copy of the store is brought to the end of the log. As with {@code --force-new-cluster}, every entry counts
 *       as committed, because the others may have acknowledged it.
 *   <li>The copy is exported and restored like a snapshot, with new IDs and a bumped revision. Its log gets the
 *       record of the {@link SupersededClusters}. If the cluster's backups are newer, they take the place of the copy.
 *   <li>{@link FileExchange} puts the result in the place of the old files, which are only read until then.
 * </ol>
 *
 * <p>Each intermediate file is deleted when the next is complete, so the disk needs room for the data twice.
 */
public final class QuorumRecovery {
    private final StoppedMember member;
    private final Survivor survivor;
    private final WorkProgress progress;

    /** The members before and after the entries that the store had not applied. */
    private final List<Member> members;

    private long revision;

    /** @param setAside the directories with the old files */
    public record Result(MemberIdentity identity, List<Path> setAside) {}

    /** @param survivor the usable result of the member's examination */
    public QuorumRecovery(StoppedMember member, Survivor survivor, WorkProgress progress) {
        this.member = member;
        this.survivor = survivor;
        this.progress = progress;
        members = new ArrayList<>(survivor.members());
    }

    /**
     * @param content {@link #endOfLog}, or newer backups
     * @param revisionBump positive
     */
    public Result run(RestoredDirectory.Source content, String name, List<String> peerUrls, long revisionBump)
            throws IOException, StartException {
        // IDs are derived from a token. A random one keeps two recoveries of one cluster apart.
        long id = MemberIdentity.memberId(peerUrls, UUID.randomUUID().toString());
        RestoredCluster cluster = new RestoredCluster(
                new MemberIdentity(MemberIdentity.clusterId(List.of(id)), id),
                List.of(new Member(id, peerUrls, false, name, List.of())));
        try (FileExchange exchange = FileExchange.ofRecovery(survivor.dataDir(), member.wal())) {
            exchange.write(content, cluster, revisionBump, progress);
            superseded().storePending(exchange.newLog());
            return new Result(cluster.identity(), exchange.install(progress));
        }
    }

    /** The state of the survivor after the last entry of its log. */
    public RestoredDirectory.Source endOfLog() {
        return new RestoredDirectory.Source() {
            private @Nullable DatabaseFile opened;

            @Override
            public TableSource open(Path scratch) throws IOException {
                Path database = scratch.resolve("db");
                export(scratch.resolve("copy"), database);
                FailPoint.RECOVER_BEFORE_RESTORE.hit();
                opened = DatabaseFile.open(database, false, progress);
                return opened;
            }

            @Override
            public void close() throws IOException {
                if (opened != null) {
                    opened.close();
                }
            }
        };
    }

    /** The last revision of {@link #endOfLog}, once it has been used. */
    public long revision() {
        return revision;
    }

    /** The old cluster, and those that it has superseded. The IDs beside a damaged log are still of use. */
    private SupersededClusters superseded() throws IOException {
        Survivor.Log log = survivor.log();
        return SupersededClusters.load(member.wal())
                .and(
                        log == null ? 0 : log.identity().clusterId(),
                        log == null
                                ? DirectoryIdFile.storedIds(member.wal())
                                : survivor.ids().orElse(null),
                        members);
    }

    /** Writes the state at the end of the log as a snapshot file. */
    private void export(Path copy, Path database) throws IOException {
        try (MvccStore store = openCopy(copy)) {
            FailPoint.RECOVER_BEFORE_REPLAY.hit();
            if (survivor.log() != null) {
                SnapshotMetadata start = WalReader.newestSnapshot(member.wal()).orElse(SnapshotMetadata.EMPTY);
                LogTail tail = new LogTail(start, store.appliedState());
                try (WalReader reader = WalReader.open(member.wal(), start.index(), start.term())) {
                    reader.read(tail);
                }
                // A recovery keeps the old directory, and takes no v2 store from it.
                LogReplay.apply(store, tail.unappliedEntries(), true);
            }
            DatabaseExport.Written written =
                    DatabaseExport.writeSnapshot(store, database, (done, all) -> progress.at("exporting", done, all));
            long expected = survivor.position().orElseThrow().index();
            if (written.applied().index() != expected) {
                throw new IOException(
                        "the recovered data ends at entry " + written.applied().index() + ", expected " + expected);
            }
            revision = written.revision();
            members.addAll(new Cluster(new MemberIdentity(0, 0), store).view().members());
        }
        Directories.deleteTree(copy);
    }

    private MvccStore openCopy(Path lmdb) throws IOException {
        Files.createDirectories(lmdb);
        Path database = Objects.requireNonNull(survivor.content()).database();
        if (database == null) {
            Files.copy(member.lmdb().resolve("data.mdb"), lmdb.resolve("data.mdb"));
        } else {
            DatabaseImport.run(
                    database,
                    StoreOptions.lmdb(lmdb, 0)
                            .withImportThreads(Runtime.getRuntime().availableProcessors()));
        }
        return MvccStore.open(StoreOptions.lmdb(lmdb, 0));
    }
}
