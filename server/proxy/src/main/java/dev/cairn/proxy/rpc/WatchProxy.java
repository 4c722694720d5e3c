package dev.cairn.proxy.rpc;

import dev.cairn.memory.ResponseLanes;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.MessageReserver;
import dev.cairn.serving.WireMessage;
import io.grpc.Context;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/** The watch service; see {@link SharedWatches}. Thread-safe. */
final class WatchProxy {
    private final SharedWatches hub;
    private final Kv kv;
    private final LeaderMonitor leader;

    /** @param kv used to check read permissions */
    WatchProxy(SharedWatches hub, Kv kv, LeaderMonitor leader) {
        this.hub = hub;
        this.kv = kv;
        this.leader = leader;
    }

    ServerServiceDefinition bind() {
        return ServerServiceDefinition.builder(WatchGrpc.SERVICE_NAME)
                .addMethod(WireMessage.method(WatchGrpc.getWatchMethod()), (call, headers) -> {
                    ConnectionMemory memory = call.getAttributes().get(ConnectionMemory.KEY);
                    ResponseLanes lanes = memory == null ? null : memory.responseLanes();
                    return ServerCalls.<WatchRequest, WireMessage>asyncBidiStreamingCall(
                                    responses -> watch(responses, lanes))
                            .startCall(call, headers);
                })
                .build();
    }

    private StreamObserver<WatchRequest> watch(StreamObserver<WireMessage> responses, @Nullable ResponseLanes lanes) {
        ProxiedCaller caller = ProxiedCaller.current();
        MessageReserver reserver = new MessageReserver(lanes, caller::execute);
        ClientWatches stream =
                new ClientWatches(hub, kv, (ServerCallStreamObserver<WireMessage>) responses, reserver, caller);
        stream.begin();
        if (caller.requiresLeader()) {
            Runnable lost = () -> stream.fail(EtcdError.NO_LEADER.status());
            Context.current().addListener(ended -> leader.forget(lost), Runnable::run);
            leader.whenLost(lost);
        }
        return stream;
    }
}
