package dev.cairn.server;

import dev.cairn.admin.audit.AuditLog;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.schedule.ScheduledBackups;
import dev.cairn.backup.writer.Timelines;
import dev.cairn.cluster.bootstrap.Bootstrap;
import dev.cairn.cluster.bootstrap.BootstrapServices;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.guard.DirectoryIdFile;
import dev.cairn.member.meter.StorageMeter;
import dev.cairn.member.stop.StartException;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.storage.directory.DataDirectory;
import dev.cairn.storage.install.IncomingSnapshots;
import dev.cairn.supervisor.Supervisor;
import dev.cairn.telemetry.metrics.Metrics;
import java.security.SecureRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Opens what a member reads and writes: its data directory, its audit, and the bucket of its backups.
 * {@link EtcdServer#close} closes the parts in order.
 *
 * <p>Created by one thread; the parts document their own threading rules.
 */
final class MemberFiles {
    /** Whether the data directory had a store before this start. */
    final boolean hadStore;

    /** What {@link Supervisor#isUsed} says of the store before this run has applied an entry. */
    final boolean storeWasUsed;

    final Bootstrap.Result boot;
    final DirectoryIdFile directoryIds;
    final AuditLog audit;
    final IncomingSnapshots incoming;

    /** Null unless backups are uploaded. */
    final @Nullable BackupBucket bucket;

    /** Null without scheduled backups. */
    final @Nullable Timelines timelines;

    /** @param lookups how a member with an empty directory finds out its identity, for example from its peers */
    MemberFiles(
            ServerConfig config,
            MemoryPlan memory,
            Metrics metrics,
            MemberHost host,
            WorkerPools pools,
            BootstrapServices lookups)
            throws StartException, InterruptedException {
        bucket = ScheduledBackups.openBucket(config);
        hadStore = DataDirectory.hasStore(config.memberDir());
        StorageMeter meter = new StorageMeter(metrics);
        Consumer<Throwable> onStoreFailure = failure -> host.onFailure().accept("etcd-flush", failure);
        boot = Bootstrap.run(config, memory, host.storage(), onStoreFailure, meter, pools.segments, lookups);
        RecoveredState state = boot.state();
        MvccStore store = state.store();
        storeWasUsed = Supervisor.isUsed(store);

        SecureRandom random = new SecureRandom();
        try {
            directoryIds = boot.openDirectoryIds(random::nextLong);
            // After the data directory, whose lock a previous process may still hold together with the audit's.
            audit = AuditExtension.openLog(config, metrics, host.loops().threads());
        } catch (StartException e) {
            boot.close();
            throw e;
        }

        incoming = new IncomingSnapshots(
                state.identity(),
                state.snapshots(),
                config.memberDir().resolve("snap"),
                config.memberDir().resolve("lmdb"),
                host.storage()::replacement,
                pools.storeWork,
                meter);
        timelines = config.backups().isEmpty()
                ? null
                : new Timelines(
                        state.walDirectory(), directoryIds.directory(), store, store.appliedState(), random::nextLong);
    }
}
