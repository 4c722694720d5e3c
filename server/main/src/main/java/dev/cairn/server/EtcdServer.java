package dev.cairn.server;

import dev.cairn.admin.audit.AuditLog;
import dev.cairn.auth.AuthSnapshot;
import dev.cairn.auth.password.PasswordHasher;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.schedule.ScheduledBackups;
import dev.cairn.cluster.bootstrap.Bootstrap;
import dev.cairn.cluster.bootstrap.BootstrapServices;
import dev.cairn.cluster.peer.PeerHashClient;
import dev.cairn.cluster.peer.PeerLinks;
import dev.cairn.cluster.peer.PeerRepairs;
import dev.cairn.cluster.peer.PeerReports;
import dev.cairn.cluster.peer.SnapshotExchange;
import dev.cairn.config.ServerConfig;
import dev.cairn.dns.SystemNames;
import dev.cairn.files.FileFailures;
import dev.cairn.lease.Lessor;
import dev.cairn.member.MemberCore;
import dev.cairn.member.MemberEnvironment;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.access.RootProposer;
import dev.cairn.member.access.TokenProvider;
import dev.cairn.member.access.TokenProviders;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.LeaseRenewals;
import dev.cairn.member.api.Proposer;
import dev.cairn.member.api.Revocation;
import dev.cairn.member.api.StartException;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.corruption.PeerHashes;
import dev.cairn.member.identity.DirectoryGuard;
import dev.cairn.member.identity.DirectoryIdFile;
import dev.cairn.member.loop.LogPins;
import dev.cairn.member.loop.LoopThreads;
import dev.cairn.member.loop.RaftInbox;
import dev.cairn.member.loop.ReadIndexQueue;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.Promotion;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.member.membership.Replica;
import dev.cairn.member.meter.MemberMeter;
import dev.cairn.member.meter.QueueMetrics;
import dev.cairn.member.meter.StorageMeter;
import dev.cairn.member.repair.Replacements;
import dev.cairn.member.repair.Supervisor;
import dev.cairn.member.snapshot.ReceivedStores;
import dev.cairn.member.thread.Duty;
import dev.cairn.member.thread.DutyThread;
import dev.cairn.member.thread.FairReads;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.member.thread.PeriodicDuties;
import dev.cairn.member.thread.Watchdog;
import dev.cairn.member.thread.WatchedLoop;
import dev.cairn.member.version.VersionMonitor;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.rpc.DiagnosisCalls;
import dev.cairn.rpc.WatchService;
import dev.cairn.storage.directory.DataDirectory;
import dev.cairn.storage.install.IncomingSnapshots;
import dev.cairn.storage.scrub.LastRun;
import dev.cairn.storage.scrub.Scrub;
import dev.cairn.storage.snapshot.OutgoingSnapshots;
import dev.cairn.telemetry.metrics.CairnMetrics;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.tracing.Tracing;
import dev.cairn.threads.ThreadOwner;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.net.EventLoops;
import dev.cairn.transport.tls.PeerTls;
import dev.cairn.v2.admin.AdminHandlers;
import dev.cairn.v2.admin.StoreCounters;
import dev.cairn.v2.http.SystemClocks;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.protobuf.services.HealthStatusManager;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member: creates its parts, connects them, and starts and stops them in order. It does not parse command lines and
 * never ends the process.
 *
 * <p>Started and closed by one thread; the parts it returns are thread-safe.
 */
public final class EtcdServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(EtcdServer.class);

    /** A loop counts as stalled after this time plus two election timeouts: before the requests in it time out. */
    private static final Duration STALL_LIMIT = Duration.ofSeconds(3);

    /** More than one, because one may wait for a long reader of an old store. */
    private static final int STORE_THREADS = 2;

    private static final long HOUSEKEEPING_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long SWEEPING_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final ServerConfig config;
    private final MemberHost host;
    private final Bootstrap.Result boot;
    private final RecoveredState state;
    private final MemberCore core;
    private final ClientServices services;
    private final Administration administration;
    private final @Nullable V2Api v2Api;
    private final Logins logins;
    private final IncomingSnapshots incoming;
    private final PeerLinks peers;
    private final Tracing tracing;
    private final LoopThreads loops;
    private final DutyThread flushThread;
    private final DutyThread houseThread;
    private final DutyThread scrubThread;
    private final Scrub scrub;
    private final DutyThread watchdogThread;
    private final Watchdog watchdog;
    private final HealthStatusManager health = new HealthStatusManager();
    private final ExecutorService segments;
    private final FairReads readers;
    private final ExecutorService probes;
    private final ExecutorService fullScans;
    private final ExecutorService backups;
    private final @Nullable ScheduledBackups scheduledBackups;
    private final ExecutorService profiler;
    private final ExecutorService storeWork;
    private final boolean used;
    private final CompletableFuture<Void> published;
    private final CompletableFuture<Void> removed = new CompletableFuture<>();

    /**
     * Opens the data directory, founds, joins or rejoins a cluster, and starts the loops. Clients are not served yet:
     * see {@link #services} and {@link #published}.
     *
     * @param metrics the metrics of this member
     * @param peerTls TLS for connections to other members
     * @throws StartException when the configuration and the data directory do not allow a start
     */
    public EtcdServer(ServerConfig config, Metrics metrics, PeerTls peerTls, MemberHost host)
            throws StartException, InterruptedException {
        this.config = config;
        this.host = host;
        BackupBucket bucket = ScheduledBackups.openBucket(config);
        EventLoops network = host.loops();
        ThreadOwner threads = network.threads();
        BiConsumer<String, Throwable> onFailure = host.onFailure();
        segments = threads.newPool("etcd-segment", 1);
        readers = new FairReads(threads, NanoClock.SYSTEM);
        probes = threads.newPool("etcd-probe", 1);
        fullScans = threads.newPool("etcd-slow", 1);
        backups = threads.newPool("etcd-backup", 1);
        profiler = threads.newPool("etcd-profile", 1);
        storeWork = threads.newPool("etcd-store", STORE_THREADS);
        SecureRandom random = new SecureRandom();
        StorageMeter storageMeter = new StorageMeter(metrics);

        flushThread = new DutyThread(threads, "etcd-flush", onFailure);
        houseThread = new DutyThread(threads, "etcd-house", onFailure);
        scrubThread = new DutyThread(threads, "etcd-scrub", onFailure);
        watchdogThread = new DutyThread(threads, "etcd-watchdog", onFailure);
        loops = new LoopThreads(threads, this::isAlone, onFailure);

        // Open the data directory and the stores, and find out the member's identity. A joining member asks the others.
        TokenProvider tokens = TokenProviders.open(config, random, host.skippedNanos());
        peers = new PeerLinks(config, network, peerTls, host.routes(), metrics, () -> removed.complete(null));
        boolean hadStore = DataDirectory.hasStore(config.memberDir());
        boot = Bootstrap.run(
                config,
                host.storage(),
                failure -> onFailure.accept("etcd-flush", failure),
                storageMeter,
                segments,
                new BootstrapServices(peers.queries(), new SystemNames(), network, peerTls::expectName));
        state = boot.state();
        used = Supervisor.isUsed(state.store());
        DirectoryIdFile directoryIds = openDirectoryIds(boot, random);

        AuditLog audit = openAudit(config, metrics, threads, boot);
        tracing = Tracing.of(config, WatchService::notice);

        // Connect the parts with each other.
        incoming = new IncomingSnapshots(
                state.identity(),
                state.snapshots(),
                config.memberDir().resolve("snap"),
                config.memberDir(),
                host.storage()::replacement,
                storeWork,
                storageMeter);
        PasswordHasher hasher = new PasswordHasher(random, config.bcryptCost());
        MemberMeter meter = new MemberMeter(metrics, state.identity().memberId(), config);
        try {
            core = new MemberCore(config, state, tokens, hasher, meter, new InProcess(network, directoryIds));
        } catch (RuntimeException e) {
            // The parts load their tables, which may be damaged. A repair in this process needs the files closed.
            audit.close();
            closeFiles(boot);
            throw e;
        }
        core.published().thenRun(peers.directories()::published);
        logins = new Logins(core, hasher, random, threads);
        administration = new Administration(config, core, peers, metrics, audit, this::stall, threads);
        published = core.published().thenCompose(done -> administration.quotas.await());
        services = new ClientServices(
                config,
                core,
                logins,
                administration,
                peers,
                metrics,
                meter,
                tracing,
                readers,
                fullScans,
                backups,
                this::isStalled);
        v2Api = config.enableV2() ? v2Api(config, metrics, tracing) : null;
        scheduledBackups = scheduledBackups(bucket, hadStore, metrics, random);

        scrub = new Scrub(
                config.scrubInterval(),
                state.wal(),
                state.store(),
                new LastRun(config.memberDir(), config.walDir()),
                scrubThread::wake,
                metrics.scrub,
                NanoClock.SYSTEM);
        watchdog = watchdog(network, metrics.cairn);
        register(new QueueMetrics(metrics.cairn), network);

        try {
            start();
        } catch (StartException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private static DirectoryIdFile openDirectoryIds(Bootstrap.Result boot, SecureRandom random) throws StartException {
        try {
            return new DirectoryIdFile(boot.state().walDirectory(), boot.state().identity(), random::nextLong);
        } catch (IOException e) {
            closeFiles(boot);
            throw new StartException("cannot access the ID of the data directory: " + FileFailures.text(e), e);
        }
    }

    /** Comes after the data directory, whose lock a previous process may still hold together with the audit's. */
    private static AuditLog openAudit(ServerConfig config, Metrics metrics, ThreadOwner threads, Bootstrap.Result boot)
            throws StartException {
        try {
            return new AuditLog(config.audit(), config.memberDir(), metrics.cairn, threads.newPool("etcd-audit", 1));
        } catch (IOException e) {
            closeFiles(boot);
            throw new StartException("cannot open --audit-log: " + FileFailures.text(e), e);
        }
    }

    private void register(QueueMetrics queueMetrics, EventLoops network) {
        core.register(queueMetrics);
        peers.register(queueMetrics);
        administration.register(queueMetrics);
        logins.register(queueMetrics);
        network.pools().forEach(queueMetrics::register);
        queueMetrics.register("etcd-segment", segments);
        queueMetrics.register("etcd-read", readers);
        queueMetrics.register("etcd-probe", probes);
        queueMetrics.register("etcd-slow", fullScans);
        queueMetrics.register("etcd-backup", backups);
        queueMetrics.register("etcd-profile", profiler);
        queueMetrics.register("etcd-store", storeWork);
    }

    /** Starts the threads. Before that, a restarted member compares its data with its peers'. */
    private void start() throws StartException {
        if (core.stateMachine().apply().appliedIndex() > 0) {
            core.housekeeping().checkBeforeServing();
        }
        peers.introduce(boot.introduced());
        loops.start(
                core.raftLoop(), core.replication().log(), core.stateMachine().apply(), state.alone());
        flushThread.start(List.of(core.flushing()));
        houseThread.start(houseDuties());
        scrubThread.start(List.of(scrub));
        Duty telling = PeriodicDuties.onlyEvery(
                TimeUnit.MILLISECONDS.toNanos(config.electionTimeoutMillis()), System.nanoTime(), this::tellClients);
        watchdogThread.start(List.of(
                watchdog,
                core.stallHandOver(core.replication().log()::busyNanos, this::stalledNanos),
                telling,
                administration.observer.pulse()));
        core.publish();
    }

    private Watchdog watchdog(EventLoops network, CairnMetrics metrics) {
        ToLongFunction<Thread> storeSteps = core.stateMachine().store().flusher()::longWorkSteps;
        List<WatchedLoop> watched =
                new ArrayList<>(loops.watched(core.stateMachine().apply()::appliedIndex, storeSteps));
        watched.add(flushThread.watched(storeSteps));
        watched.add(houseThread.watched());
        network.byName().forEach((name, loop) -> watched.add(WatchedLoop.of(name, loop)));
        watched.forEach(loop -> metrics.loopStalled(loop.name(), false));
        return new Watchdog(
                watched,
                network.threads()::alive,
                STALL_LIMIT.plusMillis(2 * config.electionTimeoutMillis()),
                metrics::loopStalled,
                System.nanoTime());
    }

    private boolean isStalled() {
        return watchdog.stall() != null;
    }

    /** Runs on the watchdog's thread, because housekeeping may wait for a disk that hangs. */
    private void tellClients() {
        if (isStalled()) {
            core.replication().failOverdue(System.nanoTime());
        }
        services.leaderWatch().check();
        health.setStatus(
                HealthStatusManager.SERVICE_NAME_ALL_SERVICES,
                isStalled() ? ServingStatus.NOT_SERVING : ServingStatus.SERVING);
    }

    private long stalledNanos() {
        Watchdog.Stall stall = watchdog.stall();
        return stall == null ? 0 : stall.duration().toNanos();
    }

    private List<Duty> houseDuties() {
        long now = System.nanoTime();
        List<Duty> duties = new ArrayList<>(core.duties());
        duties.add(peers.directories());
        duties.add(PeriodicDuties.every(HOUSEKEEPING_NANOS, now, services.renewals()::doWork));
        duties.addAll(administration.duties(now));
        if (v2Api != null) {
            duties.add(PeriodicDuties.onlyEvery(SWEEPING_NANOS, now, v2Api::sweep));
        }
        if (scheduledBackups != null) {
            duties.add(scheduledBackups);
        }
        return duties;
    }

    private @Nullable ScheduledBackups scheduledBackups(
            @Nullable BackupBucket bucket, boolean hadStore, Metrics metrics, SecureRandom random) {
        boolean upgraded =
                hadStore && peers.directories().founding() == 0 && state.store().currentRevision() > 1;
        return config.backups()
                .map(settings -> new ScheduledBackups(
                        settings,
                        bucket,
                        core.stateMachine().store(),
                        state.identity(),
                        peers.directories()::founding,
                        peers.directories().directory(),
                        ScheduledBackups.openLink(
                                state.walDirectory(), state.identity().clusterId(), upgraded),
                        core.replication()::isLeader,
                        random::nextLong,
                        name -> host.loops().threads().newPool(name, 1),
                        Clock.systemUTC(),
                        NanoClock.SYSTEM,
                        metrics.backups()))
                .orElse(null);
    }

    private V2Api v2Api(ServerConfig config, Metrics metrics, Tracing tracing) {
        AdminHandlers.Users users = logins.forV2();
        AdminHandlers admin = new AdminHandlers(
                core.replication().cluster(),
                core.replication().status(),
                services.reconfiguration(),
                new AdminHandlers.Statistics(
                        config.name(), peers.traffic(), new StoreCounters(metrics.server.leaseExpiredTotal::value, () ->
                                (long) metrics.mvcc.watcherTotal.value())),
                users,
                core.replication().reads(),
                core.replication().internalProposer(),
                Clock.systemDefaultZone());
        return new V2Api(
                config,
                core,
                peers,
                metrics,
                tracing,
                readers,
                services.renewals(),
                admin,
                users.requesters(),
                administration.audit,
                new SystemClocks(host.skippedNanos()));
    }

    private boolean isAlone() {
        return core.replication().status().isAlone();
    }

    /** The services for the client port. */
    public List<ServerServiceDefinition> services() {
        return services.all().stream()
                .map(service -> ServerInterceptors.intercept(service, host.interceptors()))
                .toList();
    }

    /** The v2 API; null if it is not served. */
    @Nullable
    V2Api v2Api() {
        return v2Api;
    }

    /** Completes when the member has published its attributes to the cluster and may serve clients. */
    public CompletableFuture<Void> published() {
        return published;
    }

    /** Completes when this member has been removed from its cluster. It serves no more requests and must stop. */
    public CompletableFuture<Void> removed() {
        return removed;
    }

    public Cluster cluster() {
        return core.replication().cluster();
    }

    public StatusBoard status() {
        return core.replication().status();
    }

    /** Null without {@code --replica}. */
    @Nullable
    Replica replica() {
        return core.replication().replica();
    }

    /** Gives access to the Raft core. */
    public RaftGroup raft() {
        return core.replication().control();
    }

    /** The loop that makes no progress; null if there is none. */
    Watchdog.@Nullable Stall stall() {
        return watchdog.stall();
    }

    /** The service {@code grpc.health.v1.Health}. A learner refuses it, as it refuses most other calls. */
    ServerServiceDefinition healthService() {
        return services.refusedByLearners(health.getHealthService().bindService());
    }

    /** Runs the reads of health checks. */
    ExecutorService probes() {
        return probes;
    }

    /** Runs profiling tasks. */
    ExecutorService profiler() {
        return profiler;
    }

    /** Whether authentication is enabled. */
    boolean authEnabled() {
        return core.accessControl().access().isOn();
    }

    /** The current users and roles. */
    public AuthSnapshot users() {
        return core.accessControl().users().snapshot();
    }

    /** Proposes requests with the permissions of root. */
    public Proposer rootProposer() {
        return new RootProposer(
                core.replication().internalProposer(), core.accessControl().users());
    }

    /** Lets the election timeout pass at once, unless this member knows a leader. */
    public void campaign() {
        core.replication().inbox().skipTicks(2 * config.electionTicks() - 1);
    }

    public Alarms alarms() {
        return core.stateMachine().alarms();
    }

    public MvccStore store() {
        return core.stateMachine().store();
    }

    public Lessor lessor() {
        return core.leases().lessor();
    }

    LeaseRenewals renewals() {
        return core.leases().renewals();
    }

    /** The timeout of a request. */
    Duration requestLimit() {
        return core.replication().requestTimeout();
    }

    /** Runs tasks that read the whole store. */
    ExecutorService fullScans() {
        return fullScans;
    }

    /** Handles promotions that other members forward for their clients. */
    Promotion promotion() {
        return services.promotion();
    }

    /** Changes the membership without a check of permissions. */
    public Reconfiguration reconfiguration() {
        return services.reconfiguration();
    }

    /** This member for its {@link Supervisor}. The arguments are the host's part of the run. */
    public Supervisor.Run supervised(
            CompletableFuture<?> ready, CompletableFuture<Throwable> failure, Runnable serve, Runnable close) {
        return new Supervisor.Run(
                cluster(),
                used,
                state.store()::sizeInUse,
                new PeerRepairs(peers.client()),
                scrub::damage,
                ready,
                removed,
                failure,
                serve,
                close);
    }

    /** Replaces other members that ask for it. */
    Replacements replacements() {
        return core.replacements();
    }

    /** A handler for one connection to a peer URL, for requests to {@code /raft}. */
    public ChannelHandler newRaftHandler() {
        return peers.newHandler();
    }

    DiagnosisCalls diagnosis() {
        return administration.diagnosis;
    }

    PeerReports reports() {
        return administration.reports;
    }

    /** Adds the audit of the v2 API to the pages of the client port. */
    HttpHandler audited(HttpHandler pages) {
        return v2Api == null ? pages : v2Api.audited(pages);
    }

    AuditLog audit() {
        return administration.audit;
    }

    /** Creates spans for calls. */
    Tracing tracing() {
        return tracing;
    }

    public ReadIndexQueue reads() {
        return core.replication().reads();
    }

    /**
     * Transfers leadership if this member is the leader and another voter is connected. Blocks for at most the timeout
     * of a request.
     */
    public void transferLeadership() {
        long self = core.replication().cluster().identity().memberId();
        List<Member> others = core.replication().cluster().view().voters().stream()
                .filter(member -> member.id() != self)
                .toList();
        if (core.replication().status().leader() != self || others.isEmpty()) {
            LOG.atInfo()
                    .setMessage(
                            others.isEmpty()
                                    ? "skipped leadership transfer for single voting member cluster"
                                    : "skipped leadership transfer; local server is not leader")
                    .addKeyValue("local-member-id", MemberIdentity.hex(self))
                    .addKeyValue(
                            "current-leader-member-id",
                            MemberIdentity.hex(core.replication().status().leader()))
                    .log();
            return;
        }
        Member next = core.replication().peers().longestActive(others);
        if (next == null) {
            LOG.warn("leadership transfer failed: no other voter is connected");
            return;
        }
        LOG.atInfo()
                .setMessage("leadership transfer starting")
                .addKeyValue("local-member-id", MemberIdentity.hex(self))
                .addKeyValue("current-leader-member-id", MemberIdentity.hex(self))
                .addKeyValue("transferee-member-id", MemberIdentity.hex(next.id()))
                .log();
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        core.replication()
                .control()
                .transferLeadership(
                        next.id(), Completion.of(leader -> done.complete(true), error -> done.complete(false)));
        boolean moved = done.completeOnTimeout(false, requestLimit().toMillis(), TimeUnit.MILLISECONDS)
                .join();
        (moved ? LOG.atInfo() : LOG.atWarn())
                .setMessage(moved ? "leadership transfer finished" : "leadership transfer failed")
                .addKeyValue("local-member-id", MemberIdentity.hex(self))
                .addKeyValue("transferee-member-id", MemberIdentity.hex(next.id()))
                .log();
    }

    /** Ends the streams that would otherwise keep the client port from closing. */
    public void endStreams() {
        core.stateMachine().watches().close();
    }

    /**
     * Fails requests that still wait for the log, a quorum or the keys on leases, because the server stops. Called
     * after their grace period.
     */
    public void refuseWaiting() {
        core.replication().proposals().stop();
        core.replication().reads().refuse();
        core.leases().lessor().stop();
    }

    /**
     * Stops housekeeping, loops, store and log, which are steps 3 to 6 of the order given in {@code server/THREADS.md}.
     * The client port must be closed before.
     */
    @Override
    public void close() {
        core.stateMachine().watches().close();
        watchdogThread.stop();
        houseThread.stop();
        scrubThread.stop();
        core.housekeeping().close();
        if (scheduledBackups != null) {
            scheduledBackups.close();
        }

        peers.close();
        loops.stop();
        core.stop();
        // Running reads may finish: closing the store waits for them and admits no new ones.
        readers.shutdown();
        probes.shutdown();
        fullScans.shutdown();
        backups.shutdown();
        storeWork.shutdown();
        profiler.shutdownNow();
        tracing.close();
        administration.close();
        incoming.close();
        logins.close();

        store().flusher().beginClose();
        flushThread.stop();
        segments.shutdown();
        closeFiles(boot);
    }

    private static void closeFiles(Bootstrap.Result boot) {
        try {
            boot.state().store().close();
        } finally {
            try {
                boot.state().wal().close();
                boot.directory().close();
            } catch (Exception e) {
                LOG.atWarn().setMessage("failed to close the log").setCause(e).log();
            }
        }
    }

    /** The environment of a core that runs on real threads. */
    private final class InProcess implements MemberEnvironment {
        private final EventLoops network;
        private final DirectoryIdFile directoryIds;
        private final Runnable wakeRaft;

        InProcess(EventLoops network, DirectoryIdFile directoryIds) {
            this.directoryIds = directoryIds;
            this.network = network;
            wakeRaft = network.oncePerPoll(loops::runRaft, loops::wakeRaft);
        }

        @Override
        public void wakeRaft() {
            wakeRaft.run();
        }

        @Override
        public void runRaft() {
            loops.runRaft();
        }

        @Override
        public void wakeLog() {
            loops.wakeLog();
        }

        @Override
        public void wakeApply() {
            loops.wakeApply();
        }

        @Override
        public void wakeHouse() {
            houseThread.wake();
        }

        @Override
        public NanoClock clock() {
            return NanoClock.SYSTEM;
        }

        @Override
        public long randomBelow(long bound) {
            return host.randomBelow().applyAsLong(bound);
        }

        @Override
        public long skippedNanos() {
            return host.skippedNanos().getAsLong();
        }

        @Override
        public void leaderChanged() {
            host.onLeader().run();
        }

        @Override
        public ThreadOwner threads() {
            return network.threads();
        }

        @Override
        public long wallClockMillis() {
            return System.currentTimeMillis();
        }

        @Override
        public ReceivedStores receivedStores() {
            return incoming;
        }

        @Override
        public Executor readExecutor() {
            return network.hereOrAny();
        }

        @Override
        public Executor storeWork() {
            return storeWork;
        }

        @Override
        public Peers connect(Cluster cluster, RaftInbox inbox, LogPins pins) {
            var outgoing = new OutgoingSnapshots(
                    state.identity(), state.store(), pins, storeWork, inbox::snapshotLost, NanoClock.SYSTEM);
            return peers.connect(
                    cluster,
                    inbox,
                    new SnapshotExchange(outgoing, incoming),
                    state.store().quotas(),
                    new DirectoryGuard(config, directoryIds, cluster::view, inbox, this::wakeHouse, Runnable::run));
        }

        @Override
        public VersionMonitor.MemberVersions versions() {
            return peers.versions(state.identity().memberId());
        }

        @Override
        public void leaseExpired(Revocation ended) {
            administration.audit.leaseExpired(ended);
        }

        @Override
        public void leaseEnded(String user, Revocation ended) {
            administration.audit.leaseEnded(user, ended);
        }

        @Override
        public PeerHashes hashes(Cluster cluster, Duration timeout, Predicate<Member> asked) {
            return new PeerHashClient(cluster, peers.client(), timeout, asked);
        }

        @Override
        public @Nullable String againstReplacement() {
            return administration.audit.isBlocked() ? "the peer cannot write its audit" : scrub.againstCopy();
        }

        @Override
        public String directoryIds() {
            return peers.directories().introduction();
        }

        @Override
        public void audit(String call, String subject, String outcome) {
            administration.audit.administered(call, subject, outcome);
        }

        @Override
        public void removed() {
            removed.complete(null);
        }
    }
}
