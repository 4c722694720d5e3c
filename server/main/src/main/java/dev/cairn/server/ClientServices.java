package dev.cairn.server;

import dev.cairn.admin.diagnosis.ClientTable;
import dev.cairn.cluster.peer.MemberPromotion;
import dev.cairn.loops.DelayedTasks;
import dev.cairn.loops.Duty;
import dev.cairn.loops.NanoClock;
import dev.cairn.loops.PeriodicDuties;
import dev.cairn.loops.Watchdog;
import dev.cairn.member.MemberCore;
import dev.cairn.member.Replication;
import dev.cairn.member.StateMachine;
import dev.cairn.member.access.Access;
import dev.cairn.member.lease.HeldRenewals;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.LeadershipTransfer;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.version.Downgrades;
import dev.cairn.rpc.AuditInterceptor;
import dev.cairn.rpc.AuthGuard;
import dev.cairn.rpc.AuthService;
import dev.cairn.rpc.CallMeter;
import dev.cairn.rpc.Caller;
import dev.cairn.rpc.ClientMetadata;
import dev.cairn.rpc.ClientMeter;
import dev.cairn.rpc.ClusterService;
import dev.cairn.rpc.HeldRequests;
import dev.cairn.rpc.LeaderWatch;
import dev.cairn.rpc.LearnerInterceptor;
import dev.cairn.rpc.MaintenanceService;
import dev.cairn.rpc.ReadOnlyInterceptor;
import dev.cairn.rpc.concurrency.ElectionService;
import dev.cairn.rpc.concurrency.LocalCalls;
import dev.cairn.rpc.concurrency.LockService;
import dev.cairn.storage.snapshot.SnapshotStreams;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The gRPC services that a member offers to clients. Created by one thread; the services are thread-safe. */
final class ClientServices {
    private static final long RENEWAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final ServerResources resources;
    private final Replication replication;
    private final StateMachine stateMachine;
    private final Supplier<Watchdog.@Nullable Stall> stall;
    private final GrpcHealth health = new GrpcHealth();
    private final Access access;
    private final Reconfiguration reconfiguration;
    private final LeaderWatch leaderWatch;
    private final DelayedTasks renewals = new DelayedTasks(NanoClock.SYSTEM, LocalCalls.RENEWAL_INTERVAL);
    private final LearnerInterceptor learners;

    /** The member's own interceptors, the outermost first. */
    private final List<ServerInterceptor> interceptors;

    private final List<ServerServiceDefinition> own;

    ClientServices(
            ServerResources resources,
            MemberCore core,
            Logins logins,
            ClientTable clients,
            Supplier<Watchdog.@Nullable Stall> stall) {
        this.resources = resources;
        replication = core.replication();
        stateMachine = core.stateMachine();
        access = core.accessControl().access();
        this.stall = stall;
        reconfiguration = newReconfiguration();
        leaderWatch = new LeaderWatch(
                replication.status(), () -> stall.get() != null, core.leases().held()::refused);
        learners = new LearnerInterceptor(replication.status(), resources.config.replica());
        interceptors = newInterceptors(clients);
        own = newServices(
                StoreServices.of(resources, core, access), logins, core.leases().held());
    }

    private Reconfiguration newReconfiguration() {
        return new Reconfiguration(
                replication.cluster(),
                replication.control(),
                HeldRequests.gate(replication.reads()),
                resources.config.maxLearners(),
                resources.config.strictReconfigCheck(),
                replication.peers(),
                Clock.systemUTC(),
                resources.meter);
    }

    private List<ServerInterceptor> newInterceptors(ClientTable clients) {
        return List.of(
                new Caller.Interceptor(),
                new CallMeter(
                        resources.metrics.server,
                        new ClientMeter(clients, access, stateMachine.store()::compactedRevision),
                        resources.config.warningUnaryRequestDuration(),
                        resources.config.warningApplyDuration()),
                new ClientMetadata(leaderWatch, resources.metrics.server.clientRequestsTotal),
                resources.config.readOnly() ? new ReadOnlyInterceptor() : learners);
    }

    private List<ServerServiceDefinition> newServices(StoreServices store, Logins logins, HeldRenewals held) {
        ServerServiceDefinition kv = guarded(store.kv());
        ServerServiceDefinition watch = guarded(store.watch());
        ServerServiceDefinition lease = guarded(store.lease());
        AuthService auth =
                logins.service(replication, stateMachine.headers(), resources.tracing, store.proposer(), held);
        // Locks and elections have no permission checks of their own: they call the guarded services as their caller.
        var local = new LocalCalls.Services(List.of(AuditInterceptor.inner(kv), watch, lease), access, renewals);
        return List.of(
                kv,
                watch,
                lease,
                guarded(auth.bindService()),
                new LockService(local::ofCurrentCaller).bindService(),
                new ElectionService(local::ofCurrentCaller).bind(),
                guarded(newClusterService().bindService()),
                guarded(newMaintenanceService(store.proposer()).bind()));
    }

    private ClusterService newClusterService() {
        return new ClusterService(
                replication.cluster(),
                reconfiguration,
                resources.peers.promotion(replication),
                HeldRequests.gate(replication.reads()),
                stateMachine.headers());
    }

    private MaintenanceService newMaintenanceService(Proposer proposer) {
        Cluster cluster = replication.cluster();
        var snapshots = new SnapshotStreams(
                stateMachine.store(),
                () -> cluster.view().storageVersion(),
                resources.peers.directories()::bootstrapId,
                resources.pools.backups,
                resources.metrics.disk.backendSnapshotDurationSeconds::observeNanos);
        return new MaintenanceService(
                stateMachine.store(),
                proposer,
                replication.status(),
                stateMachine.alarms(),
                stateMachine.quota(),
                cluster,
                new LeadershipTransfer(cluster, replication.status(), replication.control()),
                new Downgrades(cluster, replication.reads(), replication.internalProposer()),
                stateMachine.headers(),
                resources.pools.fullScans,
                snapshots);
    }

    /** The member's own services and those of the extensions, each behind the interceptors of both. */
    List<ServerServiceDefinition> with(List<Extension> extensions) {
        List<ServerServiceDefinition> all = new ArrayList<>(own);
        List<ServerInterceptor> chain = new ArrayList<>(interceptors);
        for (Extension extension : extensions) {
            extension.services().forEach(service -> all.add(guarded(service)));
            chain.addAll(extension.interceptors());
        }
        all.replaceAll(service -> ServerInterceptors.interceptForward(service, chain));
        return all;
    }

    /**
     * Lets clients know of a stall or a missing leader. For the watchdog's thread, because housekeeping may wait for a
     * disk that hangs.
     */
    Duty availabilityDuty(long nowNanos) {
        long electionNanos = TimeUnit.MILLISECONDS.toNanos(resources.config.electionTimeoutMillis());
        return PeriodicDuties.onlyEvery(electionNanos, nowNanos, () -> {
            if (stall.get() != null) {
                replication.failOverdue(System.nanoTime());
            }
            leaderWatch.check();
            health.update(stall.get());
        });
    }

    Duty renewalDuty(long nowNanos) {
        return PeriodicDuties.every(RENEWAL_NANOS, nowNanos, renewals::doWork);
    }

    /** Renews the leases of waiting calls. */
    DelayedTasks renewals() {
        return renewals;
    }

    /** Handles promotions that other members forward for their clients. */
    MemberPromotion promotion() {
        return new MemberPromotion(reconfiguration, access);
    }

    /** Adds, removes and updates members. */
    Reconfiguration reconfiguration() {
        return reconfiguration;
    }

    /** The service {@code grpc.health.v1.Health}. A learner refuses it, as it refuses most other calls. */
    ServerServiceDefinition healthService() {
        return ServerInterceptors.intercept(health.service(), learners);
    }

    GrpcHealth health() {
        return health;
    }

    /** Adds permission checks to the service. */
    private ServerServiceDefinition guarded(ServerServiceDefinition service) {
        return AuthGuard.of(service, access);
    }
}
