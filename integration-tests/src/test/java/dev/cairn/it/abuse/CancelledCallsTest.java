package dev.cairn.it.abuse;

import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.KvRequests.rangeOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.LiveHeap;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.MemberAddRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: clients that give up and retry during an outage do not fill the heap with their requests. Method: a member adds
 * a voter that never starts. Its long election timeout keeps it the leader, and lets no request time out.
 */
@Timeout(120)
@EnabledOnOs(OS.LINUX)
@SuppressWarnings("NullAway.Init") // Each test starts the server first.
class CancelledCallsTest {
    private static final int CALLS = 100;
    private static final int LONG_BYTES = 1_000_000;
    private static final Pattern REQUEST_BYTES =
            Pattern.compile("cairn_memory_used_bytes\\{account=\"requests\"} (\\S+)");
    private static final Duration LIMIT = Duration.ofSeconds(20);

    private ServerProcess server;
    private StubClient client;

    @TempDir
    Path directory;

    private void startWithoutQuorum(int tickMillis) {
        server = ServerProcess.prepare(
                        Programs.ours(),
                        directory,
                        "--election-timeout=50000",
                        "--heartbeat-interval=" + tickMillis,
                        "--strict-reconfig-check=false")
                .withJavaOptions("-Xmx100m");
        server.start();
        client = StubClient.of(server);
        client.cluster()
                .memberAdd(MemberAddRequest.newBuilder()
                        .addPeerURLs("http://127.0.0.1:" + Ports.next())
                        .build());
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
    }

    @Test
    void shouldReleaseTheRequestsOfCancelledCallsThatWaitForAQuorum() {
        startWithoutQuorum(100);
        KVGrpc.KVFutureStub kv = KVGrpc.newFutureStub(client.channel());
        List<Future<?>> calls = new ArrayList<>();
        for (int i = 0; i < CALLS; i++) {
            calls.add(kv.range(rangeOf("k").build()));
            calls.add(client.putAsync(putOf("k", "")));
        }
        await().atMost(LIMIT).untilAsserted(() -> assertThat(requests()).allMatch(count -> count >= CALLS));

        calls.forEach(call -> call.cancel(true));

        await().atMost(LIMIT).untilAsserted(() -> assertThat(requests()).allMatch(count -> count < CALLS / 2));
    }

    /** The member finds cancelled calls only once in a tick. Until then, their requests must make later ones wait. */
    @Test
    void shouldCountCancelledRequestsUntilTheyAreDropped() throws Exception {
        startWithoutQuorum(10_000);
        RangeRequest large = RangeRequest.newBuilder()
                .setKey(ByteString.copyFrom(new byte[LONG_BYTES]))
                .build();
        KVGrpc.KVFutureStub kv = KVGrpc.newFutureStub(client.channel());
        RangeRequest get = rangeOf("k").setSerializable(true).build();
        kv.range(get).get();
        long idle = liveRanges();
        List<Future<?>> calls = List.of(kv.range(large), kv.range(large), kv.range(large));
        await().atMost(LIMIT).until(() -> liveRanges() - idle >= calls.size());

        calls.forEach(call -> call.cancel(true));
        // The member has seen the cancellations once it has answered a later call.
        kv.range(get).get();

        // Both figures only fall, so the count is read first.
        assertThat(countedBytes()).isGreaterThanOrEqualTo((liveRanges() - idle) * LONG_BYTES);
    }

    private long liveRanges() throws IOException {
        return LiveHeap.of(server.pid()).instances(RangeRequest.class);
    }

    private long countedBytes() {
        Matcher series = REQUEST_BYTES.matcher(server.page("/metrics"));
        assertThat(series.find()).isTrue();
        return (long) Double.parseDouble(series.group(1));
    }

    private List<Long> requests() throws IOException {
        LiveHeap heap = LiveHeap.of(server.pid());
        return List.of(heap.instances(RangeRequest.class), heap.instances(PutRequest.class));
    }
}
