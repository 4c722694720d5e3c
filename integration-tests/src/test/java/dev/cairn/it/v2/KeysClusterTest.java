package dev.cairn.it.v2;

import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Programs;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests v2 on a cluster of three members of ours. */
@Timeout(300)
class KeysClusterTest {
    private static final int CLIENTS = 9;
    private static final int ROUNDS = 40;

    /** Shared by the tests that leave all members running. They use different keys. */
    private static ProcessCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = three(directory);
        cluster.awaitLeader();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static ProcessCluster three(Path directory) {
        return ProcessCluster.bootstrap(directory, ours(), ours(), ours());
    }

    private static V2Client client(ProcessCluster cluster, int member) {
        return new V2Client(cluster.member(member).clientUrl());
    }

    private interface Work {
        void run(V2Client client, int number);
    }

    private static void byMany(Work work) throws Exception {
        ExecutorService clients = Executors.newFixedThreadPool(CLIENTS);
        try {
            List<Future<?>> all = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                int number = i;
                all.add(clients.submit(() -> work.run(client(cluster, number % 3), number)));
            }
            for (Future<?> one : all) {
                one.get(200, TimeUnit.SECONDS);
            }
        } finally {
            clients.shutdownNow();
        }
    }

    private static JsonObject node(V2Client.Response response) {
        return JsonParser.parseString(response.body()).getAsJsonObject().getAsJsonObject("node");
    }

    @Test
    @MostlyWaits
    void shouldRemoveAnExpiredDirectoryWhileEtcdLeads(@TempDir Path directory) {
        try (ProcessCluster mixed = ProcessCluster.bootstrap(directory, Programs.real("etcd"), ours())) {
            mixed.makeLeader(0);
            assertThat(client(mixed, 1).put("/d", "dir=true&ttl=3").status()).isEqualTo(201);
            assertThat(client(mixed, 1).put("/d/x", "value=1").status()).isEqualTo(201);
            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(mixed.client(0).values("/_cairn/v2/keys/", "/_cairn/v2/keys0"))
                            .isEmpty());
        }
    }

    @Test
    void shouldLoseNoUpdateUnderConcurrentCompareAndSwap() throws Exception {
        assertThat(client(cluster, 0).put("/counter", "value=0").status()).isEqualTo(201);
        byMany((client, number) -> {
            for (int done = 0; done < ROUNDS; ) {
                JsonObject now = node(client.get("/counter?quorum=" + (number % 2 == 0)));
                if (now == null) {
                    // This member has not applied the first write yet.
                    continue;
                }
                int value = now.get("value").getAsInt();
                // Alternates between value and index; no value occurs twice.
                String condition = done % 2 == 0
                        ? "prevValue=" + value
                        : "prevIndex=" + now.get("modifiedIndex").getAsLong();
                V2Client.Response response = client.put("/counter?" + condition, "value=" + (value + 1));
                assertThat(response.status()).as(response.body()).isIn(200, 412);
                done += response.status() == 200 ? 1 : 0;
            }
        });
        assertThat(node(client(cluster, 0).get("/counter?quorum=true"))
                        .get("value")
                        .getAsInt())
                .isEqualTo(CLIENTS * ROUNDS);
    }

    @Test
    void shouldReportTheNodeThatEachConcurrentWriteHasReplaced() throws Exception {
        List<String> forms = List.of("value=%d", "prevExist=true&value=%d&ttl=900", "refresh=true&ttl=90%d");
        JsonObject before = node(client(cluster, 0).put("/shared", "value=0"));
        Map<Long, V2Client.Response> responses = new ConcurrentSkipListMap<>();
        byMany((client, number) -> {
            for (int i = 0; i < 9; i++) {
                V2Client.Response response =
                        client.put("/shared", forms.get(i / 3).formatted(10 * number + i));
                assertThat(response.status()).as(response.body()).isEqualTo(200);
                responses.put(response.index(), response);
            }
        });

        assertThat(responses).hasSize(CLIENTS * 9);
        for (V2Client.Response response : responses.values()) {
            JsonObject event = JsonParser.parseString(response.body()).getAsJsonObject();
            JsonObject replaced = event.getAsJsonObject("prevNode");
            // The remaining time depends on the moment of the request.
            replaced.remove("ttl");
            before.remove("ttl");
            assertThat(replaced).isEqualTo(before);
            before = node(response);
            boolean refresh = event.get("action").getAsString().equals("set") && before.has("ttl");
            if (!refresh) {
                V2Client.Wait wait = client(cluster, 1).await("/shared?wait=true&waitIndex=" + response.index());
                assertThat(wait.body().get(60, TimeUnit.SECONDS).strip())
                        .isEqualTo(response.body().strip());
            }
        }
    }

    @Test
    void shouldCreateUniqueInOrderKeys() throws Exception {
        byMany((client, number) -> {
            long last = 0;
            for (int i = 0; i < ROUNDS / 2; i++) {
                V2Client.Response response = client.send("POST", "/queue", "value=" + number);
                assertThat(response.status()).as(response.body()).isEqualTo(201);
                String key = node(response).get("key").getAsString();
                long name = Long.parseLong(key.substring("/queue/".length()));
                assertThat(name).isGreaterThan(last);
                last = name;
            }
        });
        JsonObject queue = node(client(cluster, 1).get("/queue?quorum=true&sorted=true"));
        assertThat(queue.getAsJsonArray("nodes")).hasSize(CLIENTS * (ROUNDS / 2));
        long created = 0;
        for (JsonElement one : queue.getAsJsonArray("nodes")) {
            long next = one.getAsJsonObject().get("createdIndex").getAsLong();
            assertThat(next).as("names rise as they were made").isGreaterThan(created);
            created = next;
        }
    }

    @Test
    void shouldCreateOnceAndKeepNoDirectoryBesideAFile() throws Exception {
        for (int round = 0; round < 10; round++) {
            String path = "/race" + round;
            List<Integer> files = java.util.Collections.synchronizedList(new ArrayList<>());
            List<Integer> trees = java.util.Collections.synchronizedList(new ArrayList<>());
            byMany((client, number) -> {
                // Some clients create a file, some a directory.
                boolean tree = number % 2 == 0;
                V2Client.Response response =
                        client.put(path + (tree ? "/in" + number : "") + "?prevExist=false", "value=1");
                if (response.status() == 201) {
                    (tree ? trees : files).add(number);
                }
            });
            assertThat(files.size() + (trees.isEmpty() ? 0 : 1))
                    .as("%s and %s", files, trees)
                    .isEqualTo(1);
        }
    }

    @Test
    void shouldCompleteAWaitAfterTheLeaderIsKilled(@TempDir Path directory) throws Exception {
        try (ProcessCluster own = three(directory)) {
            own.ctlUntilDone(0, "put", "ready", "1");
            int leader = own.awaitLeader();
            int waiting = (leader + 1) % 3;
            int writing = (leader + 2) % 3;
            V2Client.Response first = client(own, waiting).put("/watched/a", "value=1");
            V2Client.Wait next = client(own, waiting).await("/watched?wait=true&recursive=true");
            V2Client.Wait past =
                    client(own, waiting).await("/watched?wait=true&recursive=true&waitIndex=" + (first.index() + 1));
            own.member(leader).kill();
            await().atMost(Duration.ofSeconds(60))
                    .until(() ->
                            client(own, writing).put("/watched/b", "value=2").status() < 400);
            for (V2Client.Wait wait : List.of(next, past)) {
                JsonObject event = JsonParser.parseString(wait.body().get(60, TimeUnit.SECONDS))
                        .getAsJsonObject();
                assertThat(event.getAsJsonObject("node").get("key").getAsString())
                        .isEqualTo("/watched/b");
            }
        }
    }
}
