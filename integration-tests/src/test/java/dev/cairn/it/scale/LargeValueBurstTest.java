package dev.cairn.it.scale;

import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Goal: small writes are not lost in a burst of large ones that followers forward. Method: both followers get as many
 * values of 1 MB as they take, and small writes at a steady rate. The members have the memory for 500 nodes.
 */
@Tag("long")
@Tag("scale")
@Timeout(300)
class LargeValueBurstTest {
    private static final int LARGE_IN_FLIGHT = 32;
    private static final int SMALL_WRITES = 240;
    private static final long SMALL_PAUSE_MILLIS = 30;

    @TempDir
    Path directory;

    private final Map<String, Integer> outcomes = new ConcurrentSkipListMap<>();
    private volatile boolean bursting = true;

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "true, true"})
    void shouldApplyEverySmallWrite(boolean ours, boolean slowDisks) throws InterruptedException {
        Path server = ours ? ours() : real();
        Consumer<ServerProcess> sized = member -> member.withVariables(Map.of(
                "CAIRN_JAVA_OPTS", "-XX:MaxRAM=1g", "GOFAIL_FAILPOINTS", slowDisks ? "walBeforeSync=sleep(500)" : ""));
        try (ProcessCluster cluster = ProcessCluster.bootstrap(
                directory, List.of("--quota-backend-bytes=8000000000"), sized, server, server, server)) {
            cluster.makeLeader(0);
            // Small writes have connections of their own, so that they wait only inside the members.
            List<StubClient> clients = Stream.of(1, 2, 1, 2)
                    .map(cluster::member)
                    .map(StubClient::of)
                    .toList();
            try {
                burst(clients);
            } finally {
                clients.forEach(StubClient::close);
            }
            long applied = cluster.ctlUntilDone(0, "get", "--prefix", "small/", "--keys-only")
                    .lines()
                    .filter(line -> !line.isEmpty())
                    .count();
            System.out.println((ours ? "Cairn" : "etcd") + ": " + applied + " of " + SMALL_WRITES
                    + " small writes applied; " + outcomes);
            assertThat(outcomes).containsKey("large OK");
            if (ours) {
                assertThat(applied).isEqualTo(SMALL_WRITES);
            }
        }
    }

    private void burst(List<StubClient> clients) throws InterruptedException {
        byte[] bytes = new byte[1_000_000];
        new Random(1).nextBytes(bytes);
        ByteString value = ByteString.copyFrom(bytes);
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        for (int i = 0; i < 2 * LARGE_IN_FLIGHT; i++) {
            calls.add(putWhileBursting(clients.get(i % 2), "large/" + i, value));
        }
        for (int i = 0; i < SMALL_WRITES; i++) {
            // The pause sets the rate of the load.
            TimeUnit.MILLISECONDS.sleep(SMALL_PAUSE_MILLIS);
            calls.add(put(clients.get(2 + i % 2), "small/" + i, ByteString.EMPTY));
        }
        bursting = false;
        calls.forEach(CompletableFuture::join);
    }

    private CompletableFuture<Void> putWhileBursting(StubClient client, String key, ByteString value) {
        return bursting
                ? put(client, key, value).thenComposeAsync(done -> putWhileBursting(client, key, value))
                : CompletableFuture.completedFuture(null);
    }

    /** Completes after any outcome, and counts it. */
    private CompletableFuture<Void> put(StubClient client, String key, ByteString value) {
        CompletableFuture<Status> ended = new CompletableFuture<>();

        KVGrpc.newStub(client.channel()).put(putOf(key, value).build(), new StreamObserver<>() {
            @Override
            public void onNext(PutResponse response) {}

            @Override
            public void onError(Throwable cause) {
                ended.complete(Status.fromThrowable(cause));
            }

            @Override
            public void onCompleted() {
                ended.complete(Status.OK);
            }
        });
        String kind = key.substring(0, key.indexOf('/'));
        return ended.thenAccept(status -> outcomes.merge(kind + " " + status.getCode(), 1, Integer::sum));
    }
}
