package dev.cairn.server;

import dev.cairn.admin.audit.AuditLog;
import dev.cairn.auth.password.PasswordHasher;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.schedule.ScheduledBackups;
import dev.cairn.backup.schedule.Timelines;
import dev.cairn.cluster.bootstrap.Bootstrap;
import dev.cairn.cluster.bootstrap.BootstrapServices;
import dev.cairn.cluster.peer.PeerLinks;
import dev.cairn.config.ServerConfig;
import dev.cairn.dns.SystemNames;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.access.TokenProvider;
import dev.cairn.member.access.TokenProviders;
import dev.cairn.member.api.StartException;
import dev.cairn.member.identity.DirectoryIdFile;
import dev.cairn.member.meter.MemberMeter;
import dev.cairn.member.meter.QueueMetrics;
import dev.cairn.member.meter.StorageMeter;
import dev.cairn.member.repair.Supervisor;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.rpc.WaitingReads;
import dev.cairn.rpc.WatchService;
import dev.cairn.storage.directory.DataDirectory;
import dev.cairn.storage.install.IncomingSnapshots;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.tracing.Tracing;
import dev.cairn.threads.ThreadOwner;
import dev.cairn.transport.tls.PeerTls;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What a member has before its core exists, and what its services and extensions share: threads, connections to other
 * members, and open files. Nothing is started here, and {@link EtcdServer#close} releases the parts in order.
 *
 * <p>Created by one thread; the parts document their own threading rules.
 */
final class ServerResources {
    final ServerConfig config;
    final Metrics metrics;
    final MemberHost host;
    final SecureRandom random = new SecureRandom();

    final ThreadOwner threadOwner;
    final WorkerPools pools;
    final WaitingReads waitingReads;
    final MemberThreads threads;
    final TokenProvider tokens;
    final PeerLinks peers;

    /** Completes when this member has been removed from its cluster. */
    final CompletableFuture<Void> removed = new CompletableFuture<>();

    /** Whether the data directory had a store before this start. */
    final boolean hadStore;

    /** What {@link Supervisor#isUsed} says of the store before this run has applied an entry. */
    final boolean storeWasUsed;

    final Bootstrap.Result boot;
    final DirectoryIdFile directoryIds;
    final AuditLog audit;
    final Tracing tracing;
    final IncomingSnapshots incoming;
    final PasswordHasher hasher;
    final MemberMeter meter;

    /** Null unless backups are uploaded. */
    final @Nullable BackupBucket bucket;

    /** Null without scheduled backups. */
    final @Nullable Timelines timelines;

    /** @param alone whether the cluster has no other member; not called before the loops start */
    ServerResources(
            ServerConfig config,
            MemoryPlan memory,
            Metrics metrics,
            PeerTls peerTls,
            MemberHost host,
            BooleanSupplier alone)
            throws StartException, InterruptedException {
        this.config = config;
        this.metrics = metrics;
        this.host = host;
        bucket = ScheduledBackups.openBucket(config);
        threadOwner = host.loops().threads();
        pools = new WorkerPools(threadOwner, new QueueMetrics(metrics.cairn));
        waitingReads = new WaitingReads(memory.account(MemoryUse.RESPONSES), pools.readers);
        threads = new MemberThreads(host.loops(), alone, host.onFailure());
        StorageMeter storageMeter = new StorageMeter(metrics);
        tokens = TokenProviders.open(config, random, host.skippedNanos(), this::isBesideEtcd);
        peers = new PeerLinks(config, host.loops(), peerTls, host.routes(), metrics, () -> removed.complete(null));

        hadStore = DataDirectory.hasStore(config.memberDir());
        boot = bootstrap(memory, peerTls, storageMeter);
        storeWasUsed = Supervisor.isUsed(state().store());
        try {
            directoryIds = boot.openDirectoryIds(random::nextLong);
            // After the data directory, whose lock a previous process may still hold together with the audit's.
            audit = AuditExtension.openLog(config, metrics, threadOwner);
        } catch (StartException e) {
            boot.close();
            throw e;
        }

        tracing = Tracing.of(config, WatchService::notice);
        incoming = newIncomingSnapshots(storageMeter);
        hasher = new PasswordHasher(random, config.bcryptCost());
        meter = new MemberMeter(metrics, state().identity().memberId(), config);
        timelines = config.backups().isEmpty() ? null : openTimelines();
    }

    private boolean isBesideEtcd() {
        return peers.hasEtcdMember();
    }

    /** The member's identity, log and store. */
    RecoveredState state() {
        return boot.state();
    }

    /** Opens the data directory and the store, and finds out the member's identity. A joining member asks its peers. */
    private Bootstrap.Result bootstrap(MemoryPlan memory, PeerTls peerTls, StorageMeter storageMeter)
            throws StartException, InterruptedException {
        var lookups = new BootstrapServices(peers.queries(), new SystemNames(), host.loops(), peerTls::expectName);
        Consumer<Throwable> onStoreFailure = failure -> host.onFailure().accept("etcd-flush", failure);
        return Bootstrap.run(config, memory, host.storage(), onStoreFailure, storageMeter, pools.segments, lookups);
    }

    private IncomingSnapshots newIncomingSnapshots(StorageMeter storageMeter) {
        return new IncomingSnapshots(
                state().identity(),
                state().snapshots(),
                config.memberDir().resolve("snap"),
                config.memberDir().resolve("lmdb"),
                host.storage()::replacement,
                pools.storeWork,
                storageMeter);
    }

    private Timelines openTimelines() {
        MvccStore store = state().store();
        return new Timelines(
                state().walDirectory(), directoryIds.directory(), store, store.appliedState(), random::nextLong);
    }
}
