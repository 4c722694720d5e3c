package dev.cairn.it.cluster;

import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a member with 1 GB votes again within a minute, and clients of the others see no error. Method: a follower is
 * emptied while a client of each other member writes and reads without retries. Values are random, so that compression
 * does not help. {@code -Dcairn.repair.megabytes} sets another size.
 */
@Tag("long")
@Tag("scale")
@Timeout(1200)
class RepairScaleTest {
    private static final int MEGABYTES = Integer.getInteger("cairn.repair.megabytes", 1000);
    private static final int VALUE_BYTES = 50_000;

    @TempDir
    Path directory;

    @Test
    void shouldVoteAgainWithinAMinuteUnnoticed() {
        // With a short log, the learner receives the store, as it does in a cluster that has run for some time.
        List<String> flags =
                List.of(Repairs.FLAG, Repairs.EMPTY_FLAG, "--snapshot-count=1000", "--snapshot-catchup-entries=500");
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, flags, ours(), ours(), ours())) {
            cluster.makeLeader(0);
            Random random = new Random(1);
            byte[] value = new byte[VALUE_BYTES];
            for (long i = 0; i < MEGABYTES * 1_000_000L / VALUE_BYTES; i++) {
                random.nextBytes(value);
                cluster.client(0).put("big" + i, ByteString.copyFrom(value));
            }
            Repairs.fill(cluster);
            cluster.makeLeader(0);
            AtomicBoolean done = new AtomicBoolean();
            List<CompletableFuture<Long>> clients = Stream.of(0, 1)
                    .map(cluster::member)
                    .map(member -> CompletableFuture.supplyAsync(
                            () -> writeAndRead(member, done), task -> new Thread(task).start()))
                    .toList();

            ServerProcess member = cluster.member(2);
            Duration took;
            try {
                member.kill();
                long begunNanos = System.nanoTime();
                member.withoutData().start();
                Repairs.awaitVoter(member);
                took = Duration.ofNanos(System.nanoTime() - begunNanos);
            } finally {
                done.set(true);
            }

            System.out.println("repair of " + MEGABYTES + " MB took " + took.toMillis() + " ms");
            clients.forEach(client -> assertThat(client.join()).isPositive());
            assertThat(took).isLessThan(Duration.ofMinutes(1));
            Repairs.assertWhole(cluster);
        }
    }

    /** Returns the number of rounds; throws the first error. */
    private static long writeAndRead(ServerProcess member, AtomicBoolean done) {
        try (StubClient client = StubClient.of(member).withDeadline(Duration.ofSeconds(10))) {

            long rounds = 0;
            while (!done.get()) {
                String value = Long.toString(++rounds);
                client.put(member.target(), value);
                assertThat(client.values(member.target(), "")).containsExactly(value);
            }
            return rounds;
        }
    }
}
