package dev.cairn.server;

import dev.cairn.server.access.Access;
import dev.cairn.server.api.Proposer;
import dev.cairn.server.config.ServerConfig;
import dev.cairn.server.metrics.Metrics;
import dev.cairn.server.rpc.KvService;
import dev.cairn.server.rpc.LeaseService;
import dev.cairn.server.rpc.WatchService;
import dev.cairn.server.thread.FairReads;
import io.grpc.ServerServiceDefinition;

/** The KV, watch and lease services on the member's store, for one kind of callers. Thread-safe. */
record StoreServices(ServerServiceDefinition kv, ServerServiceDefinition watch, ServerServiceDefinition lease) {
    /**
     * @param access identifies the callers and checks their permissions
     * @param proposer proposes as the caller
     * @param readers runs long reads
     */
    static StoreServices of(
            ServerConfig config,
            MemberCore core,
            PeerLinks peers,
            Metrics metrics,
            FairReads readers,
            Access access,
            Proposer proposer) {
        return new StoreServices(
                new KvService(
                                core.store,
                                proposer,
                                core.reads,
                                core.admission,
                                access,
                                core.headers,
                                readers,
                                config.maxTxnOps(),
                                config.maxRequestBytes())
                        .bind(),
                new WatchService(core.watches, access, metrics.server, metrics.network.serverStreamFailuresTotal)
                        .bind(),
                new LeaseService(
                                core.lessor,
                                core.renewals,
                                peers.leases(core),
                                proposer,
                                core.reads,
                                core.admission,
                                core.headers,
                                access,
                                core.ids::next,
                                readers)
                        .bind());
    }
}
