package dev.cairn.training;

import com.google.protobuf.ByteString;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.proto.TxnOps;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.StatusRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchProgressRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Sends a server the requests that clients typically send first. The class cache that the server writes at its exit
 * then contains the classes for them, and the next server answers its first call sooner. It writes keys, so only
 * {@link TrainingRun} may use it.
 */
final class FirstCalls {
    private static final int SECONDS_MAX = 20;
    private static final ByteString KEY = ByteString.copyFromUtf8("warm-up/1");
    private static final ByteString END = ByteString.copyFromUtf8("warm-up0");

    private FirstCalls() {}

    /** The certificate of the server is not verified. */
    static void call(SocketAddress server, boolean tls) throws StatusException, InterruptedException, IOException {
        NettyChannelBuilder builder = NettyChannelBuilder.forAddress(server);
        ManagedChannel channel = (tls
                        ? builder.sslContext(
                                DialTls.builder().verifies(false).build().forRpc())
                        : builder.usePlaintext())
                .build();
        try {
            watch(channel, writeAndRead(channel));
            useLease(channel);
            MaintenanceGrpc.newBlockingV2Stub(channel).status(StatusRequest.getDefaultInstance());
        } finally {
            channel.shutdownNow();
        }
        if (!tls) {
            for (String path : List.of("/livez", "/readyz", "/health", "/version", "/metrics")) {
                request(server, "GET " + path, "");
            }
            request(server, "POST /v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"YQ==\"}");
            request(server, "POST /v3/kv/range", "{\"key\":\"YQ==\"}");
        }
    }

    /** Uses a plain socket, so that the cache gets no classes of an HTTP client. */
    private static void request(SocketAddress server, String line, String body) throws IOException {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(server);
            String head =
                    line + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: " + body.length();
            socket.getOutputStream().write((head + "\r\n\r\n" + body).getBytes(StandardCharsets.US_ASCII));
            socket.getInputStream().readAllBytes();
        }
    }

    private static PutRequest put() {
        return PutRequest.newBuilder().setKey(KEY).setValue(KEY).build();
    }

    private static RangeRequest range() {
        return RangeRequest.newBuilder().setKey(KEY).setRangeEnd(END).build();
    }

    /** Returns the revision of its first write, to which it compacts. */
    private static long writeAndRead(ManagedChannel channel) throws StatusException {
        KVGrpc.KVBlockingV2Stub kv = KVGrpc.newBlockingV2Stub(channel).withDeadlineAfter(SECONDS_MAX, TimeUnit.SECONDS);
        long first = kv.put(put()).getHeader().getRevision();
        kv.range(RangeRequest.newBuilder().setKey(KEY).build());
        kv.range(range());
        kv.range(range().toBuilder().setSerializable(true).setKeysOnly(true).build());
        kv.range(range().toBuilder().setLimit(1).setRevision(first).build());
        kv.txn(TxnRequest.newBuilder()
                .addCompare(TxnOps.modified(KEY, first))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put()))
                .addFailure(RequestOp.newBuilder().setRequestRange(range()))
                .build());
        kv.txn(TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestRange(range()))
                .build());
        kv.deleteRange(
                DeleteRangeRequest.newBuilder().setKey(KEY).setRangeEnd(END).build());
        kv.compact(CompactionRequest.newBuilder().setRevision(first).build());
        try {
            kv.range(range().toBuilder().setRevision(first - 1).build());
        } catch (StatusException compacted) {
            // Expected: this loads the classes for errors.
        }
        return first;
    }

    private static void watch(ManagedChannel channel, long past) throws StatusException, InterruptedException {
        BlockingClientCall<WatchRequest, WatchResponse> watch = WatchGrpc.newBlockingV2Stub(channel)
                .withDeadlineAfter(SECONDS_MAX, TimeUnit.SECONDS)
                .watch();
        for (long from : new long[] {0, past}) {
            watch.write(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setKey(KEY)
                            .setRangeEnd(END)
                            .setStartRevision(from))
                    .build());
        }
        // Two responses to the creations, and one with past events. The first watcher would miss an earlier put.
        for (int answers = 0; answers < 3; answers++) {
            watch.read();
        }
        KVGrpc.newBlockingV2Stub(channel).put(put());
        // One event for each watcher.
        watch.read();
        watch.read();
        // Up-to-date watchers receive a progress notification.
        watch.write(WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build());
        watch.read();
        watch.halfClose();
    }

    private static void useLease(ManagedChannel channel) throws StatusException, InterruptedException {
        LeaseGrpc.LeaseBlockingV2Stub leases = LeaseGrpc.newBlockingV2Stub(channel);
        long lease = leases.leaseGrant(
                        LeaseGrantRequest.newBuilder().setTTL(SECONDS_MAX).build())
                .getID();
        KVGrpc.newBlockingV2Stub(channel).put(put().toBuilder().setLease(lease).build());
        BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> renewals = leases.leaseKeepAlive();
        renewals.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        renewals.read();
        renewals.halfClose();
        leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    }
}
