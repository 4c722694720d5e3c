package dev.cairn.it.metrics;

import static dev.cairn.it.kit.KvRequests.prefixOf;
import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.KvRequests.rangeOf;
import static dev.cairn.it.kit.KvRequests.txnOf;
import static dev.cairn.it.kit.KvRequests.watchOf;
import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.AuthUserGetRequest;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.WatchCancelRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the spans that a collector receives from both servers for the same calls. */
class TracingTest {
    private static final String PARENT = "b7ad6b7169203331";
    private static final long LEASE = 777;

    /** A call, and the number of its spans. */
    private record Traced(int spans, Consumer<StubClient> call) {}

    /** The calls by the trace ID that the client sends with them. */
    private static Map<String, Traced> calls() {
        Map<String, Traced> calls = new LinkedHashMap<>();
        add(calls, 2, client -> client.put("a", "1"));
        add(calls, 2, client -> client.get(prefixOf("a").setLimit(7).setCountOnly(true)));
        add(calls, 2, client -> client.kv().rangeStream(rangeOf("a").build()).forEachRemaining(response -> {}));
        RequestOp.Builder read = RequestOp.newBuilder().setRequestRange(rangeOf("d"));
        Compare.Builder compare = Compare.newBuilder().setKey(bytes("a"));
        add(
                calls,
                2,
                client -> client.txn(
                        txnOf(Stream.of(putOf("c", "1"))).addCompare(compare).addFailure(read)));
        add(calls, 2, client -> client.txn(TxnRequest.newBuilder().addSuccess(read)));
        add(calls, 2, client -> client.delete("a"));
        add(
                calls,
                2,
                client -> client.kv()
                        .compact(CompactionRequest.newBuilder().setRevision(2).build()));
        add(calls, 2, client -> client.grant(LEASE, 500));
        add(calls, 2, TracingTest::renew);
        add(calls, 2, client -> client.revoke(LEASE));
        add(calls, 3, TracingTest::watch);
        add(calls, 1, StubClient::status);
        add(calls, 1, client -> client.addUser("u", "p"));
        // Calls that fail: because of their format, when they are applied, and when they are read.
        add(calls, 1, refused(client -> client.put("", "")));
        add(calls, 2, refused(client -> client.put("a", "1", 1)));
        add(calls, 2, refused(client -> client.get(rangeOf("a").setRevision(1000))));
        add(calls, 2, refused(client -> client.revoke(1)));
        AuthUserGetRequest nobody =
                AuthUserGetRequest.newBuilder().setName("nobody").build();
        add(calls, 1, refused(client -> client.auth().userGet(nobody)));
        return calls;
    }

    private static void add(Map<String, Traced> calls, int spans, Consumer<StubClient> call) {
        calls.put(String.format("0af7651916cd43dd8448eb211c80%04x", calls.size() + 1), new Traced(spans, call));
    }

    @Test
    @MostlyWaits
    void shouldSendTheSpansThatEtcdSends(@TempDir Path directory) {
        try (Collector real = new Collector();
                Collector ours = new Collector()) {
            makeCalls(Programs.real("etcd"), directory.resolve("real"), real);
            makeCalls(Programs.ours(), directory.resolve("ours"), ours);
            SoftAssertions all = new SoftAssertions();
            calls().forEach((trace, call) -> {
                List<Collector.ReceivedSpan> expected = real.await(trace, call.spans());
                List<Collector.ReceivedSpan> actual = ours.await(trace, call.spans());
                all.assertThat(texts(actual)).isEqualTo(texts(expected));
                all.assertThat(shape(actual)).isEqualTo(shape(expected));
            });
            all.assertAll();
            // No client has requested sampling for any other call.
            assertThat(ours.all()).allMatch(each -> calls().containsKey(each.trace()));
            assertThat(ours.all().get(0).resource())
                    .isEqualTo(real.all().get(0).resource())
                    .containsEntry("service.name", "\"cluster\"")
                    .containsEntry("service.instance.id", "\"one\"");
        }
    }

    @Test
    @MostlyWaits
    void shouldTraceGatewayCallsAtFullSampling(@TempDir Path directory) {
        try (Collector real = new Collector();
                Collector ours = new Collector()) {
            List<String> expected = gatewaySpans(Programs.real("etcd"), directory.resolve("real"), real);
            List<String> actual = gatewaySpans(Programs.ours(), directory.resolve("ours"), ours);
            assertThat(actual).isEqualTo(expected).isNotEmpty();
        }
    }

    /** The spans of one put through the gateway, from a server that traces every call. */
    private static List<String> gatewaySpans(Path server, Path directory, Collector collector) {
        try (ServerProcess process = ServerProcess.start(
                server,
                directory,
                "--enable-distributed-tracing",
                "--distributed-tracing-address=" + collector.address(),
                "--distributed-tracing-sampling-rate=1000000")) {
            Scrape.post(process.clientUrl() + "/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"MQ==\"}");
            await("spans of the gateway")
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> collector.all().stream()
                            .anyMatch(each -> each.span().getName().equals("etcdserverpb.KV/Put")));
            Collector.ReceivedSpan put = collector.all().stream()
                    .filter(each -> each.span().getName().equals("etcdserverpb.KV/Put"))
                    .findFirst()
                    .orElseThrow();
            return texts(collector.await(put.trace(), 2));
        }
    }

    @Test
    @Tag("long")
    @Tag("scale")
    void shouldNotSlowDownWithoutACollector(@TempDir Path directory) {
        // Goal: an unavailable collector slows down no calls. Method: far more spans than the queue can hold, and each
        // call must finish in its usual time.
        String address;
        try (Collector gone = new Collector()) {
            address = gone.address();
        }
        try (ServerProcess server = ServerProcess.start(
                Programs.ours(),
                directory,
                "--enable-distributed-tracing",
                "--distributed-tracing-address=" + address,
                "--distributed-tracing-sampling-rate=1000000")) {
            try (StubClient client = StubClient.of(server).withDeadline(Duration.ofSeconds(2))) {
                for (int i = 0; i < 5000; i++) {
                    client.get(rangeOf("a").setSerializable(true));
                }
            }
            long begun = System.nanoTime();
            server.terminate(Duration.ofSeconds(30));
            assertThat(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begun))
                    .isLessThan(15);
        }
    }

    @Test
    @OwnProcesses("lists the classes of the JVM")
    void shouldLoadNothingWhileItIsOff(@TempDir Path directory) {
        try (ServerProcess server = ServerProcess.start(Programs.ours(), directory)) {
            String jcmd =
                    Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
            String classes = Command.run(
                            List.of(jcmd, Long.toString(server.pid()), "VM.class_hierarchy"), Duration.ofSeconds(60))
                    .success();
            assertThat(classes).contains("dev.cairn.server.EtcdServer").doesNotContain("io.opentelemetry");
        }
    }

    private static void makeCalls(Path server, Path directory, Collector collector) {
        try (ServerProcess process = ServerProcess.start(
                server,
                directory,
                "--enable-distributed-tracing",
                "--distributed-tracing-address=" + collector.address(),
                "--distributed-tracing-service-name=cluster",
                "--distributed-tracing-instance-id=one")) {
            try (StubClient client = StubClient.of(process)) {
                calls().forEach((trace, call) -> call.call().accept(within(client, trace, "01")));
                // Not sampled: the first because of the client's flag, the second by default.
                within(client, "0af7651916cd43dd8448eb211c80ffff", "00").put("x", "1");
                client.put("x", "2");
            }
            calls().forEach((trace, call) -> collector.await(trace, call.spans()));
        }
    }

    private static StubClient within(StubClient client, String trace, String flags) {
        return client.withHeader("traceparent", "00-" + trace + "-" + PARENT + "-" + flags);
    }

    private static List<String> texts(List<Collector.ReceivedSpan> spans) {
        return spans.stream()
                .map(each -> each.text().replaceAll("server.port=\\d+", "server.port=*"))
                .toList();
    }

    /** The structure of the spans: for each one the index of its parent, or "client". */
    private static List<String> shape(List<Collector.ReceivedSpan> spans) {
        List<ByteString> ids =
                spans.stream().map(each -> each.span().getSpanId()).toList();
        return spans.stream()
                .map(each -> each.span().getParentSpanId())
                .map(parent -> Collector.hex(parent).equals(PARENT) ? "client" : "" + ids.indexOf(parent))
                .toList();
    }

    private static Consumer<StubClient> refused(Consumer<StubClient> call) {
        return client -> {
            try {
                call.accept(client);
            } catch (StatusRuntimeException e) {
                return;
            }
            throw new AssertionError("was not refused");
        };
    }

    private static void renew(StubClient client) {
        var renewals = client.open(
                LeaseGrpc.getLeaseKeepAliveMethod(),
                LeaseKeepAliveRequest.newBuilder().setID(LEASE).build());
        renewals.next();
        renewals.halfClose();
        assertThat(Status.fromThrowable(catchThrowable(renewals::next)).getCode())
                .isEqualTo(Status.Code.OK);
    }

    /** Two watchers, one of which is cancelled before the stream ends, and an invalid one. */
    private static void watch(StubClient client) {
        var first = WatchCreateRequest.newBuilder().setKey(bytes("w")).setRangeEnd(bytes("\0"));
        try (var watch = client.watch(watchOf(first.setPrevKv(true)))) {
            watch.send(
                    watchOf(WatchCreateRequest.newBuilder().setKey(bytes("x")).setRangeEnd(bytes("b"))));
            watch.send(
                    watchOf(WatchCreateRequest.newBuilder().setKey(bytes("v")).setProgressNotify(true)));
            for (int i = 0; i < 3; i++) {
                watch.next();
            }
            watch.send(WatchRequest.newBuilder()
                    .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(0))
                    .build());
            watch.next();
        }
    }
}
