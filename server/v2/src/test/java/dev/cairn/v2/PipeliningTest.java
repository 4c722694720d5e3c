package dev.cairn.v2;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Goal: concurrent writes to one path share rounds of consensus, and none of them waits long. */
class PipeliningTest {
    private static final int CLIENTS = 50;
    private static final int WRITES = 300;

    /** Writes that commit one at a time would take at least one round each. */
    @ParameterizedTest
    @CsvSource({
        // members, request, other writers, most transactions and rounds for each write, most rounds of waiting
        "1, PUT,  /a,                                   v2, 1, 0.05, 2",
        "1, PUT,  /a?ttl=9,                             v3, 1, 0.1, 4",
        "1, PUT,  /a?prevExist=true,                    v3, 1, 0.05, 2",
        "1, PUT,  /a?prevExist=true&refresh=true&ttl=9, v3, 1, 0.1, 4",
        "1, POST, /queue,                               v3, 1, 0.05, 2",
        "1, POST, /queue,                               v2, 2, 0.05, 3",
        "3, PUT,  /a,                                   v3, 1.1, 0.05, 4",
        "3, POST, /queue,                               v3, 2, 0.15, 15",
    })
    void shouldShareRounds(
            int members, String method, String target, String others, double transactions, double rounds, int wait) {
        Load load = new Load(members);
        load.writeElsewhere(others.equals("v2") ? NodeLayout.ACTION.toStringUtf8() : "other");
        for (int client = 0; client < CLIENTS; client++) {
            load.repeat(client % members, method, target);
        }
        load.finish();

        assertThat((double) load.cluster.transactions / WRITES).isLessThanOrEqualTo(transactions);
        assertThat(load.cluster.rounds() / WRITES).isLessThanOrEqualTo(rounds);
        assertThat(load.longestWait).isLessThanOrEqualTo(wait);
    }

    @ParameterizedTest
    @CsvSource({"PUT, /a?value=1, &prevExist=true", "PUT, /a?value=1, &prevValue=1", "POST, /queue, ''"})
    void shouldServeAFollowerWhileTheLeaderWritesInEveryRound(String method, String target, String condition) {
        Load load = new Load(3);
        for (int client = 0; client < 4; client++) {
            load.repeat(0, method, target);
        }
        load.repeat(1, method, target + condition);
        load.finish();

        assertThat(load.cluster.rounds()).isGreaterThan(60);
        assertThat(load.longestWait).isLessThan(30);
    }

    @Test
    void shouldNotWaitForAProposalThatIsLost() {
        ModelCluster cluster = new ModelCluster(1);
        cluster.extraTicks = () -> cluster.transactions == 1 ? 1_000_000 : 0;
        var lost = cluster.start(0, "PUT", "/a");
        cluster.store.run();
        var next = cluster.start(0, "PUT", "/a");
        cluster.session.passSeconds(1);
        cluster.runUntil(next::isDone);
        var later = cluster.start(0, "PUT", "/a");
        cluster.runUntil(later::isDone);

        assertThat(lost).isNotDone();
        assertThat(List.of(next.join().status(), later.join().status())).containsExactly(201, 200);
        assertThat(cluster.rounds()).isEqualTo(2);
    }

    @Test
    void shouldNotDelayACompareAndSwapBehindOneThatIsRefused() {
        ModelCluster cluster = new ModelCluster(1);
        cluster.session.put("/a", "value=1");
        var refused = cluster.start(0, "PUT", "/a?prevValue=0");
        var swapped = cluster.start(0, "PUT", "/a?prevValue=1");
        cluster.runUntil(() -> refused.isDone() && swapped.isDone());

        assertThat(List.of(refused.join().status(), swapped.join().status())).containsExactly(412, 200);
        assertThat(cluster.rounds()).isEqualTo(1);
    }

    @Test
    void shouldNameConcurrentKeysAfterTheirIndexes() {
        Session v2 = new Session();
        List<CompletableFuture<String>> writes = Stream.generate(() -> v2.start("POST", "/queue", ""))
                .limit(WRITES)
                .toList();
        v2.store.run();

        for (int i = 0; i < WRITES; i++) {
            assertThat(writes.get(i).getNow("")).contains("000" + (i + 2) + "\",", "\"createdIndex\":" + (i + 2) + "}");
        }
    }

    /** Clients that each send their next write when the previous one is answered. */
    private static final class Load {
        private final ModelCluster cluster;
        private final List<Reply.Complete> replies = new ArrayList<>();
        private int started;
        private double longestWait;

        Load(int members) {
            cluster = new ModelCluster(members);
            cluster.session.put("/a", "value=1");
            cluster.session.put("/queue", "dir=true");
        }

        void repeat(int member, String method, String target) {
            if (started++ < WRITES) {
                double begun = cluster.rounds();
                var _ = cluster.start(member, method, target).thenAccept(reply -> {
                    replies.add(reply);
                    longestWait = Math.max(longestWait, cluster.rounds() - begun);
                    repeat(member, method, target);
                });
            }
        }

        /** Writes the key before every fifth transaction, and so also in the middle of pipelines. */
        void writeElsewhere(String key) {
            for (int i = 0; i < 4; i++) {
                cluster.store.beforeNextWrite(() -> {});
            }
            cluster.store.beforeNextWrite(() -> {
                cluster.store.put(key, "");
                writeElsewhere(key);
            });
        }

        void finish() {
            cluster.runUntil(() -> replies.size() == WRITES);
            assertThat(replies).allMatch(reply -> reply.status() < 300);
        }
    }
}
