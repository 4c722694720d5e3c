package dev.cairn.server;

import dev.cairn.auth.AuthSnapshot;
import dev.cairn.dns.SystemNames;
import dev.cairn.files.FileFailures;
import dev.cairn.lease.Lessor;
import dev.cairn.mvcc.MvccStore;
import dev.cairn.server.access.RootProposer;
import dev.cairn.server.access.TokenProvider;
import dev.cairn.server.access.TokenProviders;
import dev.cairn.server.api.Completion;
import dev.cairn.server.api.Proposer;
import dev.cairn.server.api.StartException;
import dev.cairn.server.apply.Alarms;
import dev.cairn.server.audit.AuditLog;
import dev.cairn.server.backup.schedule.ScheduledBackups;
import dev.cairn.server.bootstrap.Bootstrap;
import dev.cairn.server.bootstrap.BootstrapServices;
import dev.cairn.server.config.ServerConfig;
import dev.cairn.server.http.HttpHandler;
import dev.cairn.server.install.IncomingSnapshots;
import dev.cairn.server.loop.LoopThreads;
import dev.cairn.server.loop.Proposals;
import dev.cairn.server.loop.RaftInbox;
import dev.cairn.server.loop.ReadIndexQueue;
import dev.cairn.server.loop.StatusBoard;
import dev.cairn.server.membership.Cluster;
import dev.cairn.server.membership.Member;
import dev.cairn.server.membership.MemberIdentity;
import dev.cairn.server.membership.Promotion;
import dev.cairn.server.membership.RaftGroup;
import dev.cairn.server.metrics.CairnMetrics;
import dev.cairn.server.metrics.Metrics;
import dev.cairn.server.net.EventLoops;
import dev.cairn.server.peer.PeerReports;
import dev.cairn.server.peer.SnapshotExchange;
import dev.cairn.server.thread.Duty;
import dev.cairn.server.thread.DutyThread;
import dev.cairn.server.thread.FairReads;
import dev.cairn.server.thread.NanoClock;
import dev.cairn.server.thread.Watchdog;
import dev.cairn.server.thread.WatchedLoop;
import dev.cairn.server.tls.PeerTls;
import dev.cairn.server.tracing.Tracing;
import dev.cairn.server.version.VersionMonitor;
import dev.cairn.threads.ThreadOwner;
import dev.cairn.v2.admin.AdminPages;
import dev.cairn.v2.admin.AuditedPages;
import dev.cairn.v2.admin.StoreCounters;
import dev.cairn.v2.http.SystemClocks;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import java.io.IOException;
import java.nio.file.Path;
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
import java.util.function.LongSupplier;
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
    private final MemberCore core;
    private final ClientServices services;
    private final Insight insight;
    private final @Nullable V2Api oldApi;
    private final MetricsBinder instruments;
    private final Housekeeping housekeeping;
    private final PeerLinks peers;
    private final Tracing tracing;
    private final LoopThreads loops;
    private final DutyThread flushThread;
    private final DutyThread houseThread;
    private final DutyThread watchdogThread;
    private final Watchdog watchdog;
    private final ExecutorService segments;
    private final FairReads readers;
    private final ExecutorService probes;
    private final ExecutorService slow;
    private final ExecutorService backups;
    private final @Nullable ScheduledBackups scheduledBackups;
    private final MemberPublisher publication;
    private final ExecutorService profiler;
    private final ExecutorService storeWork;
    private final CompletableFuture<Void> removed = new CompletableFuture<>();
    private final CompletableFuture<Void> published = new CompletableFuture<>();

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
        EventLoops network = host.loops();
        ThreadOwner threads = network.threads();
        BiConsumer<String, Throwable> onFailure = host.onFailure();
        segments = threads.newPool("etcd-segment", 1);
        readers = new FairReads(threads, NanoClock.SYSTEM);
        probes = threads.newPool("etcd-probe", 1);
        slow = threads.newPool("etcd-slow", 1);
        backups = threads.newPool("etcd-backup", 1);
        profiler = threads.newPool("etcd-profile", 1);
        storeWork = threads.newPool("etcd-store", STORE_THREADS);
        SecureRandom random = new SecureRandom();
        instruments = new MetricsBinder(metrics);

        flushThread = new DutyThread(threads, "etcd-flush", onFailure);
        houseThread = new DutyThread(threads, "etcd-house", onFailure);
        watchdogThread = new DutyThread(threads, "etcd-watchdog", onFailure);
        loops = new LoopThreads(threads, this::isAlone, onFailure);

        // Open the data directory and the stores, and find out the member's identity. A joining member asks the others.
        TokenProvider tokens = TokenProviders.open(config, random, host.skippedNanos());
        peers = new PeerLinks(config, network, peerTls, host.routes(), metrics, () -> removed.complete(null));
        boot = Bootstrap.run(
                config,
                host.storage(),
                failure -> onFailure.accept("etcd-flush", failure),
                instruments,
                instruments,
                instruments,
                segments,
                new BootstrapServices(peers.queries(), new SystemNames(), network, peerTls::expectName));

        AuditLog audit = openAudit(config, metrics, threads, boot);
        tracing = Tracing.of(config);

        // Connect the parts with each other.
        core = new MemberCore(
                config,
                boot,
                tokens,
                random,
                instruments,
                metrics.server,
                new InProcess(network),
                System.currentTimeMillis());
        insight = new Insight(config, core, peers, metrics, audit, threads);
        services =
                new ClientServices(config, core, insight, peers, metrics, instruments, tracing, readers, slow, backups);
        oldApi = config.enableV2() ? oldApi(config, metrics, tracing) : null;
        housekeeping = new Housekeeping(
                config,
                core.store,
                core.cluster,
                core.status,
                core.own,
                core.reads,
                core.alarms,
                core.quota,
                peers.client(),
                requestLimit(),
                threads,
                System.nanoTime());
        scheduledBackups = scheduledBackups(metrics, random);
        // A new cluster has no version until its first leader has decided one.
        publication = new MemberPublisher(
                boot.identity().clusterId(),
                MemberPublisher.request(boot.identity().memberId(), config),
                core.own,
                () -> core.versionDecided.thenRun(() -> published.complete(null)));

        watchdog = watchdog(network, metrics.own);
        show(new QueueMetrics(metrics.own), network);

        try {
            start();
        } catch (StartException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Comes after the data directory, whose lock a previous process may still hold together with the audit's. */
    private static AuditLog openAudit(ServerConfig config, Metrics metrics, ThreadOwner threads, Bootstrap.Result boot)
            throws StartException {
        try {
            return new AuditLog(config.audit(), metrics.own, threads.newPool("etcd-audit", 1));
        } catch (IOException e) {
            closeFiles(boot);
            throw new StartException("cannot open --audit-log: " + FileFailures.text(e), e);
        }
    }

    private void show(QueueMetrics queueMetrics, EventLoops network) {
        core.show(queueMetrics);
        peers.show(queueMetrics);
        insight.show(queueMetrics);
        housekeeping.show(queueMetrics);
        network.pools().forEach(queueMetrics::follow);
        queueMetrics.follow("etcd-segment", segments);
        queueMetrics.follow("etcd-read", readers);
        queueMetrics.follow("etcd-probe", probes);
        queueMetrics.follow("etcd-slow", slow);
        queueMetrics.follow("etcd-backup", backups);
        queueMetrics.follow("etcd-profile", profiler);
        queueMetrics.follow("etcd-store", storeWork);
    }

    /** Starts the threads. Before that, a restarted member compares its data with its peers'. */
    private void start() throws StartException {
        if (core.apply.appliedIndex() > 0) {
            housekeeping.checkBeforeServing();
        }
        peers.introduce(boot.introduced());
        loops.start(core.raftLoop, core.log, core.apply, boot.alone());
        flushThread.start(List.of(core.flushing()));
        houseThread.start(houseDuties());
        watchdogThread.start(List.of(watchdog, core.stallHandOver(this::stalledNanos)));
        publication.start();
    }

    private Watchdog watchdog(EventLoops network, CairnMetrics metrics) {
        LongSupplier storeSteps = core.store.flusher()::longWorkSteps;
        List<WatchedLoop> watched = new ArrayList<>(loops.watched(storeSteps));
        watched.add(flushThread.watched().orWhenChanged(storeSteps));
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

    private long stalledNanos(long nowNanos) {
        Watchdog.Stall stall = watchdog.stall();
        return stall == null ? core.log.busyNanos(nowNanos) : stall.duration().toNanos();
    }

    private List<Duty> houseDuties() {
        long now = System.nanoTime();
        List<Duty> duties = new ArrayList<>(core.duties());
        duties.add(PeriodicDuties.every(HOUSEKEEPING_NANOS, now, services.renewals()::doWork));
        duties.add(PeriodicDuties.onlyEvery(
                TimeUnit.MILLISECONDS.toNanos(config.electionTimeoutMillis()), now, services.leaderWatch()::look));
        duties.addAll(insight.duties(now));
        if (oldApi != null) {
            duties.add(PeriodicDuties.onlyEvery(SWEEPING_NANOS, now, oldApi::sweep));
        }
        duties.addAll(housekeeping.duties(houseThread::wake, now));
        if (scheduledBackups != null) {
            duties.add(scheduledBackups);
        }
        duties.add(PeriodicDuties.onlyEvery(MemberPublisher.RETRY_NANOS, now, publication::retry));
        return duties;
    }

    private @Nullable ScheduledBackups scheduledBackups(Metrics metrics, SecureRandom random) {
        long self = boot.identity().memberId();
        return config.backups()
                .map(settings -> new ScheduledBackups(
                        settings,
                        core.store,
                        boot.identity(),
                        () -> core.status.leader() == self,
                        random::nextLong,
                        host.loops().threads().newPool("etcd-fullbackup", 1),
                        host.loops().threads().newPool("etcd-archive", 1),
                        Clock.systemUTC(),
                        NanoClock.SYSTEM,
                        metrics.backups()))
                .orElse(null);
    }

    private V2Api oldApi(ServerConfig config, Metrics metrics, Tracing tracing) {
        AdminPages admin = new AdminPages(
                core.cluster,
                core.status,
                services.reconfiguration(),
                new AdminPages.Statistics(
                        config.name(), peers.traffic(), new StoreCounters(metrics.server.leaseExpiredTotal::value, () ->
                                (long) metrics.mvcc.watcherTotal.value())),
                core.authentication.forV2(),
                core.reads,
                core.own,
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
                new SystemClocks(host.skippedNanos()));
    }

    private boolean isAlone() {
        return core.status.isAlone();
    }

    /** The services for the client port. */
    public List<ServerServiceDefinition> services() {
        return services.all();
    }

    /** The v2 API; null if it is not served. */
    @Nullable
    V2Api oldApi() {
        return oldApi;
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
        return core.cluster;
    }

    public StatusBoard status() {
        return core.status;
    }

    /** Gives access to the Raft core. */
    public RaftGroup raft() {
        return core.control;
    }

    /** The loop that makes no progress; null if there is none. */
    Watchdog.@Nullable Stall stall() {
        return watchdog.stall();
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
        return core.authentication.access().isOn();
    }

    /** The current users and roles. */
    public AuthSnapshot users() {
        return core.users.snapshot();
    }

    /** Proposes requests with the permissions of root. */
    public Proposer rootProposer() {
        return new RootProposer(core.own, core.users);
    }

    /** Lets the election timeout pass at once, unless this member knows a leader. */
    public void campaign() {
        core.inbox.skipTicks(2 * config.electionTicks() - 1);
    }

    public Alarms alarms() {
        return core.alarms;
    }

    public MvccStore store() {
        return core.store;
    }

    public Lessor lessor() {
        return core.lessor;
    }

    Proposals proposals() {
        return core.proposals;
    }

    /** The timeout of a request. */
    Duration requestLimit() {
        return Duration.ofMillis(core.timeoutMillis);
    }

    /** Runs tasks that read the whole store. */
    ExecutorService slow() {
        return slow;
    }

    /** Handles promotions that other members forward for their clients. */
    Promotion promotion() {
        return services.promotion();
    }

    /** A handler for one connection to a peer URL, for requests to {@code /raft}. */
    public ChannelHandler newRaftHandler() {
        return peers.newHandler();
    }

    PeerReports reports() {
        return insight.reports;
    }

    /** Adds the audit of the v2 API to the pages of the client port. */
    HttpHandler audited(HttpHandler pages) {
        return oldApi != null && insight.audit.isEnabled()
                ? new AuditedPages(pages, core.authentication.forV2().requesters(), insight.audit)
                : pages;
    }

    /** Creates spans for calls. */
    Tracing tracing() {
        return tracing;
    }

    MetricsBinder instruments() {
        return instruments;
    }

    public ReadIndexQueue reads() {
        return core.reads;
    }

    /**
     * Transfers leadership if this member is the leader and another voter is connected. Blocks for at most the timeout
     * of a request.
     */
    public void transferLeadership() {
        long self = core.cluster.identity().memberId();
        List<Member> others = core.cluster.view().voters().stream()
                .filter(member -> member.id() != self)
                .toList();
        if (core.status.leader() != self || others.isEmpty()) {
            LOG.atInfo()
                    .setMessage(
                            others.isEmpty()
                                    ? "skipped leadership transfer for single voting member cluster"
                                    : "skipped leadership transfer; local server is not leader")
                    .addKeyValue("local-member-id", MemberIdentity.hex(self))
                    .addKeyValue("current-leader-member-id", MemberIdentity.hex(core.status.leader()))
                    .log();
            return;
        }
        Member next = core.peers.longestActive(others);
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
        core.control.transferLeadership(
                next.id(), Completion.of(leader -> done.complete(true), error -> done.complete(false)));
        boolean moved = done.completeOnTimeout(false, core.timeoutMillis, TimeUnit.MILLISECONDS)
                .join();
        (moved ? LOG.atInfo() : LOG.atWarn())
                .setMessage(moved ? "leadership transfer finished" : "leadership transfer failed")
                .addKeyValue("local-member-id", MemberIdentity.hex(self))
                .addKeyValue("transferee-member-id", MemberIdentity.hex(next.id()))
                .log();
    }

    /** Ends the streams that would otherwise keep the client port from closing. */
    public void endStreams() {
        core.watches.close();
    }

    /**
     * Fails requests that still wait for the log, a quorum or the keys on leases, because the server stops. Called
     * after their grace period.
     */
    public void refuseWaiting() {
        core.proposals.stop();
        core.reads.refuse();
        core.lessor.stop();
    }

    /**
     * Stops housekeeping, loops, store and log, which are steps 3 to 6 of the order given in {@code server/THREADS.md}.
     * The client port must be closed before.
     */
    @Override
    public void close() {
        core.watches.close();
        watchdogThread.stop();
        houseThread.stop();
        housekeeping.close();
        if (scheduledBackups != null) {
            scheduledBackups.close();
        }

        peers.close();
        loops.stop();
        core.proposals.stop();
        core.control.stop();
        core.reads.stop();
        core.lessor.stop();
        // Running reads may finish: closing the store waits for them and admits no new ones.
        readers.shutdown();
        probes.shutdown();
        slow.shutdown();
        backups.shutdown();
        storeWork.shutdown();
        profiler.shutdownNow();
        tracing.close();
        insight.close();
        core.incoming.close();
        core.authentication.close();

        flushThread.stop();
        segments.shutdown();
        closeFiles(boot);
    }

    private static void closeFiles(Bootstrap.Result boot) {
        boot.store().close();
        try {
            boot.wal().close();
            boot.directory().close();
        } catch (Exception e) {
            LOG.atWarn().setMessage("failed to close the log").setCause(e).log();
        }
    }

    /** The environment of a core that runs on real threads. */
    private final class InProcess implements MemberEnvironment {
        private final EventLoops network;
        private final Runnable wakeRaft;

        InProcess(EventLoops network) {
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
        public ThreadOwner threads() {
            return network.threads();
        }

        @Override
        public Path walDirectory() {
            return config.walDir();
        }

        @Override
        public IncomingSnapshots incoming(IncomingSnapshots.Listener listener) {
            return new IncomingSnapshots(
                    boot.identity(),
                    boot.snapshots(),
                    config.memberDir().resolve("snap"),
                    config.memberDir(),
                    host.storage()::replacement,
                    storeWork,
                    listener);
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
        public Peers connect(Cluster cluster, RaftInbox inbox, SnapshotExchange snapshots) {
            return peers.connect(
                    cluster, inbox, snapshots, () -> !boot.store().quotas().isEmpty());
        }

        @Override
        public VersionMonitor.MemberVersions versions() {
            return peers.versions(boot.identity().memberId());
        }

        @Override
        public void leaseExpired(long lease, long revision) {
            insight.leaseExpired(lease, revision);
        }

        @Override
        public void storeReplaced() {
            publication.republish();
        }

        @Override
        public void removed() {
            removed.complete(null);
        }
    }
}
