package dev.cairn.proxy.rpc;

import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * One watch on its own stream to a member, until the stream ends. Thread-safe once started. It holds one response at a
 * time: the next one is requested after the listener has processed the previous one.
 */
final class UpstreamWatch {
    private final Channel channel;
    private final ProxiedCaller caller;
    private final WatchCreateRequest request;
    private final Listener listener;
    private volatile @Nullable ClientCall<WatchRequest, WatchResponse> call;

    /** Called on the event loop of the member's connection, one call at a time. */
    interface Listener {
        void onResponse(UpstreamWatch watch, WatchResponse response);

        /** The last call; also made after {@link UpstreamWatch#cancel}. */
        void onEnd(UpstreamWatch watch, Status status);
    }

    UpstreamWatch(Channel channel, ProxiedCaller caller, WatchCreateRequest request, Listener listener) {
        this.channel = channel;
        this.caller = caller;
        this.request = request;
        this.listener = listener;
    }

    /**
     * Opens the stream independently of the call that the current thread is serving; waits until a member is available.
     * Called once.
     */
    void start() {
        caller.runApart(() -> {
            ClientCall<WatchRequest, WatchResponse> made =
                    channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT.withWaitForReady());
            call = made;
            made.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(WatchResponse response) {
                            listener.onResponse(UpstreamWatch.this, response);
                            made.request(1);
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            listener.onEnd(UpstreamWatch.this, status);
                        }
                    },
                    new Metadata());
            made.request(1);
            made.sendMessage(WatchRequest.newBuilder().setCreateRequest(request).build());
        });
    }

    void cancel() {
        ClientCall<WatchRequest, WatchResponse> made = call;
        if (made != null) {
            made.cancel("watch is no longer needed", null);
        }
    }
}
