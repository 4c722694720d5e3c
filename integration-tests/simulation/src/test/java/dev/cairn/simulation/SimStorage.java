package dev.cairn.simulation;

import dev.cairn.config.ServerConfig;
import dev.cairn.files.Directories;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.loop.LoopLimits;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.snapshot.ReceivedStores;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.stop.StopReason;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.simulation.device.SimBackend;
import dev.cairn.simulation.plan.DrawnLimits;
import dev.cairn.simulation.plan.Weights;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.install.IncomingSnapshots;
import dev.cairn.storage.recovery.Recovery;
import dev.cairn.storage.snapshot.DatabaseExport;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.supervisor.files.RepairFiles;
import dev.cairn.supervisor.protocol.RepairRecord;
import dev.cairn.virtual.PowerCutDisk;
import dev.cairn.wal.EntrySink;
import dev.cairn.wal.SnapListener;
import dev.cairn.wal.WalDirectory;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The data directory of a simulated member, on a {@link PowerCutDisk}. The server's own {@link Recovery} opens it. The
 * contents of a store are in memory, and its file holds only their number: so a store is created, renamed and lost
 * with its file.
 */
final class SimStorage {
    /** Within the metadata at the start of a segment, where damage cannot be taken for a torn write. */
    private static final int DAMAGED_OFFSET = 40;

    private final PowerCutDisk disk;

    // Small, so that reads and crashes meet a new segment and a compaction that is under way.
    private final long segmentBytes;
    private final int compactionBatch;
    private final long compactionPauseNanos;

    private final long flushIntervalNanos;
    private final DrawnLimits drawn;
    private final LongSupplier clock;
    private final BooleanSupplier copyFails;
    private final Recovery.Paths paths;
    private final OldFiles oldFiles;
    private final List<MemoryBackend.Disk> contents = new ArrayList<>();

    /** The stores with a lower number are damaged. */
    private int intactFrom;

    /** The number of the store with a damaged record that no client reads; -1 if there is none. */
    private int unreadDamage = -1;

    private Runnable reader = () -> {};
    private boolean damageFound;
    private boolean logMounted = true;

    /** @param calm whether the faults have ended */
    SimStorage(
            PowerCutDisk disk, SplittableRandom random, DrawnLimits drawn, BooleanSupplier calm, LongSupplier clock) {
        this.clock = clock;
        this.drawn = drawn;
        this.copyFails = () -> !calm.getAsBoolean() && random.nextInt(4) == 0;
        flushIntervalNanos = 1_000_000 * Weights.oneOf(random, 1, 100, 100, 2000);
        this.disk = disk;
        segmentBytes = Weights.oneOf(random, 4 << 10, 4 << 10, 64 << 10);
        compactionBatch = (int) Weights.oneOf(random, 1, 2, 10, 100);
        compactionPauseNanos = Weights.oneOf(random, 1_000_000, 100_000_000);
        paths = new Recovery.Paths(root().resolve("wal"), root().resolve("snap"), root().resolve("lmdb"));
        oldFiles = new OldFiles(root());
    }

    private Path root() {
        return disk.fileSystem().getPath("/");
    }

    PowerCutDisk disk() {
        return disk;
    }

    OldFiles oldFiles() {
        return oldFiles;
    }

    private RepairFiles repairFiles() {
        return new RepairFiles(root(), paths.wal());
    }

    RepairRecord repairRecord() throws IOException {
        return repairFiles().load();
    }

    /** The files stay in place as long as the cluster counts on them. */
    RepairFiles repairFiles(SimMember machine, World world) {
        return new RepairFiles(root(), paths.wal()) {
            @Override
            public void setAside(boolean contained) throws IOException {
                if (world.checked()
                        && !world.clusters().serving().isRemoved(machine.id())
                        && machine.volume().hasServed()) {
                    throw new AssertionError("repair: " + machine + " sets its files aside while it is a member");
                }
                if (world.bug().deletesOldStore()) {
                    deleteNewStore(paths.lmdb());
                }
                if (!world.bug().keepsDamagedFiles()) {
                    super.setAside(contained);
                    machine.repaired();
                }
            }

            @Override
            public void save(RepairRecord record) throws IOException {
                super.save(world.bug().onRepairRecord(record));
                // Without damage, a member that has a new ID must keep all files of the old one.
                boolean hasNewId =
                        record.step() == RepairRecord.Step.SETTING_ASIDE || record.step() == RepairRecord.Step.JOINING;
                if (machine.config().autoJoin() && hasNewId) {
                    oldFiles.giveUp();
                }
            }

            @Override
            protected long freeBytes() {
                return Long.MAX_VALUE;
            }
        };
    }

    /** Fills this empty disk with the files of another one. */
    void copy(SimStorage source) throws IOException {
        try (Stream<Path> files = Files.walk(source.root())) {
            for (Path file : files.toList()) {
                Path target = disk.fileSystem().getPath(file.toString());
                if (Files.isDirectory(file)) {
                    Files.createDirectories(target);
                } else {
                    try (FileChannel channel =
                            FileChannel.open(target, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                        channel.write(ByteBuffer.wrap(Files.readAllBytes(file)));
                        channel.force(true);
                    }
                }
                Directories.sync(Objects.requireNonNullElse(target.getParent(), target));
            }
        }
        source.contents.forEach(store -> contents.add(store.copy()));
    }

    /** Sets what reads the store while it commits, as other threads do. */
    void duringCommits(Runnable read) {
        reader = read;
    }

    void mountLog(boolean mounted) {
        logMounted = mounted;
    }

    /** Damages a record of the present store that only a scrub, a hash or a snapshot reads. */
    void damageUnread() {
        unreadDamage = contents.size() - 1;
    }

    boolean hasUnreadDamage() {
        return unreadDamage >= 0 && unreadDamage == contents.size() - 1;
    }

    void scrub() {
        damageFound = true;
    }

    @Nullable
    String foundDamage() {
        return damageFound && hasUnreadDamage() ? "a simulated checksum does not match" : null;
    }

    /** Opens the store in place, or an empty one. No member may run. */
    MvccStore openStore() throws IOException {
        return MvccStore.open(store(Files.createDirectories(paths.lmdb())));
    }

    boolean hasLog() throws IOException {
        return WalDirectory.exists(paths.wal());
    }

    /** Joins under the ID that a repair has obtained, as the server's start does. */
    RecoveredState rejoin(ServerConfig config, LoopLimits limits, RepairRecord record, PlantedBug bug)
            throws IOException, StartException {
        if (!hasLog()) {
            repairFiles().deleteNewStore(Files.createDirectories(paths.lmdb()));
        }
        RecoveredState state = open(config, limits, record.identity(), List.of(), bug);
        repairFiles().save(record.at(RepairRecord.Step.NONE));
        return state;
    }

    /** Bootstraps the cluster on which the empty members have agreed, as the server's start does. */
    RecoveredState bootstrap(ServerConfig config, LoopLimits limits, RepairRecord record, PlantedBug bug)
            throws IOException, StartException {
        RecoveredState state = open(config, limits, record.identity(), record.members(), bug);
        repairFiles().save(record.at(RepairRecord.Step.NONE));
        return state;
    }

    /** Takes a snapshot of the store and restores it to this empty disk, with the code of {@code etcdutl}. */
    void restore(MvccStore store, RestoredCluster cluster) throws IOException, StartException {
        Path snapshot = root().resolve("snapshot.db");
        DatabaseExport.writeSnapshot(store, snapshot, (bytes, all) -> {});
        Path target = root().resolve("restored");
        RestoredDirectory restored = RestoredDirectory.at(target, Optional.of(target.resolve("member/wal")));
        try (DatabaseFile content = DatabaseFile.open(snapshot, false, WorkProgress.UNSEEN)) {
            restored.write(content, cluster, 0, WorkProgress.UNSEEN);
        }
        Files.move(restored.snap(), paths.snap());
        Files.move(restored.wal(), paths.wal());
        Files.createDirectories(paths.lmdb());
        Directories.sync(root());
    }

    /** Changes a byte in each segment, so also in one that a start reads. */
    void damageLog() throws IOException {
        try (Stream<Path> files = Files.list(paths.wal())) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".wal")).toList()) {
                try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                    ByteBuffer one = ByteBuffer.allocate(1);
                    channel.read(one, DAMAGED_OFFSET);
                    channel.write(ByteBuffer.wrap(new byte[] {(byte) (one.get(0) + 1)}), DAMAGED_OFFSET);
                    channel.force(true);
                }
            }
        }
    }

    /** No store that exists now can be opened again. */
    void damageStores() {
        intactFrom = contents.size();
    }

    /** Bootstraps, joins or restarts, depending on the contents of the disk. */
    RecoveredState open(
            ServerConfig config,
            LoopLimits limits,
            MemberIdentity identity,
            List<Member> initialMembers,
            PlantedBug bug)
            throws IOException, StartException {
        // No helper for segments, since it would be another thread; the log works without one.
        WalOptions log = WalOptions.of(task -> {}, WalListener.NONE)
                .withSegmentBytes(segmentBytes)
                .withBufferBytes((int) drawn.draw("bufferBytes", 1 << 16));
        StoreOptions store = store(paths.lmdb());
        Recovery recovery = new Recovery(
                config,
                limits,
                paths,
                store.withMemory(drawMemory(config, store)),
                this::store,
                log,
                SnapListener.NONE);
        if (hasLog() && !logMounted) {
            throw new StopException(new StopReason.Incomplete("a store, but no write-ahead log"));
        }
        if (hasLog()) {
            return plant(bug, recovery.restart());
        }
        Files.createDirectories(paths.snap());
        Files.createDirectories(paths.lmdb());
        Directories.sync(root());
        return recovery.create(identity, initialMembers);
    }

    IncomingSnapshots incoming(RecoveredState state) {
        return new IncomingSnapshots(
                state.identity(),
                state.snapshots(),
                paths.snap(),
                paths.lmdb(),
                this::store,
                Runnable::run,
                ReceivedStores.Listener.NONE);
    }

    private MemoryPlan drawMemory(ServerConfig config, StoreOptions store) {
        MemoryPlan usual = MemoryPlan.ofHeap(config.heapBytes());
        long leaseBytes =
                drawn.draw("leaseBytesMax", usual.account(MemoryUse.LEASES).limit());
        long userBytes =
                drawn.draw("authBytesMax", usual.account(MemoryUse.USERS).limit());
        long logBytes = drawn.draw("logBytesMax", usual.account(MemoryUse.LOG).limit());
        // The index always counts with its limit, so the drawn part is the room for the overlay.
        long storeBytes = store.indexBytesMax()
                + drawn.draw("overlayBytesMax", usual.account(MemoryUse.STORE).limit());
        return usual.withLimit(MemoryUse.LEASES, leaseBytes)
                .withLimit(MemoryUse.USERS, userBytes)
                .withLimit(MemoryUse.LOG, logBytes)
                .withLimit(MemoryUse.STORE, storeBytes);
    }

    /** Each opening draws other limits, since no stored data may depend on them. */
    private StoreOptions store(Path directory) {
        StoreOptions usual =
                StoreOptions.of(tables -> SimBackend.on(contents(directory), disk, copyFails, () -> reader.run())
                        .open(tables));
        return usual.withCompaction(compactionBatch, compactionPauseNanos)
                .withClock(clock)
                .withFlush(
                        flushIntervalNanos,
                        (int) drawn.draw("flushOperationsMax", usual.flushOperationsMax()),
                        drawn.draw("overlayBytesMax", usual.overlayBytesMax()))
                .withIndexBytesMax(drawn.draw("indexBytesMax", 50_000))
                .withLimits(drawn.draw(usual.limits()));
    }

    /** A copy of the store as a crash would leave it now. */
    StoreOptions copyOfStore() {
        return StoreOptions.of(contents(paths.lmdb()).copy());
    }

    /** Creates the file of a new store durably, as LMDB's backend does. */
    private MemoryBackend.Disk contents(Path directory) {
        Path file = directory.resolve("data.mdb");
        try {
            if (!Files.exists(file) || Files.size(file) == 0) {
                contents.add(new MemoryBackend.Disk());
                try (FileChannel channel =
                        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                    channel.write(ByteBuffer.allocate(Integer.BYTES).putInt(0, contents.size() - 1));
                    channel.force(true);
                }
                Directories.sync(directory);
            }
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
                ByteBuffer number = ByteBuffer.allocate(Integer.BYTES);
                channel.read(number);
                if (number.getInt(0) < intactFrom) {
                    throw new DamagedStoreException("a simulated checksum does not match");
                }
                return contents.get(number.getInt(0));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Changes what the recovery has found. */
    private RecoveredState plant(PlantedBug bug, RecoveredState found) throws IOException {
        if (bug.keepsReplacedEntries()) {
            found.raftStorage().append(replacedEntries(found));
        }
        HardState logged = found.hardState();
        HardState changed = bug.onRestart(logged);
        MvccStore store = bug.onStore(found.store(), logged.commit(), () -> MvccStore.open(store(paths.lmdb())));
        if (changed.equals(logged) && store == found.store()) {
            return found;
        }
        long commit = Math.max(changed.commit(), store.appliedState().index());
        found.raftStorage().setHardState(new HardState(changed.term(), changed.vote(), commit));
        return new RecoveredState(
                found.identity(),
                found.walDirectory(),
                found.wal(),
                changed,
                found.raftStorage(),
                store,
                found.snapshots(),
                found.snapshotIndex(),
                found.alone());
    }

    /** The entries in the files that a later write has cut off. */
    private List<Entry> replacedEntries(RecoveredState found) throws IOException {
        TreeMap<Long, Entry> entries = new TreeMap<>();
        SnapshotMetadata start = WalReader.newestSnapshot(paths.wal()).orElse(SnapshotMetadata.EMPTY);
        try (WalReader reader = WalReader.open(paths.wal(), start.index(), start.term())) {
            reader.read(new EntrySink() {
                @Override
                public void entry(Entry entry) {
                    entries.put(entry.index(), entry);
                }

                @Override
                public void restart() {
                    entries.clear();
                }
            });
        }
        return List.copyOf(
                entries.tailMap(found.raftStorage().lastIndex(), false).values());
    }
}
