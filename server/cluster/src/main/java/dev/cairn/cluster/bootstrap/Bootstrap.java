package dev.cairn.cluster.bootstrap;

import dev.cairn.config.ServerConfig;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.guard.DirectoryIdFile;
import dev.cairn.member.housekeeping.Defragmentation;
import dev.cairn.member.loop.LoopLimits;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.meter.StorageMeter;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.stop.StopException;
import dev.cairn.memory.MemoryCap;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.storage.directory.DataDirectory;
import dev.cairn.storage.recovery.Recovery;
import dev.cairn.storage.recovery.Storage;
import dev.cairn.storage.scrub.LastRun;
import dev.cairn.supervisor.files.PromotionMarker;
import dev.cairn.supervisor.files.RepairFiles;
import dev.cairn.supervisor.protocol.RepairReason;
import dev.cairn.supervisor.protocol.RepairRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides how the member starts, as in etcd. With a log it restarts, and the cluster flags have no effect. Without a
 * log it bootstraps the cluster that the flags describe, or joins it if it already runs ({@link InitialMembership}). A
 * member that a repair has replaced joins under the ID in its {@link RepairRecord}. With {@code --auto-join}, that
 * record also decides whether a member without a log bootstraps or joins. {@link Recovery} creates or
 * recovers the log and the store.
 */
public final class Bootstrap {
    private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);
    /** The timeout for the version of another member. */
    private static final Duration REQUEST_LIMIT = Duration.ofSeconds(7);

    /**
     * The open files of a member.
     *
     * @param introduced the members of the cluster that is joined, which the log may not contain yet
     */
    public record Result(RecoveredState state, AutoCloseable directory, List<Member> introduced) {
        /** @param random returns the ID of a new directory */
        public DirectoryIdFile openDirectoryIds(LongSupplier random) throws StartException {
            try {
                return new DirectoryIdFile(state.walDirectory(), state.identity(), random);
            } catch (IOException e) {
                throw new StartException("cannot access the ID of the data directory: " + GoErrors.text(e), e);
            }
        }

        /** Closes the store and the log, and then unlocks the directory. */
        public void close() {
            try {
                state.store().close();
            } finally {
                try {
                    state.wal().close();
                    directory.close();
                } catch (Exception e) {
                    LOG.atWarn()
                            .setMessage("failed to close the log")
                            .setCause(e)
                            .log();
                }
            }
        }
    }

    private Bootstrap() {}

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
            MemoryPlan memory,
            Storage medium,
            Consumer<Throwable> onStoreFailure,
            StorageMeter meter,
            Executor segments,
            BootstrapServices services)
            throws StartException, InterruptedException {
        DataDirectory directory = DataDirectory.open(config.dataDir(), config.memberDir(), config.walDir());
        Result result = null;
        try {
            new LastRun(config.memberDir(), config.walDir()).begin();
            StoreOptions store = medium.store(directory.lmdb())
                    .withFlush(
                            config.backendBatchInterval().toNanos(),
                            config.backendBatchLimit(),
                            MemoryCap.OVERLAY.of(memory.heapBytes()))
                    .withMemory(memory)
                    .withSmallFlushInterval(config.smallBatchInterval().toNanos())
                    .withCompaction(
                            config.compactionBatchLimit(),
                            config.compactionSleepInterval().toNanos())
                    .onFailure(onStoreFailure)
                    .withMeter(meter);
            Recovery recovery = new Recovery(
                    config,
                    LoopLimits.forHeap(config.heapBytes()),
                    new Recovery.Paths(directory.wal(), directory.snap(), directory.lmdb()),
                    store,
                    medium::replacement,
                    medium.log(segments, meter),
                    meter);
            RepairFiles repairFiles = new RepairFiles(config.memberDir(), config.walDir());
            RepairRecord repair = repairFiles.load();
            if (repair.step() == RepairRecord.Step.JOINING) {
                result = rejoin(directory, recovery, repairFiles, repair);
            } else if (repair.step() == RepairRecord.Step.FOUNDING) {
                result = bootstrap(config, directory, recovery, repairFiles, repair);
            } else if (directory.hasLog()) {
                result = restart(config, directory, recovery, repair, services);
            } else {
                result = begin(config, directory, recovery, services);
            }
            long threshold = config.bootstrapDefragThresholdBytes();
            if (threshold > 0) {
                new Defragmentation(result.state().store()).runAtStart(threshold);
            }
            return result;
        } catch (IOException e) {
            throw new StartException(GoErrors.text(e), e);
        } finally {
            if (result == null) {
                Recovery.closeQuietly(directory);
            }
        }
    }

    /** Starts without a log: bootstraps a cluster, or joins one. */
    private static Result begin(
            ServerConfig config, DataDirectory directory, Recovery recovery, BootstrapServices services)
            throws IOException, StartException, InterruptedException {
        checkEmpty(config, directory, recovery);
        if (config.autoJoin()) {
            throw StopException.noData(List.of());
        }
        InitialMembership initialMembers = new InitialMembership(config, services);
        boolean bootstraps = config.bootstrapsCluster();
        InitialMembership.Membership membership =
                bootstraps ? initialMembers.bootstrap() : initialMembers.join(REQUEST_LIMIT);
        MemberIdentity identity = membership.identity();
        logStart("starting local member", identity);
        return bootstraps
                ? new Result(recovery.create(identity, membership.members()), directory, List.of())
                : new Result(recovery.create(identity, List.of()), directory, membership.members());
    }

    private static void checkEmpty(ServerConfig config, DataDirectory directory, Recovery recovery)
            throws StartException {
        if (directory.hasStore() && !recovery.isStoreUnused()) {
            throw withoutLog(config, directory, "a store (member/lmdb)");
        }
        if (Files.exists(directory.etcdDatabase())) {
            throw withoutLog(config, directory, "an etcd database (member/snap/db)");
        }
    }

    /** Bootstraps the cluster on which the empty members have agreed. The cluster flags have no effect. */
    private static Result bootstrap(
            ServerConfig config, DataDirectory directory, Recovery recovery, RepairFiles files, RepairRecord plan)
            throws IOException, StartException {
        boolean hasLog = directory.hasLog();
        if (!hasLog) {
            checkEmpty(config, directory, recovery);
        }
        RecoveredState state = hasLog ? recovery.restart() : recovery.create(plan.identity(), plan.members());
        finishStep(state, files, plan);
        logStart("join: bootstrapping the cluster", plan.identity());
        return new Result(state, directory, List.of());
    }

    /** Joins under the ID that the cluster has given to the member. The cluster flags have no effect. */
    private static Result rejoin(DataDirectory directory, Recovery recovery, RepairFiles files, RepairRecord repair)
            throws IOException, StartException {
        FailPoint.REPAIR_BEFORE_JOIN.hit();
        if (!directory.hasLog()) {
            files.deleteNewStore(directory.lmdb());
        }
        RecoveredState state = directory.hasLog() ? recovery.restart() : recovery.create(repair.identity(), List.of());
        finishStep(state, files, repair);
        boolean isRepair = !repair.reason().equals(RepairReason.NONE);
        logStart((isRepair ? "repair" : "join") + ": joining the cluster", repair.identity());
        return new Result(state, directory, repair.members());
    }

    /** Resets the step of the record before the member runs. From then on, a missing log is a loss. */
    private static void finishStep(RecoveredState state, RepairFiles files, RepairRecord record) throws IOException {
        try {
            FailPoint.REPAIR_AFTER_JOIN.hit();
            if (record.reason().cause() == RepairReason.Cause.REPLACED) {
                new PromotionMarker(state.walDirectory()).store();
            }
            files.save(record.at(RepairRecord.Step.NONE));
        } catch (IOException e) {
            state.store().close();
            Recovery.closeQuietly(state.wal());
            throw e;
        }
    }

    private static void logStart(String message, MemberIdentity identity) {
        LOG.atInfo()
                .setMessage(message)
                .addKeyValue("local-member-id", MemberIdentity.hex(identity.memberId()))
                .addKeyValue("cluster-id", MemberIdentity.hex(identity.clusterId()))
                .log();
    }

    private static Result restart(
            ServerConfig config,
            DataDirectory directory,
            Recovery recovery,
            RepairRecord record,
            BootstrapServices services)
            throws IOException, StartException {
        if (config.discovery().isPresent() || config.discoveryUrl().isPresent()) {
            LOG.atWarn()
                    .setMessage("discovery token is ignored since cluster already initialized; valid logs are found")
                    .addKeyValue("wal-dir", directory.wal())
                    .log();
        }
        RecoveredState state = recovery.restart(member -> services.peers().releaseOf(member));
        return new Result(state, directory, record.membersOf(state.identity()));
    }

    private static StartException withoutLog(ServerConfig config, DataDirectory directory, String found) {
        return new LastRun(config.memberDir(), config.walDir())
                .missing("data directory " + config.dataDir() + " contains " + found + " but no write-ahead log ("
                        + directory.wal() + ")");
    }
}
