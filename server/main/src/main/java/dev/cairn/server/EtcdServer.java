package dev.cairn.server;

import dev.cairn.auth.AuthSnapshot;
import dev.cairn.config.PasswordFile;
import dev.cairn.config.ServerConfig;
import dev.cairn.lease.Lessor;
import dev.cairn.loops.Duty;
import dev.cairn.loops.NanoClock;
import dev.cairn.loops.PeriodicDuties;
import dev.cairn.loops.Watchdog;
import dev.cairn.member.MemberCore;
import dev.cairn.member.Replication;
import dev.cairn.member.StateMachine;
import dev.cairn.member.access.InitialRoot;
import dev.cairn.member.access.RootProposer;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.loop.ReadIndexQueue;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.LeadershipTransfer;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.member.meter.QueueMetrics;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.stop.StartException;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.storage.scrub.LastRun;
import dev.cairn.storage.scrub.Scrub;
import dev.cairn.supervisor.Supervisor;
import dev.cairn.supervisor.replacement.RepairService;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.listen.ClientPort;
import dev.cairn.transport.tls.PeerTls;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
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

    private final ServerResources resources;
    private final MemberCore core;
    private final RepairService repairs;
    private final Replication replication;
    private final StateMachine stateMachine;
    private final Logins logins;
    private final ClientServices services;
    private final List<Extension> extensions;
    private final @Nullable InitialRoot initialRoot;
    private final Scrub scrub;
    private final Watchdog watchdog;
    private final CompletableFuture<Void> published;

    /**
     * Opens the data directory, bootstraps, joins or rejoins a cluster, and starts the loops. Clients are not served
     * yet: see {@link #services} and {@link #published}.
     *
     * @param memory a new plan, which the member shares with its ports
     * @param metrics the metrics of this member
     * @param peerTls TLS for connections to other members
     * @throws StartException when the configuration and the data directory do not allow a start
     */
    public EtcdServer(ServerConfig config, MemoryPlan memory, Metrics metrics, PeerTls peerTls, MemberHost host)
            throws StartException, InterruptedException {
        String rootPassword = rootPassword(config);
        resources = new ServerResources(config, memory, metrics, peerTls, host, () -> status().isAlone());
        var environment = new ServerEnvironment(resources, this::copyRefusal);
        core = newCore(environment);
        repairs = new RepairService(config, core, resources.state().walDirectory(), metrics.repair, environment);
        replication = core.replication();
        stateMachine = core.stateMachine();
        core.published().thenRun(resources.peers.directories()::published);
        logins = new Logins(resources, core.accessControl());
        AdminExtension admin = new AdminExtension(resources, core, this::stall);
        initialRoot = rootPassword == null ? null : logins.initialRoot(rootPassword, rootProposer());
        published = (initialRoot == null ? core.published() : initialRoot.done())
                .thenCompose(done -> resources.peers.directories().succession().mayServe())
                .thenCompose(done -> admin.awaitQuotas());
        services = new ClientServices(resources, core, logins, admin.clients(), this::stall);
        extensions = newExtensions(admin);
        scrub = newScrub();
        watchdog = resources.threads.newWatchdog(stateMachine, config.electionTimeoutMillis(), metrics.cairn);
        registerQueues();
        try {
            start();
        } catch (StartException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Reads the file before anything is opened, so that a fault in it leaves no cluster without users. */
    private static @Nullable String rootPassword(ServerConfig config) throws StartException {
        Path file = config.initialRootPasswordFile().orElse(null);
        if (file != null && config.replica()) {
            // That would lock out the clients of its voters.
            LOG.atInfo().log("a replica does not create root; --initial-root-password-file only entitles it to join");
            return null;
        }
        try {
            return file == null ? null : PasswordFile.read(file);
        } catch (IOException e) {
            throw new StartException("--initial-root-password-file: " + e.getMessage(), e);
        }
    }

    private MemberCore newCore(ServerEnvironment environment) {
        try {
            return new MemberCore(
                    resources.config, resources.state(), resources.credentials.tokens(), resources.meter, environment);
        } catch (RuntimeException e) {
            // The parts load their tables, which may be damaged. A repair in this process needs the files closed.
            resources.files.audit.close();
            resources.files.boot.close();
            throw e;
        }
    }

    /** The extensions in the order in which they intercept calls, stop and close. */
    private List<Extension> newExtensions(AdminExtension admin) {
        List<Extension> all = new ArrayList<>();
        all.add(admin);
        all.add(new AuditExtension(resources.files.audit, core.accessControl().access()));
        if (resources.config.enableV2()) {
            all.add(new V2Api(resources, core, services, logins.forV2()));
        }
        if (resources.config.backups().isPresent()) {
            all.add(new BackupExtension(resources, core, admin));
        }
        return all;
    }

    private Scrub newScrub() {
        ServerConfig config = resources.config;
        return new Scrub(
                config.scrubInterval(),
                resources.state().wal(),
                resources.state().store(),
                new LastRun(config.memberDir(), config.walDir()),
                resources.threads.scrub::wake,
                resources.metrics.scrub,
                NanoClock.SYSTEM);
    }

    private void registerQueues() {
        QueueMetrics queues = new QueueMetrics(resources.metrics.cairn);
        core.register(queues);
        resources.peers.register(queues);
        resources.host.loops().pools().forEach(queues::register);
    }

    /** Starts the threads. Before that, a restarted member compares its data with its peers'. */
    private void start() throws StartException {
        MemberThreads threads = resources.threads;
        if (stateMachine.apply().appliedIndex() > 0) {
            core.housekeeping().checkBeforeServing();
        }
        resources.peers.introduce(resources.files.boot.introduced());
        threads.loops.start(
                core.raftLoop(),
                replication.log(),
                stateMachine.apply(),
                resources.state().alone());
        threads.flush.start(core.flushing());
        threads.watch.start(List.of(core.watching()));

        long now = System.nanoTime();
        List<Duty> housekeeping = new ArrayList<>(core.duties());
        housekeeping.addAll(repairs.duties());
        housekeeping.add(resources.peers.directories());
        housekeeping.add(PeriodicDuties.onlyEvery(TimeUnit.SECONDS.toNanos(1), now, scrub::followUp));
        housekeeping.add(core.damageHandOver(resources.peers.outgoingSnapshots()));
        InitialRoot root = initialRoot;
        if (root != null) {
            housekeeping.add(PeriodicDuties.onlyEvery(
                    InitialRoot.CHECK_NANOS,
                    now,
                    () -> root.check(core.published().isDone())));
        }
        extensions.forEach(extension -> housekeeping.addAll(extension.duties(now)));
        threads.house.start(housekeeping);
        threads.scrub.start(List.of(replication.logReader(), scrub));

        Duty handOver = core.stallHandOver(replication.log()::busyNanos, watchdog::stalledNanos);
        var watching = new ArrayList<>(List.of(watchdog, handOver, services.availabilityDuty(now)));
        // Renewals must not depend on housekeeping, which may wait for a disk.
        watching.add(services.renewalDuty(now));
        watching.addAll(core.leaseTimers());
        var ports = new PortProbe(core.leases(), resources.host.loops());
        watching.add(PeriodicDuties.onlyEvery(core.leases().held().checkNanos(), now, ports::run));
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
                .map(service -> ServerInterceptors.intercept(service, resources.host.interceptors()))
                .toList();
    }

    /** What the client port serves. Call once. */
    ClientPort.Content clientContent() {
        var health = new MemberHealth(resources, core, watchdog);
        return new ClientPortHandlers(resources, core, health, extensions)
                .content(services(), services.healthService());
    }

    /** The HTTP endpoints of the peer port. */
    HttpHandler peerContent() {
        return PeerPortHandlers.of(resources, core, repairs.replacements(), services.promotion(), extensions);
    }

    /** Completes when the member has published its attributes to the cluster and may serve clients. */
    public CompletableFuture<Void> published() {
        return published;
    }

    /** Completes when this member has been removed from its cluster. It serves no more requests and must stop. */
    public CompletableFuture<Void> removed() {
        return resources.removed;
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
        replication.inbox().skipTicks(2 * resources.config.electionTicks() - 1);
    }

    public Alarms alarms() {
        return stateMachine.alarms();
    }

    public SharedStore store() {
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
                resources.files.storeWasUsed,
                store()::sizeInUse,
                resources.peers.repairs(),
                scrub::damage,
                ready,
                resources.removed,
                failure,
                serve,
                close);
    }

    /** A handler for one connection to a peer URL, for requests to {@code /raft}. */
    public ChannelHandler newRaftHandler() {
        return resources.peers.newHandler();
    }

    GrpcHealth grpcHealth() {
        return services.health();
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
                        resources.config.electionTimeoutMillis());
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
        replication.control().refuse();
        lessor().stop();
    }

    /**
     * Stops housekeeping, loops, store and log, which are steps 3 to 6 of the order given in
     * {@code docs/internals/threads.md}. The client port must be closed before.
     */
    @Override
    public void close() {
        MemberThreads threads = resources.threads;
        stateMachine.watches().close();
        threads.watchdog.stop();
        threads.watch.stop();
        threads.house.stop();
        threads.scrub.stop();
        core.housekeeping().close();
        extensions.forEach(Extension::stop);

        resources.peers.close();
        threads.loops.stop();
        core.stop();
        resources.pools.shutdown();
        resources.tracing.close();
        extensions.forEach(Extension::close);
        resources.files.incoming.close();

        store().flusher().beginClose();
        threads.flush.stop();
        resources.pools.segments.shutdown();
        resources.files.boot.close();
    }
}
