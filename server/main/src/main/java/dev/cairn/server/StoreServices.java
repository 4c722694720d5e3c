package dev.cairn.server;

import dev.cairn.member.MemberCore;
import dev.cairn.member.MemberLeases;
import dev.cairn.member.Replication;
import dev.cairn.member.StateMachine;
import dev.cairn.member.access.Access;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.rpc.CallerProposer;
import dev.cairn.rpc.HeldRequests;
import dev.cairn.rpc.KvService;
import dev.cairn.rpc.LeaseService;
import dev.cairn.rpc.TracedProposer;
import dev.cairn.rpc.WatchService;
import dev.cairn.telemetry.metrics.Metrics;
import io.grpc.ServerServiceDefinition;

/**
 * The KV, watch and lease services on the member's store, for one kind of callers. Thread-safe.
 *
 * @param proposer proposes as the caller
 */
record StoreServices(
        ServerServiceDefinition kv, ServerServiceDefinition watch, ServerServiceDefinition lease, Proposer proposer) {
    /** @param access identifies the callers and checks their permissions */
    static StoreServices of(ServerResources resources, MemberCore core, Access access) {
        Replication replication = core.replication();
        StateMachine stateMachine = core.stateMachine();
        MemberLeases leases = core.leases();
        Metrics metrics = resources.metrics;
        Proposer proposer = TracedProposer.of(
                resources.tracing, new CallerProposer(core.accessControl().proposer(), access));
        ReadGate reads = HeldRequests.gate(replication.reads());
        var kv = new KvService(
                stateMachine.store(),
                proposer,
                reads,
                stateMachine.admission(),
                access,
                stateMachine.headers(),
                resources.pools.readers,
                resources.host.loops().decoders(),
                resources.config.maxTxnOps(),
                resources.config.maxRequestBytes());
        var watch = new WatchService(
                stateMachine.watches(), access, metrics.server, metrics.network.serverStreamFailuresTotal);
        var lease = new LeaseService(
                leases.lessor(),
                leases.streams(),
                leases.leader(),
                proposer,
                reads,
                stateMachine.admission(),
                stateMachine.headers(),
                access,
                replication::nextId,
                resources.pools.readers,
                stateMachine.store().responseMemory());
        return new StoreServices(kv.bind(), watch.bind(), lease.bind(), proposer);
    }
}
