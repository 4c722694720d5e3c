package dev.cairn.proxy.rpc;

import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/** The watch service; see {@link SharedWatches}. Thread-safe. */
final class WatchProxy extends WatchGrpc.WatchImplBase {
    private final SharedWatches hub;
    private final Kv kv;
    private final LeaderMonitor leader;

    /** @param kv used to check read permissions */
    WatchProxy(SharedWatches hub, Kv kv, LeaderMonitor leader) {
        this.hub = hub;
        this.kv = kv;
        this.leader = leader;
    }

    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
        ProxiedCaller caller = ProxiedCaller.current();
        ClientWatches stream = new ClientWatches(hub, kv, (ServerCallStreamObserver<WatchResponse>) responses, caller);
        stream.begin();
        if (caller.requiresLeader()) {
            Runnable lost = () -> stream.fail(EtcdError.NO_LEADER.status());
            Context.current().addListener(ended -> leader.forget(lost), Runnable::run);
            leader.whenLost(lost);
        }
        return stream;
    }
}
