package dev.cairn.remote;

import com.google.protobuf.ByteString;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.proto.Namespace;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The real {@link MemberConnection} of a remote client, to a member without sockets that answers renewals and watches.
 * The controlled schedules use it. Its state is confined to the loop, which stands for {@code etcd-io}.
 */
public final class LoopbackLink {
    /** Each watch gets this many responses. Their revisions count up from the one that it has asked for. */
    public static final int WATCH_RESPONSES = 3;

    private final Executor loop;
    private final MemberConnection link;
    private final List<MemberCall<?, ?>> calls = new ArrayList<>();

    public LoopbackLink(Executor loop) {
        this.loop = loop;
        KeyPrefix prefix = new KeyPrefix(new Namespace(ByteString.EMPTY));
        link = new MemberConnection(
                new MemberUrl(false, "etcd", 1),
                new MemberChannel(),
                new LoopNetwork(),
                new ClusterState(rolledBack -> {}),
                prefix);
        link.expectCluster(1);
    }

    public Endpoint endpoint() {
        return link;
    }

    /** Any thread. */
    public void retire() {
        loop.execute(() -> link.retire("the client moves to another member"));
    }

    public int openCalls() {
        return calls.size();
    }

    private final class MemberCall<Q, R> extends ClientCall<Q, R> {
        private final Queue<Object> responses = new ArrayDeque<>();
        private ClientCall.Listener<R> listener = new ClientCall.Listener<>() {};
        private long demand;
        private long watchId;
        private boolean halfClosed;

        @Override
        public void start(ClientCall.Listener<R> responseListener, Metadata headers) {
            listener = responseListener;
            calls.add(this);
        }

        @Override
        public void sendMessage(Q request) {
            if (request instanceof LeaseKeepAliveRequest renewal) {
                responses.add(LeaseKeepAliveResponse.newBuilder()
                        .setID(renewal.getID())
                        .build());
            } else if (request instanceof WatchRequest watch && watch.hasCreateRequest()) {
                for (int i = 0; i < WATCH_RESPONSES; i++) {
                    long revision = watch.getCreateRequest().getStartRevision() + i;
                    responses.add(WatchResponse.newBuilder()
                            .setHeader(ResponseHeader.newBuilder().setRevision(revision))
                            .setWatchId(watchId)
                            .setCreated(i == 0)
                            .build());
                }
                watchId++;
            }
            loop.execute(this::deliver);
        }

        @Override
        public void request(int messages) {
            demand += messages;
            loop.execute(this::deliver);
        }

        @SuppressWarnings("unchecked") // Each request gets its kind of response.
        private void deliver() {
            while (calls.contains(this) && demand > 0 && !responses.isEmpty()) {
                demand--;
                listener.onMessage((R) responses.remove());
            }
            if (halfClosed && responses.isEmpty()) {
                close(Status.OK);
            }
        }

        @Override
        public void halfClose() {
            halfClosed = true;
            loop.execute(this::deliver);
        }

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {
            loop.execute(() -> close(Status.CANCELLED));
        }

        private void close(Status status) {
            if (calls.remove(this)) {
                listener.onClose(status, new Metadata());
            }
        }
    }

    private final class MemberChannel extends ManagedChannel {
        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            return new MemberCall<>();
        }

        @Override
        public String authority() {
            return "etcd";
        }

        @Override
        public ManagedChannel shutdown() {
            return this;
        }

        @Override
        public ManagedChannel shutdownNow() {
            return this;
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return false;
        }
    }

    /** Each timer is due at once, so every batch of renewals is a slow one. */
    private final class LoopNetwork implements Network {
        @Override
        public long nanoTime() {
            return 0;
        }

        @Override
        public void execute(Runnable task) {
            loop.execute(task);
        }

        @Override
        public Future<?> schedule(long nanos, Runnable task) {
            Future<?> handle = new CompletableFuture<>();
            loop.execute(() -> {
                if (!handle.isCancelled()) {
                    task.run();
                }
            });
            return handle;
        }

        @Override
        public Random random() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void prepare(MemberUrl url, Consumer<Dialer.Route> onLoop) {
            throw new UnsupportedOperationException();
        }

        @Override
        public ManagedChannel open(MemberUrl url, Dialer.Route route, InetSocketAddress address) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void close(Runnable last) {
            throw new UnsupportedOperationException();
        }
    }
}
