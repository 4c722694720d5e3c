package dev.cairn.server;

import com.google.common.util.concurrent.MoreExecutors;
import dev.cairn.admin.audit.AuditLog;
import dev.cairn.loops.Duty;
import dev.cairn.loops.PeriodicDuties;
import dev.cairn.member.MemberCore;
import dev.cairn.member.Replication;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.CallerIdentity;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.store.StoreReads;
import dev.cairn.rpc.AuditInterceptor;
import dev.cairn.rpc.Caller;
import dev.cairn.rpc.concurrency.LocalCalls;
import dev.cairn.rpc.concurrency.MemberCalls;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.Router;
import dev.cairn.v2.Clocks;
import dev.cairn.v2.NodeLayout;
import dev.cairn.v2.V3Store;
import dev.cairn.v2.admin.AdminHandlers;
import dev.cairn.v2.admin.AuditedHandler;
import dev.cairn.v2.admin.Requesters;
import dev.cairn.v2.admin.StoreCounters;
import dev.cairn.v2.http.ExpiredDirectorySweeper;
import dev.cairn.v2.http.KeyHandlers;
import dev.cairn.v2.http.MemberV3Store;
import dev.cairn.v2.http.SystemClocks;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * etcd's v2 API on this member. Requests for keys become calls to the same services that clients call. They are made as
 * root after a permission check of their own, because clients of v2 have no permissions for the v3 keys that store the
 * v2 nodes. Created by one thread; the parts it returns are thread-safe.
 */
final class V2Api implements Extension {
    /** Any value is accepted, see {@link dev.cairn.member.access.RootTokens}. */
    private static final String ROOT_TOKEN = "v2";

    private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final KeyRange EXPIRING = new KeyRange(NodeLayout.expiringBegin(), NodeLayout.expiringEnd());

    private final MemberStatus status;
    private final Replication replication;
    private final StoreReads keys;
    private final Executor readers;
    private final AuditLog audit;
    private final LocalCalls.Services services;
    private final KeyHandlers pages;
    private final AdminHandlers admin;
    private final Requesters requesters;
    private final ExpiredDirectorySweeper sweeper;

    V2Api(ServerResources resources, MemberCore core, ClientServices v3, AdminHandlers.Users users) {
        audit = resources.files.audit;
        readers = resources.pools.readers;
        Metrics metrics = resources.metrics;
        replication = core.replication();
        status = replication.status();
        keys = core.stateMachine().store();
        requesters = users.requesters();
        Clocks clocks = new SystemClocks(resources.host.skippedNanos());
        var counters = new StoreCounters(
                metrics.server.leaseExpiredTotal::value, () -> (long) metrics.mvcc.watcherTotal.value());
        admin = new AdminHandlers(
                replication.cluster(),
                replication.status(),
                v3.reconfiguration(),
                new AdminHandlers.Statistics(resources.config.name(), resources.peers.traffic(), counters),
                users,
                replication.reads(),
                core.accessControl().withinMemory(core.accessControl().proposer()),
                Clock.systemDefaultZone());
        Access asRoot = core.accessControl().rootAccess();
        StoreServices store = StoreServices.of(resources, core, asRoot);
        services = new LocalCalls.Services(List.of(store.kv(), store.watch(), store.lease()), asRoot, v3.renewals());
        pages = new KeyHandlers(
                Long.toHexString(replication.cluster().identity().clusterId()),
                (request, asked) -> requesters.permits(request, asked.recursive()),
                admin.operations(),
                (connection, permitted) ->
                        v3(connection.eventLoop(), connection.memory().responseLanes(), permitted),
                clocks);
        ResponseLanes ofSweeps = ResponseLanes.ofOtherCallers(keys.responseMemory());
        sweeper = new ExpiredDirectorySweeper(
                this::mayHaveToSweep,
                () -> v3(MoreExecutors.newSequentialExecutor(readers), ofSweeps, () -> true),
                clocks);
    }

    /** Adds the audit of the v2 API to a handler. */
    @Override
    public HttpHandler intercept(HttpHandler handler) {
        return audit.isEnabled() ? new AuditedHandler(handler, requesters, audit) : handler;
    }

    @Override
    public void addClientRoutes(Router router) {
        pages.addTo(router);
        admin.addTo(router);
    }

    /** Removes expired directories. */
    @Override
    public List<Duty> duties(long nowNanos) {
        return List.of(PeriodicDuties.onlyEvery(SWEEP_NANOS, nowNanos, () -> sweeper.sweep(System.nanoTime())));
    }

    private boolean mayHaveToSweep() {
        try {
            // A leader that runs etcd knows nothing of v2. A replica writes nothing by itself.
            boolean standsIn = status.hasLeader()
                    && !replication.isReplica()
                    && !replication.filter().runsCairn(status.leader());
            return (status.isLeader() || standsIn) && keys.holdsAny(EXPIRING);
        } catch (KvException e) {
            // The revision was just compacted. The next call comes soon.
            return false;
        }
    }

    /** The store for one request, which continues on the executor. That must run one task at a time, in order. */
    private V3Store v3(Executor executor, ResponseLanes lanes, BooleanSupplier permitted) {
        CallerIdentity root = new CallerIdentity(ROOT_TOKEN, null, executor).onlyWhile(permitted);
        MemberCalls[] calls = new MemberCalls[1];
        Caller.inContext(root)
                .withValue(AuditInterceptor.REVOCATIONS, ended -> audit.leaseEnded("", ended))
                .run(() -> calls[0] = services.ofCurrentCaller());
        return new MemberV3Store(calls[0], status, executor, readers, audit, lanes);
    }
}
