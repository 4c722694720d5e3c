package dev.cairn.storage.recovery;

import dev.cairn.config.ServerConfig;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.guard.ForceMarker;
import dev.cairn.member.guard.StandDown;
import dev.cairn.member.loop.LoopLimits;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.ConfStateFormat;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.stop.StopReason;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.directory.BootstrapLog;
import dev.cairn.storage.directory.DirectoryFacts;
import dev.cairn.storage.directory.EtcdDirectory;
import dev.cairn.storage.directory.LogFacts;
import dev.cairn.storage.directory.LogTail;
import dev.cairn.storage.directory.Misfit;
import dev.cairn.storage.directory.Pairing;
import dev.cairn.storage.directory.StoreFacts;
import dev.cairn.storage.install.StoreRecovery;
import dev.cairn.wal.SnapListener;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalContents;
import dev.cairn.wal.WalException;
import dev.cairn.wal.WalMetadata;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalReader;
import dev.cairn.wal.WalRepair;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the log and the store of a member. Used once, by the thread that starts the member.
 *
 * <p><b>Bootstrap.</b> The log begins with one configuration change per initial member. They are committed without a
 * leader, because every initial member writes the same ones.
 *
 * <p><b>Restarting.</b> The store knows the last entry that it contains durably. Entries up to that one are not
 * replayed ({@link LogTail} keeps some of them for followers that lag), and no later one is skipped. A data directory
 * whose log and store do not allow that is refused ({@link Misfit}).
 */
public final class Recovery {
    private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

    /** The directories of the log, of the snapshot files and of the store. */
    public record Paths(Path wal, Path snap, Path lmdb) {}

    /** A log that has been read to its end and is open for appends. */
    private record ReadLog(WalReader reader, LogFacts facts, LogTail tail) {}

    private final ServerConfig config;
    private final LoopLimits limits;
    private final Paths paths;
    private final Path wal;
    private final StoreOptions storeOptions;
    private final Function<Path, StoreOptions> replacements;
    private final WalOptions walOptions;
    private final SnapStore snapshots;
    private final Pairing pairing;
    private final ForceMarker force;
    /** @param replacements returns the options of a store that is built in a directory to replace the member's */
    public Recovery(
            ServerConfig config,
            LoopLimits limits,
            Paths paths,
            StoreOptions storeOptions,
            Function<Path, StoreOptions> replacements,
            WalOptions walOptions,
            SnapListener snapListener) {
        this.config = config;
        this.limits = limits;
        this.paths = paths;
        this.wal = paths.wal();
        this.storeOptions = storeOptions;
        this.replacements = replacements;
        this.walOptions = walOptions;
        this.snapshots = new SnapStore(paths.snap(), snapListener);
        this.pairing = new Pairing(wal, paths.lmdb());
        this.force = new ForceMarker(config, wal);
    }

    /**
     * Creates the store and the log of a new member.
     *
     * @param initialMembers the members of the cluster that is bootstrapped; empty if the member joins one
     */
    public RecoveredState create(MemberIdentity identity, List<Member> initialMembers) throws IOException {
        // The store is created first: a store without a log is only an incomplete start, but a log without a store
        // means that the member has lost its data.
        MvccStore store = MvccStore.open(storeOptions);
        try {
            List<Entry> entries = BootstrapLog.entries(initialMembers);
            HardState hardState =
                    initialMembers.isEmpty() ? HardState.EMPTY : new HardState(BootstrapLog.TERM, 0, entries.size());
            pairing.dissolve();
            WalWriter writer = createLog(identity, entries, hardState);
            recordStart(writer);
            MemoryRaftStorage storage = new MemoryRaftStorage();
            storage.append(entries);
            storage.setHardState(hardState);
            return new RecoveredState(
                    identity, wal, writer, hardState, storage, store, snapshots, 0, initialMembers.size() == 1);
        } catch (IOException | RuntimeException e) {
            store.close();
            throw e;
        }
    }

    /** The last step of a start, when the log is complete. Closes the log after a failure. */
    private void recordStart(WalWriter writer) throws IOException {
        try {
            force.record();
            pairing.establish();
        } catch (IOException e) {
            closeQuietly(writer);
            throw e;
        }
    }

    private WalWriter createLog(MemberIdentity identity, List<Entry> entries, HardState hardState) throws IOException {
        try {
            return WalWriter.create(
                    wal, new WalMetadata(identity.memberId(), identity.clusterId()), entries, hardState, walOptions);
        } catch (NotDirectoryException | DirectoryNotEmptyException e) {
            throw new IOException(
                    "cannot create the write-ahead log: " + GoErrors.text(e)
                            + "; set --wal-dir to a new or empty directory that is only for the log",
                    e);
        }
    }

    /** Whether the existing store is as {@link #create} leaves it when the process ends before the log exists. */
    public boolean isStoreUnused() {
        try (MvccStore store = MvccStore.open(storeOptions)) {
            StoreFacts stored = StoreFacts.of(paths.lmdb(), store);
            return stored.index() == 0
                    && store.currentRevision() == 1
                    && stored.members().members().isEmpty();
        }
    }

    /** Like {@link #restart(PeerReleases)}, for a directory that etcd has not written. */
    public RecoveredState restart() throws IOException, StartException {
        return restart(PeerReleases.SILENT);
    }

    /**
     * Recovers a member that has a log, however its last process ended.
     *
     * @param peers asked only before a take-over
     * @throws StartException when log and store do not belong together, or the member may not run
     */
    public RecoveredState restart(PeerReleases peers) throws IOException, StartException {
        StandDown.checkNotRecorded(wal);
        boolean forces = force.isDue();
        if (!forces && config.forceNewCluster()) {
            LOG.atWarn()
                    .setMessage(
                            "ignoring --force-new-cluster, because the last start had it too; to force again, delete"
                                    + " the marker, or start once without the flag")
                    .addKeyValue("marker", force.file())
                    .log();
        }
        // The newest snapshot record from which the log can be read; the start of the log if there is none.
        SnapshotMetadata start = WalReader.newestSnapshot(wal).orElse(SnapshotMetadata.EMPTY);
        StoreRecovery stores = new StoreRecovery(wal, paths.snap(), paths.lmdb(), replacements);
        if (stores.belongsToEtcd()) {
            stores.checkNotInUse(start);
            EtcdDirectory etcd = EtcdDirectory.read(wal, paths.snap());
            new StartRules(config).checkTakeOver(etcd, peers).forEach(LOG::warn);
            stores.takeOver(etcd.database(), etcd.applied(), etcd.membership());
        }
        MvccStore store = stores.open(storeOptions, start);
        ReadLog log = null;
        try {
            StoreFacts stored = StoreFacts.of(paths.lmdb(), store);
            // The only member of a cluster needs no entries that are already applied.
            long retained = stored.members().members().size() > 1 ? config.snapshotCatchupEntries() : 0;
            log = readRepairing(start, store.appliedState(), retained);
            check(DirectoryFacts.of(paths.snap(), paths.lmdb(), stored, log.facts()));
            return resume(store, stored.members(), log, forces);
        } catch (IOException | StartException | RuntimeException e) {
            store.close();
            if (log != null) {
                closeQuietly(log.reader());
            }
            throw e;
        }
    }

    /** Reads the log to its end. Cuts off a last write that a crash has torn. */
    private ReadLog readRepairing(SnapshotMetadata start, AppliedState applied, long retained) throws IOException {
        long bytesMax = limits.retainedBytesMax(retained);
        try {
            return read(start, applied, new LogTail(start, applied, retained, bytesMax));
        } catch (WalException.Torn e) {
            LOG.atWarn()
                    .setMessage("repairing the write-ahead log; its last write is incomplete")
                    .addKeyValue("file", e.file())
                    .addKeyValue("offset", e.offset())
                    .log();
            WalRepair.repair(wal);
            return read(start, applied, new LogTail(start, applied, retained, bytesMax));
        }
    }

    private ReadLog read(SnapshotMetadata start, AppliedState applied, LogTail tail) throws IOException {
        WalReader reader = WalReader.openForAppend(wal, start.index(), start.term());
        try {
            return new ReadLog(reader, LogFacts.read(wal, reader, start, applied.index(), tail), tail);
        } catch (IOException | RuntimeException e) {
            closeQuietly(reader);
            throw e;
        }
    }

    private void check(DirectoryFacts facts) throws StartException {
        Misfit misfit = Misfit.of(facts).orElse(null);
        if (misfit != null && misfit.isForeign()) {
            throw new StartException(misfit.text());
        }
        // A removed member hears that first, because the damage no longer matters.
        new StartRules(config).check(facts.log().identity(), facts.store().members());
        if (misfit != null) {
            throw new StopException(new StopReason.Incomplete(misfit.text()));
        }
    }

    private RecoveredState resume(MvccStore store, Cluster.View members, ReadLog read, boolean forces)
            throws IOException, StartException {
        WalContents log = read.facts().contents();
        LogTail tail = read.tail();
        long applied = store.appliedState().index();
        MemberIdentity identity = read.facts().identity();
        HardState logged = log.hardState();
        List<Entry> forced = forces
                ? new ForcedBootstrap(wal)
                        .begin(config, read.facts(), members, tail.unappliedEntries(), store.currentRevision())
                : List.of();
        forced.forEach(tail::entry);
        logRestored(store, members, identity);
        // Applied entries are committed, even if the last hard state on disk has a lower commit index.
        HardState hardState = new HardState(
                logged.term(),
                logged.vote(),
                forces ? log.lastIndex() + forced.size() : Math.max(logged.commit(), applied));
        MemoryRaftStorage storage = tail.storage(ConfStateFormat.confState(members));
        storage.setHardState(hardState);
        LOG.atInfo()
                .setMessage("restarting local member")
                .addKeyValue("cluster-id", MemberIdentity.hex(identity.clusterId()))
                .addKeyValue("local-member-id", MemberIdentity.hex(identity.memberId()))
                .addKeyValue("commit-index", hardState.commit())
                .addKeyValue("applied-index", applied)
                .addKeyValue("entries-to-apply", tail.unapplied())
                .log();
        WalWriter writer = WalWriter.resume(read.reader(), walOptions);
        if (forces) {
            writer.append(forced, hardState);
            writer.sync();
            writer.handOver();
        }
        recordStart(writer);
        return new RecoveredState(
                identity,
                wal,
                writer,
                forces ? hardState : logged,
                storage,
                store,
                snapshots,
                read.facts().start().index(),
                members.members().size() == 1);
    }

    private static void logRestored(MvccStore store, Cluster.View members, MemberIdentity identity) {
        LOG.atInfo()
                .setMessage("kvstore restored")
                .addKeyValue("current-rev", store.currentRevision())
                .log();
        for (Member member : members.members()) {
            LOG.atInfo()
                    .setMessage("recovered/added member from store")
                    .addKeyValue("cluster-id", MemberIdentity.hex(identity.clusterId()))
                    .addKeyValue("local-member-id", MemberIdentity.hex(identity.memberId()))
                    .addKeyValue("recovered-remote-peer-id", MemberIdentity.hex(member.id()))
                    .addKeyValue("recovered-remote-peer-urls", member.peerUrls())
                    .addKeyValue("recovered-remote-peer-is-learner", member.learner())
                    .log();
        }
        if (members.version() != null) {
            LOG.atInfo()
                    .setMessage("set cluster version from store")
                    .addKeyValue("cluster-version", members.version())
                    .log();
        }
    }

    /** Closes a resource after a failed start, whose cause matters more than a failure here. */
    public static void closeQuietly(AutoCloseable resource) {
        try {
            resource.close();
        } catch (Exception e) {
            LOG.atDebug()
                    .setMessage("failed to close after a failed start")
                    .setCause(e)
                    .log();
        }
    }
}
