package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.KeyValue;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** A fake member whose watches and renewals the test controls individually. */
final class FakeMember implements AutoCloseable {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Context.Key<String> CALLER = Context.key("caller");
    private static final long LIMIT_SECONDS = 30;

    private final Server server;
    private final BlockingQueue<Watch> watches = new LinkedBlockingQueue<>();
    private final BlockingQueue<Watch> leaderWatches = new LinkedBlockingQueue<>();

    /** For each lease, the stream that waits for the response to its renewal. */
    final Map<Long, StreamObserver<LeaseKeepAliveResponse>> renewals = new ConcurrentHashMap<>();

    /** For each method, the addresses of the connections that have called it. */
    final Map<String, Set<SocketAddress>> connections = new ConcurrentHashMap<>();

    /** A watch opened by the proxy. */
    record Watch(WatchCreateRequest request, String token, StreamObserver<WatchResponse> answers) {
        void created(long revision) {
            answers.onNext(WatchResponse.newBuilder()
                    .setHeader(header(revision))
                    .setCreated(true)
                    .build());
        }

        void fail(Status status) {
            answers.onError(status.asRuntimeException());
        }
    }

    static ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder().setRevision(revision).build();
    }

    /**
     * @param revision of the response to each range, which has the request's key and a value as long as the request's
     * limit
     */
    FakeMember(LongSupplier revision) throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .intercept(new ServerInterceptor() {
                    @Override
                    public <Q, A> ServerCall.Listener<Q> interceptCall(
                            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                        connections
                                .computeIfAbsent(
                                        call.getMethodDescriptor().getBareMethodName(),
                                        method -> ConcurrentHashMap.newKeySet())
                                .add(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
                        String token = headers.get(TOKEN);
                        Context context = Context.current().withValue(CALLER, token == null ? "" : token);
                        return Contexts.interceptCall(context, call, headers, next);
                    }
                })
                .addService(new KVGrpc.KVImplBase() {
                    @Override
                    public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
                        answer.onNext(RangeResponse.newBuilder()
                                .setHeader(header(revision.getAsLong()))
                                .addKvs(KeyValue.newBuilder()
                                        .setKey(request.getKey())
                                        .setValue(ByteString.copyFrom(new byte[(int) request.getLimit()])))
                                .build());
                        answer.onCompleted();
                    }
                })
                .addService(new WatchGrpc.WatchImplBase() {
                    @Override
                    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> answers) {
                        String token = CALLER.get();
                        return requests(request -> {
                            WatchCreateRequest create = request.getCreateRequest();
                            boolean leader = create.getKey().toStringUtf8().equals("__lostleader");
                            (leader ? leaderWatches : watches).add(new Watch(create, token, answers));
                        });
                    }
                })
                .addService(new LeaseGrpc.LeaseImplBase() {
                    @Override
                    public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
                            StreamObserver<LeaseKeepAliveResponse> answers) {
                        return requests(request -> renewals.put(request.getID(), answers));
                    }
                })
                .build()
                .start();
    }

    private static <Q> StreamObserver<Q> requests(Consumer<Q> onRequest) {
        return new StreamObserver<>() {
            @Override
            public void onNext(Q request) {
                onRequest.accept(request);
            }

            @Override
            public void onError(Throwable error) {
                // The proxy has cancelled the call.
            }

            @Override
            public void onCompleted() {
                // The proxy sends no more requests.
            }
        };
    }

    String target() {
        return "127.0.0.1:" + server.getPort();
    }

    Watch nextWatch() throws InterruptedException {
        return next(watches);
    }

    Watch nextLeaderWatch() throws InterruptedException {
        return next(leaderWatches);
    }

    boolean hasNoMoreWatches() {
        return watches.isEmpty();
    }

    private static Watch next(BlockingQueue<Watch> from) throws InterruptedException {
        Watch watch = from.poll(LIMIT_SECONDS, TimeUnit.SECONDS);
        if (watch == null) {
            throw new AssertionError("no watch was opened");
        }
        return watch;
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
