package dev.cairn.server;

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
import dev.cairn.member.thread.FairReads;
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
import dev.cairn.rpc.concurrency.Renewals;
import dev.cairn.storage.snapshot.SnapshotStreams;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.tracing.Tracing;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;

/** The gRPC services that a member offers to clients. Created by one thread; the services are thread-safe. */
final class ClientServices {
    private final Access access;
    private final Reconfiguration reconfiguration;
    private final LeaderWatch leaderWatch;
    private final Renewals renewals = new Renewals();
    private final LearnerInterceptor learners;
    private final List<ServerInterceptor> interceptors;
    private final List<ServerServiceDefinition> all;

    ClientServices(
            ServerConfig config,
            MemberCore core,
            Logins logins,
            Administration administration,
            PeerLinks peers,
            Metrics metrics,
            MemberMeter meter,
            Tracing tracing,
            FairReads readers,
            Executor fullScans,
            ExecutorService backups,
            BooleanSupplier stalled) {
        Replication replication = core.replication();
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
        StoreServices store = StoreServices.of(config, core, peers, metrics, readers, access, proposer);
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
                        new ClientMeter(administration.observer.clients(), access),
                        config.warningUnaryRequestDuration(),
                        config.warningApplyDuration()),
                new ClientMetadata(leaderWatch, metrics.server.clientRequestsTotal),
                learners,
                new AuditInterceptor(administration.audit, access));
        all = List.of(
                intercepted(kv),
                intercepted(watch),
                intercepted(lease),
                intercepted(guarded(administration.service.bindService())),
                intercepted(guarded(logins.service(tracing, proposer).bindService())),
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
                                fullScans,
                                new SnapshotStreams(
                                        stateMachine.store(),
                                        () -> replication.cluster().view().storageVersion(),
                                        peers.directories()::founding,
                                        backups,
                                        metrics.disk.backendSnapshotDurationSeconds::observeNanos))
                        .bind())));
    }

    /** The services for the client port. */
    List<ServerServiceDefinition> all() {
        return all;
    }

    /** Ends streams when there is no leader. The caller must run it periodically. */
    LeaderWatch leaderWatch() {
        return leaderWatch;
    }

    /** Renews the leases of waiting calls. A duty. */
    Renewals renewals() {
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

    /** For a service that needs none of the other interceptors. */
    ServerServiceDefinition refusedByLearners(ServerServiceDefinition service) {
        return ServerInterceptors.intercept(service, learners);
    }

    private ServerServiceDefinition intercepted(ServerServiceDefinition service) {
        return ServerInterceptors.interceptForward(service, interceptors);
    }

    /** Adds permission checks to the service. */
    private ServerServiceDefinition guarded(ServerServiceDefinition service) {
        return AuthGuard.of(service, access);
    }
}
