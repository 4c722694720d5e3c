package dev.cairn.it.load;

import static dev.cairn.it.kit.KvRequests.prefixOf;
import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.KvRequests.txnOf;
import static dev.cairn.it.kit.KvRequests.watchOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.HashKVRequest;
import dev.cairn.proto.etcdserverpb.HashRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseLeasesRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.SnapshotRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: no response crashes the member, however large it is. Method: the data takes more than half of the heap. Every
 * kind of large response is requested once and several times concurrently, while another client continues to read and
 * write. A single call must be complete. Of concurrent calls, some may be rejected, but not all.
 */
@Tag("long")
@Tag("scale")
@Timeout(600)
class LargeResponsesTest {
    private static final String HEAP = "-Xmx100m";
    private static final int VALUES = 60;
    private static final int VALUE_BYTES = 1_000_000;
    private static final long DATA_BYTES = (long) VALUES * VALUE_BYTES;
    private static final int AT_A_TIME = 6;
    private static final Duration CALL_LIMIT = Duration.ofSeconds(10);
    private static final long REJECTED = -1;
    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);
    private static final String OTHER = "other";

    /** The prefix of v2 files, so that the same data can be read through both APIs. */
    private static final String DIRECTORY = "/_cairn/v2/keys/";

    @TempDir
    Path directory;

    /** Makes a call; returns the length of the response, or {@link #REJECTED}. */
    private interface Call {
        long make() throws Exception;
    }

    private static Call grpc(ServerProcess server, MethodDescriptor<?, ?> method, MessageLite request) {
        return grpc(server, method, request, Long.MAX_VALUE);
    }

    /** Watches events with previous values, starting at a revision. */
    private static Call watch(ServerProcess server, long revision) {
        WatchCreateRequest.Builder create = WatchCreateRequest.newBuilder()
                .setKey(ALL)
                .setRangeEnd(ALL)
                .setStartRevision(revision)
                .setPrevKv(true);
        return grpc(server, WatchGrpc.getWatchMethod(), watchOf(create), DATA_BYTES);
    }

    private static Call grpc(ServerProcess server, MethodDescriptor<?, ?> method, MessageLite request, long enough) {
        return () -> {
            CountedCall response = CountedCall.of(server.clientPort(), method, request, enough);
            if (response.status() == Status.Code.OK) {
                return response.bytes();
            }
            if (request instanceof SnapshotRequest) {
                // Each snapshot but the first needs memory for responses, and is refused without it.
                assertThat(response.text()).contains("too many requests");
                return REJECTED;
            }
            assertThat(response.status()).as(response.text()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
            assertThat(response.text()).contains("a quarter of the heap");
            return REJECTED;
        };
    }

    private static Call http(ServerProcess server, String method, String path, String body) {
        return () -> {
            HttpURLConnection connection = (HttpURLConnection)
                    URI.create(server.clientUrl() + path).toURL().openConnection();
            connection.setRequestMethod(method);
            if (!body.isEmpty()) {
                connection.setDoOutput(true);
                connection.getOutputStream().write(body.getBytes(UTF_8));
            }
            if (connection.getResponseCode() != HttpURLConnection.HTTP_OK) {
                try (InputStream refusal = connection.getErrorStream()) {
                    assertThat(new String(refusal.readAllBytes(), UTF_8)).contains("a quarter of the heap");
                }
                return REJECTED;
            }
            // Fails if a chunked body ends before its last chunk.
            try (InputStream response = connection.getInputStream()) {
                return count(response);
            }
        };
    }

    private static long count(InputStream from) throws IOException {
        byte[] thrownAway = new byte[1 << 16];
        long bytes = 0;
        for (int some = from.read(thrownAway); some >= 0; some = from.read(thrownAway)) {
            bytes += some;
        }
        return bytes;
    }

    private static RangeRequest.Builder all() {
        return prefixOf("");
    }

    private static RequestOp read() {
        return RequestOp.newBuilder().setRequestRange(all()).build();
    }

    private static TxnRequest writeAndRead() {
        return txnOf(Stream.of(putOf(OTHER, ""))).addSuccess(read()).build();
    }

    /** All kinds of large calls, each with the minimum length of a complete response. */
    private static Map<String, Map.Entry<Call, Long>> calls(ServerProcess server, long lease) {
        Map<String, Map.Entry<Call, Long>> calls = new LinkedHashMap<>();
        MethodDescriptor<RangeRequest, ?> range = KVGrpc.getRangeMethod();
        MethodDescriptor<TxnRequest, ?> txn = KVGrpc.getTxnMethod();
        calls.put("range", Map.entry(grpc(server, range, all().build()), DATA_BYTES));
        for (RangeRequest.SortTarget target : RangeRequest.SortTarget.values()) {
            if (target != RangeRequest.SortTarget.UNRECOGNIZED) {
                RangeRequest sorted = all().setSortTarget(target)
                        .setSortOrder(
                                target.getNumber() % 2 == 0
                                        ? RangeRequest.SortOrder.DESCEND
                                        : RangeRequest.SortOrder.ASCEND)
                        .build();
                calls.put("range by " + target, Map.entry(grpc(server, range, sorted), DATA_BYTES));
            }
        }
        calls.put(
                "range, filtered",
                Map.entry(grpc(server, range, all().setMinModRevision(1).build()), DATA_BYTES));
        calls.put(
                "range, keys only",
                Map.entry(grpc(server, range, all().setKeysOnly(true).build()), (long) VALUES * DIRECTORY.length()));
        calls.put("range stream", Map.entry(grpc(server, KVGrpc.getRangeStreamMethod(), all().build()), DATA_BYTES));
        TxnRequest reading = TxnRequest.newBuilder().addSuccess(read()).build();
        calls.put("txn", Map.entry(grpc(server, txn, reading), DATA_BYTES));
        calls.put("txn that writes", Map.entry(grpc(server, txn, writeAndRead()), DATA_BYTES));
        TxnRequest nested = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestTxn(writeAndRead()))
                .build();
        calls.put("txn in a txn", Map.entry(grpc(server, txn, nested), DATA_BYTES));
        LeaseTimeToLiveRequest keys =
                LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build();
        calls.put(
                "keys of a lease",
                Map.entry(
                        grpc(server, LeaseGrpc.getLeaseTimeToLiveMethod(), keys), (long) VALUES * DIRECTORY.length()));
        calls.put(
                "snapshot",
                Map.entry(
                        grpc(server, MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance()),
                        DATA_BYTES));
        calls.put(
                "hash", Map.entry(grpc(server, MaintenanceGrpc.getHashMethod(), HashRequest.getDefaultInstance()), 1L));
        calls.put(
                "hash of keys",
                Map.entry(grpc(server, MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance()), 1L));
        String json = "{\"key\":\"AA==\",\"range_end\":\"AA==\"}";
        calls.put("range, JSON", Map.entry(http(server, "POST", "/v3/kv/range", json), DATA_BYTES / 3 * 4));
        calls.put(
                "txn, JSON",
                Map.entry(
                        http(server, "POST", "/v3/kv/txn", "{\"success\":[{\"request_range\":" + json + "}]}"),
                        DATA_BYTES / 3 * 4));
        calls.put("watch", Map.entry(watch(server, 1), DATA_BYTES));
        return calls;
    }

    /** Makes this many concurrent calls. Each must be complete or rejected, and at least one must be complete. */
    private static void run(
            ExecutorService callers, StubClient other, String name, Map.Entry<Call, Long> call, int times)
            throws Exception {
        assertThat(lengths(callers, other, call.getKey(), times))
                .as("%s, %d at a time", name, times)
                .filteredOn(length -> length != REJECTED)
                .isNotEmpty()
                .allMatch(length -> length >= call.getValue(), "complete");
    }

    /** Makes this many concurrent calls, and small calls from another client until all have ended. */
    private static List<Long> lengths(ExecutorService callers, StubClient other, Call call, int times)
            throws Exception {
        List<Future<Long>> responses = new ArrayList<>();
        for (int i = 0; i < times; i++) {
            responses.add(callers.submit(call::make));
        }
        do {
            other.withDeadline(CALL_LIMIT).put(OTHER, OTHER);
            assertThat(other.withDeadline(CALL_LIMIT).get(OTHER).getCount()).isEqualTo(1);
        } while (!responses.stream().allMatch(Future::isDone));
        List<Long> lengths = new ArrayList<>();
        for (Future<Long> response : responses) {
            lengths.add(response.get());
        }
        return lengths;
    }

    @Test
    void shouldCompleteOrRejectEveryLargeResponse() throws Exception {
        ExecutorService callers = Executors.newFixedThreadPool(AT_A_TIME);
        try (ServerProcess server =
                ServerProcess.prepare(Programs.ours(), directory).withJavaOptions(HEAP)) {
            server.start();
            try (StubClient other = StubClient.of(server)) {
                long lease = other.grant(3600);
                for (int i = 0; i < VALUES; i++) {
                    other.put(DIRECTORY + i, "v".repeat(VALUE_BYTES), lease);
                }
                for (Map.Entry<String, Map.Entry<Call, Long>> call :
                        calls(server, lease).entrySet()) {
                    run(callers, other, call.getKey(), call.getValue(), 1);
                    run(callers, other, call.getKey(), call.getValue(), AT_A_TIME);
                }
                // The v2 API builds a response in memory as a whole, so this one is always rejected.
                Call v2 = http(server, "GET", "/v2/keys?recursive=true", "");
                assertThat(lengths(callers, other, v2, 1)).containsOnly(REJECTED);
                assertThat(lengths(callers, other, v2, AT_A_TIME)).containsOnly(REJECTED);
                DeleteRangeRequest deletion = DeleteRangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(DIRECTORY))
                        .setRangeEnd(ByteString.copyFromUtf8(DIRECTORY + "~"))
                        .setPrevKv(true)
                        .build();
                Call delete = grpc(server, KVGrpc.getDeleteRangeMethod(), deletion);
                long before = other.put(OTHER, "");
                run(callers, other, "deletion", Map.entry(delete, DATA_BYTES), 1);
                run(callers, other, "watch of the deletion", Map.entry(watch(server, before), DATA_BYTES), AT_A_TIME);
            }
            assertThat(server.isRunning()).isTrue();
            server.terminate(Duration.ofSeconds(30));
            server.start();
        } finally {
            callers.shutdownNow();
        }
    }

    @Test
    void shouldSurviveListsOfManyLeases() throws Exception {
        int leases = 200_000;
        ExecutorService callers = Executors.newFixedThreadPool(AT_A_TIME);
        try (ServerProcess server =
                ServerProcess.prepare(Programs.ours(), directory).withJavaOptions(HEAP)) {
            server.start();
            try (StubClient other = StubClient.of(server)) {
                grant(other.channel(), leases);
                LeaseLeasesRequest request = LeaseLeasesRequest.getDefaultInstance();
                Call list = grpc(server, LeaseGrpc.getLeaseLeasesMethod(), request);
                run(callers, other, "leases", Map.entry(list, 10L * leases), 4 * AT_A_TIME);
                Call json = http(server, "POST", "/v3/lease/leases", "{}");
                run(callers, other, "leases, JSON", Map.entry(json, 20L * leases), AT_A_TIME);

                // This call would be refused if the earlier ones had kept their memory.
                assertThat(other.leaseIds().stream().distinct().count()).isEqualTo(leases);
            }
        } finally {
            callers.shutdownNow();
        }
    }

    private static void grant(Channel channel, int leases) throws Exception {
        LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTTL(3600).build();
        Deque<Future<?>> pending = new ArrayDeque<>();
        for (int i = 0; i < leases; i++) {
            pending.add(LeaseGrpc.newFutureStub(channel).leaseGrant(request));
            if (pending.size() > 500) {
                pending.remove().get();
            }
        }
        for (Future<?> grant : pending) {
            grant.get();
        }
    }
}
