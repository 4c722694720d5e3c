package dev.cairn.server;

import dev.cairn.cluster.peer.PeerLinks;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.Leases;
import dev.cairn.member.MemberCore;
import dev.cairn.member.Replication;
import dev.cairn.member.StateMachine;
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
        Replication replication = core.replication();
        StateMachine stateMachine = core.stateMachine();
        Leases leases = core.leases();
        return new StoreServices(
                new KvService(
                                stateMachine.store(),
                                proposer,
                                replication.reads(),
                                stateMachine.admission(),
                                access,
                                stateMachine.headers(),
                                readers,
                                config.maxTxnOps(),
                                config.maxRequestBytes())
                        .bind(),
                new WatchService(
                                stateMachine.watches(),
                                access,
                                metrics.server,
                                metrics.network.serverStreamFailuresTotal)
                        .bind(),
                new LeaseService(
                                leases.lessor(),
                                leases.renewals(),
                                peers.leases(replication, leases),
                                proposer,
                                replication.reads(),
                                stateMachine.admission(),
                                stateMachine.headers(),
                                access,
                                replication::nextId,
                                readers,
                                stateMachine.store().responseMemory())
                        .bind());
    }
}
