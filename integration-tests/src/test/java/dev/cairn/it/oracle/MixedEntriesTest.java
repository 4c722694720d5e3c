package dev.cairn.it.oracle;

import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.Buckets;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.proto.etcdserverpb.AuthEnableRequest;
import dev.cairn.testing.Seed;
import dev.cairn.testing.Volume;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: an entry has the same effect in etcd and in Cairn. Method: generated calls of every kind go through both
 * members of a mixed cluster, under a leader of each kind. Their snapshots must have the same rows, and so must those
 * of new members that replay the log.
 */
@Timeout(600)
@Tag("generated")
class MixedEntriesTest {
    private static final int ETCD = 0;
    private static final int CAIRN = 1;
    private static final int CALLS_PER_ROUND = 400;

    /** etcd does not store the checkpoints that Cairn writes by default. */
    private static final List<String> FLAGS = List.of(
            "--bcrypt-cost=4",
            "--unsafe-no-fsync",
            "--strict-reconfig-check=false",
            "--feature-gates=LeaseCheckpoint=false");

    @TempDir
    Path directory;

    @Test
    void shouldApplyEachEntryAsEtcdDoes() {
        long seed = Seed.choose();
        CallSource source = new CallSource(seed, true);
        MultiUserCalls calls = new MultiUserCalls(source);
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, FLAGS, real(), ours());
                Peer caller = new Peer("mixed", cluster.member(ETCD).target(), UnaryOperator.identity())) {
            Consumer<Call> send = call -> calls.observe(
                    call,
                    caller.call(
                            call,
                            cluster.client(source.random().nextInt(cluster.size()))
                                    .withLargeResponses()));
            for (int round = 0; round < Volume.of(16); round++) {
                cluster.makeLeader(round % 2);
                send.accept(new Call(Rpc.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance()));
                for (int call = 0; call < CALLS_PER_ROUND; call++) {
                    send.accept(next(source, calls));
                }
                calls.closing().forEach(send);
                Buckets.awaitEqual(cluster);
            }

            // Only Cairn keeps the log from its first entry.
            cluster.makeLeader(CAIRN);
            for (Path server : List.of(ours(), real())) {
                int added = cluster.addVoter(server, FLAGS.toArray(String[]::new));
                assertThat(cluster.member(added).log()).doesNotContain("receiving database snapshot");
            }
            Buckets.awaitEqual(cluster);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("the same calls again: " + Seed.replay(seed), e);
        }
    }

    private static Call next(CallSource source, MultiUserCalls calls) {
        int dice = source.random().nextInt(100);
        if (dice < 20) {
            return calls.collidingGrant();
        }
        if (dice < 40) {
            return calls.guardedPut();
        }
        return dice < 45 ? calls.anyAlarm() : calls.next();
    }
}
