package dev.cairn.it.load;

import static dev.cairn.it.kit.KvRequests.prefixOf;
import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.KvRequests.rangeOf;
import static dev.cairn.it.kit.KvRequests.txnOf;
import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.v3electionpb.ElectionGrpc;
import dev.cairn.proto.v3electionpb.LeaderRequest;
import dev.cairn.proto.v3electionpb.LeaderResponse;
import java.io.BufferedReader;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: clients that read all the time get each response of a burst that is several times the member's heap, and no
 * memory stays counted afterwards.
 */
@Timeout(180)
class ResponseBurstsTest {
    private static final int CALLS = 250;
    private static final int WATCHERS = 60;
    private static final int VALUE_BYTES = 1_000_000;
    private static final ByteString VALUE = ByteString.copyFromUtf8("v".repeat(VALUE_BYTES));

    /** The key of the v2 file "/large". */
    private static final String KEY = "/_cairn/v2/keys/large";

    @TempDir
    static Path directory;

    private static ServerProcess server;
    private static StubClient client;

    @BeforeAll
    static void start() {
        server = ServerProcess.prepare(Programs.ours(), directory).withJavaOptions("-Xmx100m");
        server.start();
        client = StubClient.of(server);
        client.put(KEY, VALUE);
    }

    @AfterAll
    static void stop() {
        client.close();
        server.close();
    }

    @AfterEach
    void assertIdle() {
        server.await(
                "an empty account of responses",
                Duration.ofSeconds(60),
                () -> server.page("/metrics").contains("cairn_memory_used_bytes{account=\"responses\"} 0\n"));
    }

    /** Keeps only the length of each response. */
    private static <R> void assertAllAnswered(Supplier<ListenableFuture<R>> call, ToIntFunction<R> length)
            throws Exception {
        List<ListenableFuture<Integer>> lengths = Stream.generate(call)
                .limit(CALLS)
                .map(each -> Futures.transform(each, length::applyAsInt, MoreExecutors.directExecutor()))
                .toList();
        assertThat(Futures.allAsList(lengths).get()).allMatch(bytes -> bytes > VALUE_BYTES);
    }

    @Test
    void shouldAnswerEachWriteThatReadsALargeValue() throws Exception {
        TxnRequest txn = txnOf(Stream.of(putOf("other", KEY)))
                .addSuccess(RequestOp.newBuilder().setRequestRange(rangeOf(KEY)))
                .build();
        assertAllAnswered(() -> KVGrpc.newFutureStub(client.channel()).txn(txn), TxnResponse::getSerializedSize);
    }

    @Test
    void shouldAnswerEachQuestionForALeaderWithALargeValue() throws Exception {
        client.put("election/1", VALUE);
        LeaderRequest request =
                LeaderRequest.newBuilder().setName(bytes("election")).build();

        assertAllAnswered(
                () -> ElectionGrpc.newFutureStub(client.channel()).leader(request), LeaderResponse::getSerializedSize);
    }

    @Test
    void shouldSendALargePreviousValueToEachWatcherOfTheGateway() throws Exception {
        client.put("abc", VALUE);
        HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        HttpRequest watch = HttpRequest.newBuilder(URI.create(server.clientUrl() + "/v3/watch"))
                .POST(HttpRequest.BodyPublishers.ofString("{\"create_request\":{\"key\":\"YWJj\",\"prev_kv\":true}}"))
                .build();
        List<BufferedReader> watchers = new ArrayList<>();
        for (int i = 0; i < WATCHERS; i++) {
            InputStream body =
                    http.send(watch, HttpResponse.BodyHandlers.ofInputStream()).body();
            watchers.add(new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8)));
            assertThat(watchers.get(i).readLine()).contains("created");
        }

        client.put("abc", VALUE);

        for (BufferedReader watcher : watchers) {
            try (watcher) {
                assertThat(watcher.readLine()).hasSizeGreaterThan(2 * VALUE_BYTES);
            }
        }
    }

    @Test
    void shouldAnswerEachV2Read() throws Exception {
        HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        HttpRequest get = HttpRequest.newBuilder(URI.create(server.clientUrl() + "/v2/keys/large"))
                .build();
        var responses = Stream.generate(() -> http.sendAsync(get, HttpResponse.BodyHandlers.discarding()))
                .limit(CALLS)
                .toList();
        assertThat(responses).allMatch(response -> response.join().statusCode() == 200);
    }

    @Test
    void shouldReleaseRangeStreamsThatAreCancelledWhileTheyWait() {
        for (int first = 0; first < 12_000; first += 100) {
            client.txn(txnOf(IntStream.range(first, first + 100).mapToObj(i -> putOf("n/%0500d".formatted(i), ""))));
        }
        RangeRequest names = prefixOf("n/").setLimit(-1).setKeysOnly(true).build();
        for (int round = 0; round < 20; round++) {
            try (StubClient leaving = StubClient.of(server)) {
                // These iterators read nothing, so most streams wait for the memory of the others.
                Stream.generate(() -> KVGrpc.newBlockingStub(leaving.channel()).rangeStream(names))
                        .limit(12)
                        .forEach(unread -> {});
                leaving.get(names.toBuilder().setCountOnly(true));
            }
        }
    }
}
