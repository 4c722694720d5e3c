package dev.cairn.server;

import dev.cairn.admin.audit.AuditLog;
import dev.cairn.cluster.peer.PeerLinks;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.MemberCore;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.Credentials;
import dev.cairn.member.api.Proposer;
import dev.cairn.member.thread.FairReads;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.rpc.AuditInterceptor;
import dev.cairn.rpc.Caller;
import dev.cairn.rpc.CallerProposer;
import dev.cairn.rpc.TracedProposer;
import dev.cairn.rpc.concurrency.LocalCalls;
import dev.cairn.rpc.concurrency.MemberCalls;
import dev.cairn.rpc.concurrency.Renewals;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.tracing.Tracing;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.Router;
import dev.cairn.v2.Clocks;
import dev.cairn.v2.Layout;
import dev.cairn.v2.V3Store;
import dev.cairn.v2.admin.AdminHandlers;
import dev.cairn.v2.admin.AuditedHandler;
import dev.cairn.v2.admin.Requesters;
import dev.cairn.v2.http.ExpiredDirectorySweeper;
import dev.cairn.v2.http.KeyHandlers;
import dev.cairn.v2.http.MemberV3Store;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * etcd's v2 API on this member. Requests for keys become calls to the same services that clients call. They are made as
 * root after a permission check of their own, because clients of v2 have no permissions for the v3 keys that store the
 * v2 nodes. Created by one thread; the parts it returns are thread-safe.
 */
final class V2Api {
    /** Any value is accepted, see {@link dev.cairn.member.access.RootTokens}. */
    private static final String ROOT_TOKEN = "v2";

    private static final KeyRange EXPIRING = new KeyRange(Layout.expiringBegin(), Layout.expiringEnd());

    private final MemberCore core;
    private final Executor readers;
    private final AuditLog audit;
    private final LocalCalls.Services services;
    private final KeyHandlers pages;
    private final AdminHandlers admin;
    private final Requesters requesters;
    private final ExpiredDirectorySweeper sweeper;

    V2Api(
            ServerConfig config,
            MemberCore core,
            PeerLinks peers,
            Metrics metrics,
            Tracing tracing,
            FairReads readers,
            Renewals renewals,
            AdminHandlers admin,
            Requesters requesters,
            AuditLog audit,
            Clocks clocks) {
        this.audit = audit;
        this.core = core;
        this.admin = admin;
        this.requesters = requesters;
        this.readers = readers;
        Access asRoot = core.accessControl().rootAccess();
        Proposer proposer =
                TracedProposer.of(tracing, new CallerProposer(core.replication().internalProposer(), asRoot));
        StoreServices store = StoreServices.of(config, core, peers, metrics, readers, asRoot, proposer);
        services = new LocalCalls.Services(List.of(store.kv(), store.watch(), store.lease()), renewals);
        pages = new KeyHandlers(
                Long.toHexString(core.stateMachine().headers().clusterId()),
                (request, asked) -> requesters.permits(request, asked.recursive()),
                admin.operations(),
                this::v3,
                clocks);
        sweeper = new ExpiredDirectorySweeper(this::mayHaveToSweep, () -> v3(readers), clocks);
    }

    /** Adds the audit of the v2 API to a handler. */
    HttpHandler audited(HttpHandler handler) {
        return audit.isEnabled() ? new AuditedHandler(handler, requesters, audit) : handler;
    }

    void addTo(Router router) {
        pages.addTo(router);
        admin.addTo(router);
    }

    /**
     * Starts to remove expired directories if there may be any. Called on the housekeeping thread every half second.
     */
    void sweep() {
        sweeper.sweep(System.nanoTime());
    }

    private boolean mayHaveToSweep() {
        try {
            return core.replication().isLeader() && core.stateMachine().store().holdsAny(EXPIRING);
        } catch (KvException e) {
            // The revision was just compacted. The next call comes soon.
            return false;
        }
    }

    /** The store for one request, which continues on the executor. */
    private V3Store v3(Executor executor) {
        Credentials root = new Credentials(ROOT_TOKEN, null, executor);
        MemberCalls[] calls = new MemberCalls[1];
        Caller.inContext(root)
                .withValue(AuditInterceptor.REVOCATIONS, ended -> audit.leaseEnded("", ended))
                .run(() -> calls[0] = services.ofCurrentCaller());
        return new MemberV3Store(
                calls[0],
                core.replication().status(),
                executor,
                readers,
                audit,
                core.stateMachine().store().responseMemory());
    }
}
