package dev.cairn.it.abuse;

import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.it.process.LiveHeap;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.MemberAddRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.testing.Ports;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: clients that give up and retry during an outage do not fill the heap with their requests. Method: a member adds
 * a voter that never starts. Its long election timeout keeps it the leader, and lets no request time out.
 */
@Tag("cluster")
@Timeout(120)
@EnabledOnOs(OS.LINUX)
class CancelledCallsTest {
    private static final int CALLS = 100;
    private static final Duration LIMIT = Duration.ofSeconds(20);

    private ServerProcess server;
    private ManagedChannel channel;

    @TempDir
    Path directory;

    private void startWithoutQuorum(int tickMillis) {
        server = ServerProcess.prepare(
                        Programs.ours(),
                        directory,
                        "--election-timeout=50000",
                        "--heartbeat-interval=" + tickMillis,
                        "--strict-reconfig-check=false")
                .withVariables(Map.of("CAIRN_JAVA_OPTS", "-Xmx100m"));
        server.start();
        channel = NettyChannelBuilder.forTarget(server.target()).usePlaintext().build();
        ClusterGrpc.newBlockingStub(channel)
                .memberAdd(MemberAddRequest.newBuilder()
                        .addPeerURLs("http://127.0.0.1:" + Ports.next())
                        .build());
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.close();
    }

    @Test
    void shouldReleaseTheRequestsOfCancelledCallsThatWaitForAQuorum() {
        startWithoutQuorum(100);
        KVGrpc.KVFutureStub kv = KVGrpc.newFutureStub(channel);
        List<Future<?>> calls = new ArrayList<>();
        for (int i = 0; i < CALLS; i++) {
            calls.add(kv.range(RangeRequest.newBuilder().setKey(bytes("k")).build()));
            calls.add(kv.put(PutRequest.newBuilder().setKey(bytes("k")).build()));
        }
        await().atMost(LIMIT).untilAsserted(() -> assertThat(requests()).allMatch(count -> count >= CALLS));

        calls.forEach(call -> call.cancel(true));

        await().atMost(LIMIT).untilAsserted(() -> assertThat(requests()).allMatch(count -> count < CALLS / 2));
    }

    /** The member finds cancelled calls only once in a tick. Until then, their requests must make later ones wait. */
    @Test
    void shouldCountCancelledRequestsUntilTheyAreDropped() {
        startWithoutQuorum(10_000);
        RangeRequest large = RangeRequest.newBuilder()
                .setKey(ByteString.copyFrom(new byte[1_000_000]))
                .build();
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);

        for (int i = 0; i < 150; i++) {
            assertThatThrownBy(() ->
                            kv.withDeadlineAfter(30, TimeUnit.MILLISECONDS).range(large))
                    .isInstanceOfSatisfying(
                            StatusRuntimeException.class,
                            e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED));
        }

        assertThat(kv.range(RangeRequest.newBuilder()
                                .setKey(bytes("k"))
                                .setSerializable(true)
                                .build())
                        .getCount())
                .isZero();
    }

    private List<Long> requests() throws IOException {
        LiveHeap heap = LiveHeap.of(server.pid());
        return List.of(heap.instances(RangeRequest.class), heap.instances(PutRequest.class));
    }
}
