package dev.cairn.server;

import dev.cairn.admin.audit.AuditLog;
import dev.cairn.admin.diagnosis.ClientTable;
import dev.cairn.auth.AuthSnapshot;
import dev.cairn.auth.password.PasswordHasher;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.schedule.ScheduledBackups;
import dev.cairn.backup.schedule.Timelines;
import dev.cairn.cluster.bootstrap.Bootstrap;
import dev.cairn.cluster.bootstrap.BootstrapServices;
import dev.cairn.cluster.peer.PeerLinks;
import dev.cairn.config.ServerConfig;
import dev.cairn.dns.SystemNames;
import dev.cairn.lease.Lessor;
import dev.cairn.member.MemberCore;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.Replication;
import dev.cairn.member.StateMachine;
import dev.cairn.member.access.RootProposer;
import dev.cairn.member.access.TokenProvider;
import dev.cairn.member.access.TokenProviders;
import dev.cairn.member.api.Proposer;
import dev.cairn.member.api.StartException;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.identity.DirectoryIdFile;
import dev.cairn.member.loop.ReadIndexQueue;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.LeadershipTransfer;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.member.meter.MemberMeter;
import dev.cairn.member.meter.QueueMetrics;
import dev.cairn.member.meter.StorageMeter;
import dev.cairn.member.repair.Supervisor;
import dev.cairn.member.thread.Duty;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.member.thread.Watchdog;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.rpc.WatchService;
import dev.cairn.storage.directory.DataDirectory;
import dev.cairn.storage.install.IncomingSnapshots;
import dev.cairn.storage.scrub.LastRun;
import dev.cairn.storage.scrub.Scrub;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.tracing.Tracing;
import dev.cairn.threads.ThreadOwner;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.net.ClientPort;
import dev.cairn.transport.net.EventLoops;
import dev.cairn.transport.tls.PeerTls;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One member: creates its parts, connects them, and starts and stops them in order. It does not parse command lines and
 * never ends the process.
 *
 * <p>Started and closed by one thread; the parts it returns are thread-safe.
 */
public final class EtcdServer implements AutoCloseable {
    private final ServerConfig config;
    private final Metrics metrics;
    private final MemberHost host;
    private final WorkerPools pools;
    private final MemberThreads threads;
    private final PeerLinks peers;
    private final Bootstrap.Result boot;
    private final AuditLog audit;
    private final Tracing tracing;
    private final IncomingSnapshots incoming;
    private final MemberCore core;
    private final Replication replication;
    private final StateMachine stateMachine;
    private final Logins logins;
    private final ClientServices services;
    private final List<Extension> extensions = new ArrayList<>();
    private final Scrub scrub;
    private final Watchdog watchdog;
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
        this.metrics = metrics;
        this.host = host;
        BackupBucket bucket = ScheduledBackups.openBucket(config);
        EventLoops network = host.loops();
        ThreadOwner owner = network.threads();
        pools = new WorkerPools(owner);
        threads = new MemberThreads(network, () -> status().isAlone(), host.onFailure());
        SecureRandom random = new SecureRandom();
        StorageMeter storageMeter = new StorageMeter(metrics);

        // Open the data directory and the stores, and find out the member's identity. A joining member asks the others.
        TokenProvider tokens = TokenProviders.open(config, random, host.skippedNanos());
        peers = new PeerLinks(config, network, peerTls, host.routes(), metrics, () -> removed.complete(null));
        boolean hadStore = DataDirectory.hasStore(config.memberDir());
        var lookups = new BootstrapServices(peers.queries(), new SystemNames(), network, peerTls::expectName);
        Consumer<Throwable> onStoreFailure = failure -> host.onFailure().accept("etcd-flush", failure);
        boot = Bootstrap.run(config, host.storage(), onStoreFailure, storageMeter, pools.segments, lookups);
        RecoveredState state = boot.state();
        used = Supervisor.isUsed(state.store());
        DirectoryIdFile directoryIds;
        try {
            directoryIds = boot.openDirectoryIds(random::nextLong);
            // After the data directory, whose lock a previous process may still hold together with the audit's.
            audit = AdminExtension.openAudit(config, metrics, owner);
        } catch (StartException e) {
            boot.close();
            throw e;
        }
        tracing = Tracing.of(config, WatchService::notice);

        // Connect the parts with each other.
        incoming = new IncomingSnapshots(
                state.identity(),
                state.snapshots(),
                config.memberDir().resolve("snap"),
                config.memberDir().resolve("lmdb"),
                host.storage()::replacement,
                pools.storeWork,
                storageMeter);
        PasswordHasher hasher = new PasswordHasher(random, config.bcryptCost());
        MemberMeter meter = new MemberMeter(metrics, state.identity().memberId(), config);
        Timelines timelines = config.backups().isEmpty()
                ? null
                : new Timelines(
                        state.walDirectory(),
                        directoryIds.directory(),
                        state.store(),
                        state.store().appliedState(),
                        random::nextLong);
        var environment = new ServerEnvironment(
                config,
                host,
                state,
                directoryIds,
                peers,
                threads,
                pools.storeWork,
                incoming,
                audit,
                timelines,
                this::copyRefusal,
                () -> removed.complete(null));
        try {
            core = new MemberCore(config, state, tokens, hasher, meter, environment);
        } catch (RuntimeException e) {
            // The parts load their tables, which may be damaged. A repair in this process needs the files closed.
            audit.close();
            boot.close();
            throw e;
        }
        replication = core.replication();
        stateMachine = core.stateMachine();
        core.published().thenRun(peers.directories()::published);
        logins = new Logins(core.accessControl(), hasher, random, owner);
        AdminExtension admin = new AdminExtension(config, core, peers, metrics, audit, this::stall, owner);
        published = core.published().thenCompose(done -> admin.awaitQuotas());
        ClientTable clients = admin.clients();
        services = new ClientServices(
                config, core, logins, audit, clients, peers, metrics, meter, tracing, pools, this::stall);
        extensions.add(admin);
        if (config.enableV2()) {
            extensions.add(new V2Api(
                    config, core, services, logins.forV2(), peers, metrics, tracing, pools.readers, audit, host));
        }
        if (timelines != null) {
            var start = new BackupExtension.Start(bucket, state, hadStore, timelines);
            extensions.add(new BackupExtension(config, start, core, peers.directories(), admin, owner, metrics));
        }

        LastRun lastRun = new LastRun(config.memberDir(), config.walDir());
        scrub = new Scrub(
                config.scrubInterval(),
                state.wal(),
                state.store(),
                lastRun,
                threads.scrub::wake,
                metrics.scrub,
                NanoClock.SYSTEM);
        watchdog = threads.newWatchdog(stateMachine, config.electionTimeoutMillis(), metrics.cairn);
        QueueMetrics queues = new QueueMetrics(metrics.cairn);
        core.register(queues);
        peers.register(queues);
        logins.register(queues);
        pools.register(queues);
        network.pools().forEach(queues::register);

        try {
            start();
        } catch (StartException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Starts the threads. Before that, a restarted member compares its data with its peers'. */
    private void start() throws StartException {
        if (stateMachine.apply().appliedIndex() > 0) {
            core.housekeeping().checkBeforeServing();
        }
        peers.introduce(boot.introduced());
        threads.loops.start(
                core.raftLoop(),
                replication.log(),
                stateMachine.apply(),
                boot.state().alone());
        threads.flush.start(core.flushing());
        threads.watch.start(List.of(core.watching()));

        long now = System.nanoTime();
        List<Duty> housekeeping = new ArrayList<>(core.duties());
        housekeeping.addAll(List.of(peers.directories(), services.renewalDuty(now)));
        extensions.forEach(extension -> housekeeping.addAll(extension.duties(now)));
        threads.house.start(housekeeping);
        threads.scrub.start(List.of(replication.logReader(), scrub));

        Duty handOver = core.stallHandOver(replication.log()::busyNanos, watchdog::stalledNanos);
        var watching = new ArrayList<>(List.of(watchdog, handOver, core.timeouts(), services.availabilityDuty(now)));
        extensions.forEach(extension -> watching.addAll(extension.watchdogDuties()));
        threads.watchdog.start(watching);
        core.publish();
    }

    private @Nullable String copyRefusal() {
        return scrub.copyRefusal();
    }

    /** The services for the client port. */
    public List<ServerServiceDefinition> services() {
        return services.with(extensions).stream()
                .map(service -> ServerInterceptors.intercept(service, host.interceptors()))
                .toList();
    }

    /** What the client port serves. Call once. */
    ClientPort.Content clientContent() {
        var health = new MemberHealth(config, replication, stateMachine, audit, watchdog, pools.probes, metrics);
        return new ClientPortHandlers(config, metrics, health, pools, extensions)
                .content(
                        services(),
                        services.healthService(),
                        tracing,
                        replication,
                        core.accessControl().access());
    }

    /** The HTTP endpoints of the peer port. */
    HttpHandler peerContent() {
        return PeerPortHandlers.of(core, services.promotion(), peers.repairs(), pools, extensions);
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
        return replication.cluster();
    }

    public StatusBoard status() {
        return replication.status();
    }

    /** Gives access to the Raft core. */
    public RaftGroup raft() {
        return replication.control();
    }

    /** The loop that makes no progress; null if there is none. */
    private Watchdog.@Nullable Stall stall() {
        return watchdog.stall();
    }

    /** The current users and roles. */
    public AuthSnapshot users() {
        return core.accessControl().users().snapshot();
    }

    /** Proposes requests with the permissions of root. */
    public Proposer rootProposer() {
        return new RootProposer(
                replication.internalProposer(), core.accessControl().users());
    }

    /** Lets the election timeout pass at once, unless this member knows a leader. */
    public void campaign() {
        replication.inbox().skipTicks(2 * config.electionTicks() - 1);
    }

    public Alarms alarms() {
        return stateMachine.alarms();
    }

    public MvccStore store() {
        return stateMachine.store();
    }

    public Lessor lessor() {
        return core.leases().lessor();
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
                store()::sizeInUse,
                peers.repairs(),
                scrub::damage,
                ready,
                removed,
                failure,
                serve,
                close);
    }

    /** A handler for one connection to a peer URL, for requests to {@code /raft}. */
    public ChannelHandler newRaftHandler() {
        return peers.newHandler();
    }

    public ReadIndexQueue reads() {
        return replication.reads();
    }

    /** Lets another voter lead. Blocks as {@link LeadershipTransfer#handOver} does. */
    public void transferLeadership() {
        new LeadershipTransfer(cluster(), status(), raft())
                .handOver(
                        replication.peers()::longestActive,
                        replication.requestTimeout(),
                        config.electionTimeoutMillis());
    }

    /** Ends the streams that would otherwise keep the client port from closing. */
    public void endStreams() {
        stateMachine.watches().close();
    }

    /**
     * Fails requests that still wait for the log, a quorum or the keys on leases, because the server stops. Called
     * after their grace period.
     */
    public void refuseWaiting() {
        replication.proposals().stop();
        replication.reads().refuse();
        lessor().stop();
    }

    /**
     * Stops housekeeping, loops, store and log, which are steps 3 to 6 of the order given in {@code server/THREADS.md}.
     * The client port must be closed before.
     */
    @Override
    public void close() {
        stateMachine.watches().close();
        threads.watchdog.stop();
        threads.watch.stop();
        threads.house.stop();
        threads.scrub.stop();
        core.housekeeping().close();
        extensions.forEach(Extension::stop);

        peers.close();
        threads.loops.stop();
        core.stop();
        pools.shutdown();
        tracing.close();
        extensions.forEach(Extension::close);
        incoming.close();
        logins.close();

        store().flusher().beginClose();
        threads.flush.stop();
        pools.segments.shutdown();
        boot.close();
    }
}
