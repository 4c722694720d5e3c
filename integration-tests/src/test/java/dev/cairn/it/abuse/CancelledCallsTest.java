package dev.cairn.it.abuse;

import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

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
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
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

    @BeforeEach
    void start(@TempDir Path directory) {
        server = ServerProcess.start(
                Programs.ours(), directory, "--election-timeout=50000", "--strict-reconfig-check=false");
        channel = NettyChannelBuilder.forTarget(server.target()).usePlaintext().build();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.close();
    }

    @Test
    void shouldReleaseTheRequestsOfCancelledCallsThatWaitForAQuorum() {
        ClusterGrpc.newBlockingStub(channel)
                .memberAdd(MemberAddRequest.newBuilder()
                        .addPeerURLs("http://127.0.0.1:" + Ports.next())
                        .build());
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

    private List<Long> requests() throws IOException {
        LiveHeap heap = LiveHeap.of(server.pid());
        return List.of(heap.instances(RangeRequest.class), heap.instances(PutRequest.class));
    }
}
