package dev.cairn.it.cluster;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.HashKVRequest;
import dev.cairn.proto.etcdserverpb.HashKVResponse;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.MoveLeaderRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.StatusRequest;
import dev.cairn.proto.etcdserverpb.StatusResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * A connection to one member, which survives its restarts. Calls that fail because there is no leader or because the
 * member is starting are retried until {@link Group#LIMIT}; all other failures are thrown. Thread-safe.
 */
final class Client implements AutoCloseable {
    private static final int IN_FLIGHT_MAX = 200;
    private static final Duration CALL_LIMIT = Duration.ofSeconds(10);

    private final ManagedChannel channel;

    Client(ServerProcess server) {
        channel = NettyChannelBuilder.forTarget(server.target()).usePlaintext().build();
    }

    ManagedChannel channel() {
        return channel;
    }

    private KVGrpc.KVBlockingStub kv() {
        return KVGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_LIMIT);
    }

    private LeaseGrpc.LeaseBlockingStub leases() {
        return LeaseGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_LIMIT);
    }

    private MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
        return MaintenanceGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_LIMIT);
    }

    long put(String key, String value, long lease) {
        PutRequest request = put(key, value).setLease(lease).build();
        return untilDone(() -> kv().put(request)).getHeader().getRevision();
    }

    long put(String key, ByteString value) {
        PutRequest request = put(key, "").setValue(value).build();
        return untilDone(() -> kv().put(request)).getHeader().getRevision();
    }

    /** Writes {@code prefix0}, {@code prefix1} and so on, with many requests in flight and in any order. */
    void putMany(String prefix, int count) throws InterruptedException, ExecutionException, TimeoutException {
        putMany(prefix, count, IN_FLIGHT_MAX);
    }

    /** Writes {@code prefix0}, {@code prefix1} and so on, with at most this many requests in flight. */
    void putMany(String prefix, int count, int inFlightMax)
            throws InterruptedException, ExecutionException, TimeoutException {
        KVGrpc.KVFutureStub stub = KVGrpc.newFutureStub(channel);
        Deque<ListenableFuture<PutResponse>> inFlight = new ArrayDeque<>();
        for (int i = 0; i < count; i++) {
            if (inFlight.size() == inFlightMax) {
                inFlight.remove().get(Group.LIMIT.toSeconds(), TimeUnit.SECONDS);
            }
            inFlight.add(stub.put(put(prefix + i, "v" + i).build()));
        }
        for (ListenableFuture<PutResponse> each : inFlight) {
            each.get(Group.LIMIT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    /** The values of a key, or of a range of keys, by a linearizable read. */
    List<String> values(String key, String end) {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(bytes(key))
                .setRangeEnd(bytes(end))
                .build();
        return untilDone(() -> kv().range(request)).getKvsList().stream()
                .map(each -> each.getValue().toStringUtf8())
                .toList();
    }

    void delete(String key, String end) {
        DeleteRangeRequest request = DeleteRangeRequest.newBuilder()
                .setKey(bytes(key))
                .setRangeEnd(bytes(end))
                .build();
        var ignored = untilDone(() -> kv().deleteRange(request));
    }

    /** Compacts, and waits until the compacted revisions have been removed. */
    void compact(long revision) {
        CompactionRequest request = CompactionRequest.newBuilder()
                .setRevision(revision)
                .setPhysical(true)
                .build();
        untilApplied(() -> kv().compact(request), "required revision has been compacted");
    }

    long grant(long seconds) {
        LeaseGrantRequest request =
                LeaseGrantRequest.newBuilder().setTTL(seconds).build();
        return untilDone(() -> leases().leaseGrant(request)).getID();
    }

    void revoke(long lease) {
        LeaseRevokeRequest request =
                LeaseRevokeRequest.newBuilder().setID(lease).build();
        untilApplied(() -> leases().leaseRevoke(request), "requested lease not found");
    }

    LeaseTimeToLiveResponse timeToLive(long lease) {
        LeaseTimeToLiveRequest request =
                LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build();
        return untilDone(() -> leases().leaseTimeToLive(request));
    }

    /** Renews a lease once; returns its remaining seconds. */
    long keepAlive(long lease) {
        return untilDone(() -> {
            CompletableFuture<Long> renewed = new CompletableFuture<>();
            StreamObserver<LeaseKeepAliveRequest> requests = LeaseGrpc.newStub(channel)
                    .withDeadlineAfter(CALL_LIMIT)
                    .leaseKeepAlive(new StreamObserver<LeaseKeepAliveResponse>() {
                        @Override
                        public void onNext(LeaseKeepAliveResponse response) {
                            renewed.complete(response.getTTL());
                        }

                        @Override
                        public void onError(Throwable cause) {
                            renewed.completeExceptionally(cause);
                        }

                        @Override
                        public void onCompleted() {
                            renewed.completeExceptionally(new IllegalStateException("the stream ended"));
                        }
                    });
            requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
            try {
                return renewed.join();
            } catch (java.util.concurrent.CompletionException e) {
                throw Status.fromThrowable(e).asRuntimeException();
            } finally {
                requests.onCompleted();
            }
        });
    }

    StatusResponse status() {
        return untilDone(() -> maintenance().status(StatusRequest.getDefaultInstance()));
    }

    /** The latest revision that this member has applied. */
    long revision() {
        return status().getHeader().getRevision();
    }

    /** The active alarms known to this member. */
    List<AlarmType> alarms() {
        AlarmRequest request = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.GET)
                .build();
        return untilDone(() -> maintenance().alarm(request)).getAlarmsList().stream()
                .map(AlarmMember::getAlarm)
                .toList();
    }

    HashKVResponse hashKv() {
        return untilDone(() -> maintenance().hashKV(HashKVRequest.getDefaultInstance()));
    }

    /** Asks this member, which should be the leader, to transfer leadership. The status shows whether it succeeded. */
    void moveLeader(long target) {
        try {
            var ignored = maintenance()
                    .moveLeader(
                            MoveLeaderRequest.newBuilder().setTargetID(target).build());
        } catch (StatusRuntimeException e) {
            // There is already another leader, or the transfer timed out: the caller checks the status and retries.
            channel.resetConnectBackoff();
        }
    }

    /** For a request that takes effect once. An attempt that timed out may be applied, and the next one is refused. */
    private void untilApplied(Supplier<?> call, String refusal) {
        AtomicInteger attempts = new AtomicInteger();
        try {
            var ignored = untilDone(() -> {
                attempts.incrementAndGet();
                return call.get();
            });
        } catch (StatusRuntimeException e) {
            if (attempts.get() == 1
                    || !String.valueOf(e.getStatus().getDescription()).endsWith(refusal)) {
                throw e;
            }
        }
    }

    private <T> T untilDone(Supplier<T> call) {
        long start = System.nanoTime();
        while (true) {
            try {
                return call.get();
            } catch (StatusRuntimeException e) {
                boolean passes = switch (e.getStatus().getCode()) {
                    case UNAVAILABLE, DEADLINE_EXCEEDED -> true;
                    // A temporary error without a code in etcd, and the error of the client library for a connection
                    // that was just closed.
                    case UNKNOWN ->
                        String.valueOf(e.getStatus().getDescription()).contains("raft proposal dropped")
                                || e.getStatus().getCause() instanceof ClosedChannelException;
                    default -> false;
                };
                if (!passes || System.nanoTime() - start > Group.LIMIT.toNanos()) {
                    throw e;
                }
            }
            channel.resetConnectBackoff();
            try {
                TimeUnit.MILLISECONDS.sleep(50);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new AssertionError("Interrupted while waiting for " + channel.authority(), e);
            }
        }
    }

    private static PutRequest.Builder put(String key, String value) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
