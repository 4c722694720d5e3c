package dev.cairn.it.javaclient;

import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.Event;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.Watch;
import dev.cairn.client.WatchOption;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What large jobs of the remote client cost etcd. */
@Timeout(180)
class ClientLoadTest {
    private static final Duration LIMIT = ClientSuite.LIMIT;

    private ServerProcess server;
    private EtcdClient client;

    @BeforeEach
    void start(@TempDir Path directory) {
        server = ServerProcess.start(real(), directory, "--max-txn-ops=1000");
        client = EtcdClient.builder()
                .endpoints(server.clientUrl())
                .timeout(LIMIT)
                .connect();
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
    }

    private void fill(int thousands) {
        for (int batch = 0; batch < thousands; batch++) {
            String prefix = "/sessions/of-a-user-" + batch + "-";
            client.commit(Txn.of(IntStream.range(0, 1000)
                    .mapToObj(i -> Op.put(prefix + i, ""))
                    .toArray(Op[]::new)));
        }
    }

    private long count(String metric, String method) {
        String series = "grpc_server_" + metric + "_total{grpc_method=\"" + method + "\"";
        return server.page("/metrics")
                .lines()
                .filter(line -> line.startsWith(series))
                .mapToLong(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
    }

    @Test
    void shouldReadSmallKeysInFewPages() {
        fill(10);
        long before = count("started", "Range");
        assertThat(client.cache("/sessions/").view().keyValues().size()).isEqualTo(10_000);
        assertThat(client.scan(Query.prefix("/sessions/")).count()).isEqualTo(10_000);
        assertThat(count("started", "Range") - before)
                .as("two pages each, and perhaps a retry")
                .isBetween(4L, 9L);
    }

    @Test
    @MostlyWaits
    void shouldRenewManyLeasesWithFewCalls() {
        IntStream.range(0, 300).forEach(i -> client.lease());
        await().atMost(LIMIT).until(() -> count("msg_sent", "LeaseKeepAlive") >= 600);
        long calls = count("started", "LeaseKeepAlive") + count("started", "MemberList");
        // Without sharing, each renewal takes two calls. During a stall, a batch spreads over more streams.
        assertThat(calls).isLessThan(count("msg_sent", "LeaseKeepAlive") * 3 / 2);
    }

    /** etcd would take minutes to cut these events into fragments. */
    @Test
    void shouldWatchALargeDeletion() throws Exception {
        fill(80);
        Watch<List<Event>> watch = client.watch(KeyRange.prefix("/sessions/"));
        client.delete(KeyRange.prefix("/sessions/"));
        assertThat(watch.poll(LIMIT).map(List::size)).contains(80_000);
    }

    /** etcd sends up to 1000 revisions of history in one response, whatever their size. */
    @Test
    void shouldAskForFragmentsOfAResponseThatIsTooLarge() throws Exception {
        List<Long> written = Stream.generate(() -> client.put("/large", new byte[1 << 20]))
                .limit(34)
                .toList();
        Watch<List<Event>> watch = client.watch(KeyRange.key("/large"), 1, WatchOption.PREVIOUS_VALUES);
        for (long revision : written) {
            assertThat(watch.take().get(0).revision()).isEqualTo(revision);
        }
    }
}
