package dev.cairn.server;

import dev.cairn.cluster.peer.PeerLinks;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.MemberCore;
import dev.cairn.member.access.Access;
import dev.cairn.member.api.Proposer;
import dev.cairn.member.thread.FairReads;
import dev.cairn.rpc.KvService;
import dev.cairn.rpc.LeaseService;
import dev.cairn.rpc.WatchService;
import dev.cairn.telemetry.metrics.Metrics;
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
                                core.stateMachine().store(),
                                proposer,
                                core.replication().reads(),
                                core.stateMachine().admission(),
                                access,
                                core.stateMachine().headers(),
                                readers,
                                config.maxTxnOps(),
                                config.maxRequestBytes())
                        .bind(),
                new WatchService(
                                core.stateMachine().watches(),
                                access,
                                metrics.server,
                                metrics.network.serverStreamFailuresTotal)
                        .bind(),
                new LeaseService(
                                core.leases().lessor(),
                                core.leases().renewals(),
                                peers.leases(core.replication(), core.leases()),
                                proposer,
                                core.replication().reads(),
                                core.stateMachine().admission(),
                                core.stateMachine().headers(),
                                access,
                                core.replication()::nextId,
                                readers,
                                core.stateMachine().store().responseMemory())
                        .bind());
    }
}
