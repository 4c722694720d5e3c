package dev.cairn.server;

import dev.cairn.admin.audit.AuditLog;
import dev.cairn.admin.diagnosis.ClientTable;
import dev.cairn.cluster.peer.MemberPromotion;
import dev.cairn.cluster.peer.PeerLinks;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.MemberCore;
import dev.cairn.member.Replication;
import dev.cairn.member.StateMachine;
import dev.cairn.member.access.Access;
import dev.cairn.member.api.Proposer;
import dev.cairn.member.membership.LeadershipTransfer;
import dev.cairn.member.membership.Promotion;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.member.meter.MemberMeter;
import dev.cairn.member.thread.DelayedTasks;
import dev.cairn.member.thread.Duty;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.member.thread.PeriodicDuties;
import dev.cairn.member.thread.Watchdog;
import dev.cairn.member.version.Downgrades;
import dev.cairn.rpc.AuditInterceptor;
import dev.cairn.rpc.AuthGuard;
import dev.cairn.rpc.CallMeter;
import dev.cairn.rpc.Caller;
import dev.cairn.rpc.CallerProposer;
import dev.cairn.rpc.ClientMetadata;
import dev.cairn.rpc.ClientMeter;
import dev.cairn.rpc.ClusterService;
import dev.cairn.rpc.LeaderWatch;
import dev.cairn.rpc.LearnerInterceptor;
import dev.cairn.rpc.MaintenanceService;
import dev.cairn.rpc.TracedProposer;
import dev.cairn.rpc.concurrency.ElectionService;
import dev.cairn.rpc.concurrency.LocalCalls;
import dev.cairn.rpc.concurrency.LockService;
import dev.cairn.storage.snapshot.SnapshotStreams;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.tracing.Tracing;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The gRPC services that a member offers to clients. Created by one thread; the services are thread-safe. */
final class ClientServices {
    private static final long RENEWAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final Replication replication;
    private final long electionNanos;
    private final BooleanSupplier stalled;
    private final HealthStatusManager health = new HealthStatusManager();
    private final Access access;
    private final Reconfiguration reconfiguration;
    private final LeaderWatch leaderWatch;
    private final DelayedTasks renewals = new DelayedTasks(NanoClock.SYSTEM, LocalCalls.RENEWAL_INTERVAL);
    private final LearnerInterceptor learners;
    private final List<ServerInterceptor> interceptors;
    private final List<ServerServiceDefinition> own;

    ClientServices(
            ServerConfig config,
            MemberCore core,
            Logins logins,
            AuditLog audit,
            ClientTable clients,
            PeerLinks peers,
            Metrics metrics,
            MemberMeter meter,
            Tracing tracing,
            WorkerPools pools,
            Supplier<Watchdog.@Nullable Stall> stall) {
        stalled = () -> stall.get() != null;
        electionNanos = TimeUnit.MILLISECONDS.toNanos(config.electionTimeoutMillis());
        replication = core.replication();
        StateMachine stateMachine = core.stateMachine();
        access = core.accessControl().access();
        Proposer proposer = TracedProposer.of(tracing, new CallerProposer(replication.internalProposer(), access));
        reconfiguration = new Reconfiguration(
                replication.cluster(),
                replication.control(),
                config.strictReconfigCheck(),
                replication.peers(),
                Clock.systemUTC(),
                meter);
        StoreServices store = StoreServices.of(config, core, peers, metrics, pools.readers, access, proposer);
        ServerServiceDefinition kv = guarded(store.kv());
        ServerServiceDefinition watch = guarded(store.watch());
        ServerServiceDefinition lease = guarded(store.lease());
        LocalCalls.Services local =
                new LocalCalls.Services(List.of(AuditInterceptor.inner(kv), watch, lease), renewals);
        leaderWatch = new LeaderWatch(replication.status(), stalled);
        learners = new LearnerInterceptor(replication.status(), config.replica());
        interceptors = List.of(
                new Caller.Interceptor(),
                new CallMeter(
                        metrics.server,
                        new ClientMeter(clients, access),
                        config.warningUnaryRequestDuration(),
                        config.warningApplyDuration()),
                new ClientMetadata(leaderWatch, metrics.server.clientRequestsTotal),
                learners,
                new AuditInterceptor(audit, access));
        own = List.of(
                intercepted(kv),
                intercepted(watch),
                intercepted(lease),
                intercepted(guarded(logins.service(replication, stateMachine.headers(), tracing, proposer)
                        .bindService())),
                intercepted(new LockService(local::ofCurrentCaller).bindService()),
                intercepted(new ElectionService(local::ofCurrentCaller).bindService()),
                intercepted(guarded(new ClusterService(
                                replication.cluster(),
                                reconfiguration,
                                peers.promotion(replication),
                                replication.reads(),
                                stateMachine.headers())
                        .bindService())),
                intercepted(guarded(new MaintenanceService(
                                stateMachine.store(),
                                proposer,
                                replication.status(),
                                stateMachine.alarms(),
                                stateMachine.quota(),
                                replication.cluster(),
                                new LeadershipTransfer(
                                        replication.cluster(), replication.status(), replication.control()),
                                new Downgrades(
                                        replication.cluster(), replication.reads(), replication.internalProposer()),
                                stateMachine.headers(),
                                pools.fullScans,
                                new SnapshotStreams(
                                        stateMachine.store(),
                                        () -> replication.cluster().view().storageVersion(),
                                        peers.directories()::founding,
                                        pools.backups,
                                        metrics.disk.backendSnapshotDurationSeconds::observeNanos))
                        .bind())));
    }

    /** The member's own services and those of the extensions. */
    List<ServerServiceDefinition> with(List<Extension> extensions) {
        List<ServerServiceDefinition> all = new ArrayList<>(own);
        extensions.forEach(extension -> extension.services().forEach(each -> all.add(intercepted(guarded(each)))));
        return all;
    }

    /**
     * Lets clients know of a stall or a missing leader. For the watchdog's thread, because housekeeping may wait for a
     * disk that hangs.
     */
    Duty availabilityDuty(long nowNanos) {
        return PeriodicDuties.onlyEvery(electionNanos, nowNanos, () -> {
            if (stalled.getAsBoolean()) {
                replication.failOverdue(System.nanoTime());
            }
            leaderWatch.check();
            health.setStatus(
                    HealthStatusManager.SERVICE_NAME_ALL_SERVICES,
                    stalled.getAsBoolean() ? ServingStatus.NOT_SERVING : ServingStatus.SERVING);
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
    Promotion promotion() {
        return new MemberPromotion(reconfiguration, access);
    }

    /** Adds, removes and updates members. */
    Reconfiguration reconfiguration() {
        return reconfiguration;
    }

    /** The service {@code grpc.health.v1.Health}. A learner refuses it, as it refuses most other calls. */
    ServerServiceDefinition healthService() {
        return ServerInterceptors.intercept(health.getHealthService(), learners);
    }

    private ServerServiceDefinition intercepted(ServerServiceDefinition service) {
        return ServerInterceptors.interceptForward(service, interceptors);
    }

    /** Adds permission checks to the service. */
    private ServerServiceDefinition guarded(ServerServiceDefinition service) {
        return AuthGuard.of(service, access);
    }
}
