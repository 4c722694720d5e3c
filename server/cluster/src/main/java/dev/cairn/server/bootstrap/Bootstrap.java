package dev.cairn.server.bootstrap;

import dev.cairn.files.FileFailures;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.MvccStore;
import dev.cairn.mvcc.StoreMeter;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.server.api.StartException;
import dev.cairn.server.config.ServerConfig;
import dev.cairn.server.defragment.Defragmentation;
import dev.cairn.server.directory.DataDirectory;
import dev.cairn.server.directory.ForceNewCluster;
import dev.cairn.server.directory.FoundingLog;
import dev.cairn.server.directory.LogTail;
import dev.cairn.server.directory.LoggedPeerUrls;
import dev.cairn.server.install.StoreRecovery;
import dev.cairn.server.membership.Cluster;
import dev.cairn.server.membership.ConfStateFormat;
import dev.cairn.server.membership.Member;
import dev.cairn.server.membership.MemberIdentity;
import dev.cairn.server.version.ServerVersion;
import dev.cairn.wal.SnapListener;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalContents;
import dev.cairn.wal.WalException;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalMetadata;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalReader;
import dev.cairn.wal.WalRepair;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides how the member starts, as in etcd. With a log it restarts, and the cluster flags have no effect. Without a
 * log it founds the cluster that the flags describe, or joins it if it already runs ({@link InitialMembership}).
 *
 * <p><b>Founding.</b> The log begins with one configuration change per founding member. They are committed without a
 * leader, because every founding member writes the same ones.
 *
 * <p><b>Restarting.</b> The store knows the last entry that it contains durably. Entries up to that one are not
 * replayed ({@link LogTail} keeps some of them for followers that lag), and no later one is skipped. So the log must
 * reach back to that entry and must not end before it, because an entry is written to the log before the store. A data
 * directory that violates this was damaged or combined from two directories, and is refused.
 */
public final class Bootstrap {
    private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);
    /** The timeout for the version of another member. */
    private static final Duration REQUEST_LIMIT = Duration.ofSeconds(7);

    /** The maximum size of the changes in memory that wait for the store's next flush. */
    private static final long OVERLAY_BYTES_MAX = 64L << 20;

    /**
     * The state with which the loops start. The caller closes it, the directory after the log.
     *
     * @param hardState the hard state in the log
     * @param raftStorage the log entries after those in the store, and some before them for followers that lag
     * @param snapshotIndex the index of the newest snapshot record in the log
     * @param introduced the members of the cluster that is joined, whose requests must be answered before the log
     *     contains them
     * @param alone whether the cluster has no other member so far
     */
    public record Result(
            MemberIdentity identity,
            WalWriter wal,
            HardState hardState,
            MemoryRaftStorage raftStorage,
            MvccStore store,
            SnapStore snapshots,
            long snapshotIndex,
            AutoCloseable directory,
            List<Member> introduced,
            boolean alone) {}

    private final ServerConfig config;
    private final DataDirectory directory;
    private final StoreOptions storeOptions;
    private final WalOptions walOptions;
    private final SnapStore snapshots;

    private Bootstrap(
            ServerConfig config,
            DataDirectory directory,
            StoreOptions storeOptions,
            WalOptions walOptions,
            SnapStore snapshots) {
        this.config = config;
        this.directory = directory;
        this.storeOptions = storeOptions;
        this.walOptions = walOptions;
        this.snapshots = snapshots;
    }

    /**
     * Opens or creates the data directory.
     *
     * @param onStoreFailure called when the store's backend fails
     * @param segments creates log segments in advance
     * @param services the services that tell which cluster the member belongs to
     * @throws StartException when the member cannot start; all resources are released then
     */
    public static Result run(
            ServerConfig config,
            Storage medium,
            Consumer<Throwable> onStoreFailure,
            StoreMeter storeMeter,
            WalListener walListener,
            SnapListener snapListener,
            Executor segments,
            BootstrapServices services)
            throws StartException, InterruptedException {
        DataDirectory directory = DataDirectory.open(config.dataDir(), config.memberDir(), config.walDir());
        Result result = null;
        try {
            StoreOptions store = medium.store(directory.lmdb())
                    .withFlush(config.backendBatchInterval().toNanos(), config.backendBatchLimit(), OVERLAY_BYTES_MAX)
                    .withCompaction(
                            config.compactionBatchLimit(),
                            config.compactionSleepInterval().toNanos())
                    .onFailure(onStoreFailure)
                    .withMeter(storeMeter);

            Bootstrap bootstrap = new Bootstrap(
                    config,
                    directory,
                    store,
                    medium.log(segments, walListener),
                    new SnapStore(directory.snap(), snapListener));
            result = directory.hasLog() ? bootstrap.restart(medium) : bootstrap.begin(services);
            long threshold = config.bootstrapDefragThresholdBytes();
            if (threshold > 0) {
                new Defragmentation(result.store()).runAtStart(threshold);
            }
            return result;
        } catch (IOException e) {
            throw new StartException(FileFailures.text(e), e);
        } finally {
            if (result == null) {
                closeQuietly(directory);
            }
        }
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

    /** Starts without a log: founds a cluster, or joins one. */
    private Result begin(BootstrapServices services) throws IOException, StartException, InterruptedException {
        if (directory.hasStore()) {
            throw new StartException("data directory " + config.dataDir()
                    + " contains a store (member/lmdb) but no write-ahead log ("
                    + directory.wal() + "); restore the log, or use an empty data directory");
        }
        if (Files.exists(directory.etcdDatabase())) {
            throw etcdDirectory();
        }
        InitialMembership founders = new InitialMembership(config, services);
        boolean founds = config.foundsCluster();
        InitialMembership.Membership membership = founds ? founders.found() : founders.join(REQUEST_LIMIT);
        MemberIdentity identity = membership.identity();
        LOG.atInfo()
                .setMessage("starting local member")
                .addKeyValue("local-member-id", MemberIdentity.hex(identity.memberId()))
                .addKeyValue("cluster-id", MemberIdentity.hex(identity.clusterId()))
                .log();

        // The store is created first: a store without a log is only an incomplete start, but a log without a store
        // means that the member has lost its data.
        MvccStore store = MvccStore.open(storeOptions);
        try {
            List<Entry> entries = founds ? FoundingLog.entries(membership.members()) : List.of();
            HardState hardState = founds ? new HardState(FoundingLog.TERM, 0, entries.size()) : HardState.EMPTY;
            WalWriter wal = WalWriter.create(
                    directory.wal(),
                    new WalMetadata(identity.memberId(), identity.clusterId()),
                    entries,
                    hardState,
                    walOptions);
            MemoryRaftStorage storage = new MemoryRaftStorage();
            storage.append(entries);
            storage.setHardState(hardState);
            return new Result(
                    identity,
                    wal,
                    hardState,
                    storage,
                    store,
                    snapshots,
                    0,
                    directory,
                    founds ? List.of() : membership.members(),
                    founds && membership.members().size() == 1);
        } catch (IOException | RuntimeException e) {
            store.close();
            throw e;
        }
    }

    private Result restart(Storage medium) throws IOException, StartException {
        if (config.discovery().isPresent() || config.discoveryUrl().isPresent()) {
            LOG.atWarn()
                    .setMessage("discovery token is ignored since cluster already initialized; valid logs are found")
                    .addKeyValue("wal-dir", directory.wal())
                    .log();
        }
        // The newest snapshot record from which the log can be read; the start of the log if there is none.
        SnapshotMetadata start = WalReader.newestSnapshot(directory.wal()).orElse(SnapshotMetadata.EMPTY);
        MvccStore store = new StoreRecovery(directory.wal(), directory.snap(), directory.lmdb(), medium::replacement)
                .open(storeOptions, start);
        WalReader reader = null;
        try {
            LoggedPeerUrls.restore(store, directory.snap().resolve("db.taken-over"), directory.wal(), snapshots, start);
            AppliedState applied = store.appliedState();
            if (start.index() > applied.index()) {
                throw new StartException("the store ends at entry " + applied.index() + ", but the log in "
                        + directory.wal() + " starts after entry " + start.index()
                        + ": the store is an older copy or from another member");
            }
            // The only member of a cluster needs no entries that are already applied.
            long retained = knownMembers(store) > 1 ? config.snapshotCatchupEntries() : 0;
            LogTail tail = new LogTail(start, applied, retained);
            reader = WalReader.openForAppend(directory.wal(), start.index(), start.term());
            WalContents log = readWhole(reader, tail);
            if (log == null) {
                reader.close();
                WalRepair.repair(directory.wal());
                tail = new LogTail(start, applied, retained);
                reader = WalReader.openForAppend(directory.wal(), start.index(), start.term());
                log = reader.read(tail);
            }
            if (log.lastIndex() < applied.index()) {
                throw new StartException("the log in " + directory.wal() + " ends at entry " + log.lastIndex()
                        + ", but the store holds entries up to " + applied.index()
                        + ": acknowledged entries are missing from the log");
            }
            MemberIdentity identity = new MemberIdentity(
                    log.metadata().clusterId(), log.metadata().nodeId());
            Cluster.View members = checkedMembers(identity, store, applied.index());
            List<Entry> forced = config.forceNewCluster()
                    ? ForceNewCluster.entries(
                            members,
                            tail.unappliedEntries(),
                            identity.memberId(),
                            log.hardState().term(),
                            log.lastIndex())
                    : List.of();
            forced.forEach(tail::entry);
            logRestored(store, members, identity);
            // Applied entries are committed, even if the last hard state on disk has a lower commit index.
            HardState hardState = new HardState(
                    log.hardState().term(),
                    log.hardState().vote(),
                    forced.isEmpty()
                            ? Math.max(log.hardState().commit(), applied.index())
                            : log.lastIndex() + forced.size());
            MemoryRaftStorage storage = tail.storage(ConfStateFormat.confState(members));
            storage.setHardState(hardState);
            LOG.atInfo()
                    .setMessage("restarting local member")
                    .addKeyValue("cluster-id", MemberIdentity.hex(identity.clusterId()))
                    .addKeyValue("local-member-id", MemberIdentity.hex(identity.memberId()))
                    .addKeyValue("commit-index", hardState.commit())
                    .addKeyValue("applied-index", applied.index())
                    .addKeyValue("entries-to-apply", tail.unapplied())
                    .log();
            WalWriter wal = WalWriter.resume(reader, walOptions);
            if (!forced.isEmpty()) {
                wal.append(forced, hardState);
                wal.sync();
                wal.handOver();
            }
            return new Result(
                    identity,
                    wal,
                    forced.isEmpty() ? log.hardState() : hardState,
                    storage,
                    store,
                    snapshots,
                    start.index(),
                    directory,
                    List.of(),
                    members.members().size() == 1);
        } catch (IOException | StartException | RuntimeException e) {
            store.close();
            if (reader != null) {
                closeQuietly(reader);
            }
            throw e;
        }
    }

    /**
     * Reads the log to its end. Returns null if a crash has torn the last write; the caller repairs the log and reads
     * it again.
     */
    private static @Nullable WalContents readWhole(WalReader reader, LogTail tail) throws IOException {
        try {
            return reader.read(tail);
        } catch (WalException.Torn e) {
            LOG.atWarn()
                    .setMessage("repairing the write-ahead log; its last write is incomplete")
                    .addKeyValue("file", e.file())
                    .addKeyValue("offset", e.offset())
                    .log();
            return null;
        }
    }

    private Cluster.View checkedMembers(MemberIdentity identity, MvccStore store, long appliedIndex)
            throws StartException {
        Cluster.View members = new Cluster(identity, store).view();
        if (members.removed().contains(identity.memberId())) {
            throw new StartException("the member " + MemberIdentity.hex(identity.memberId())
                    + " has been permanently removed from the cluster; its data directory " + config.dataDir()
                    + " must be removed");
        }
        if (appliedIndex > 0 && members.member(identity.memberId()) == null) {
            throw new StartException("the log in " + directory.wal() + " belongs to member "
                    + MemberIdentity.hex(identity.memberId()) + ", which is not in the store:"
                    + " log and store are from different members");
        }
        if (members.members().stream().filter(Member::learner).count() > config.maxLearners()) {
            throw new StartException("membership: too many learner members in cluster");
        }
        String version = members.version();
        if (version != null && ServerVersion.own().isOlderThan(ServerVersion.require(version))) {
            throw new StartException("invalid downgrade; server version is lower than determined cluster version: "
                    + ServerVersion.own() + " < " + version);
        }
        return members;
    }

    private static int knownMembers(MvccStore store) {
        return new Cluster(new MemberIdentity(0, 0), store).view().members().size();
    }

    private StartException etcdDirectory() {
        return new StartException("data directory " + config.dataDir()
                + " contains an etcd database (member/snap/db) but no write-ahead log ("
                + directory.wal() + "); restore the log, or use an empty data directory");
    }

    private static void closeQuietly(AutoCloseable resource) {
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
