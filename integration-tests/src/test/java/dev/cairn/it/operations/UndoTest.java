package dev.cairn.it.operations;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.Target;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Keys;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import dev.cairn.etcdutl.history.KnownTimes;
import dev.cairn.etcdutl.history.Past;
import dev.cairn.etcdutl.history.UndoPlan;
import dev.cairn.etcdutl.history.UndoWriter;
import dev.cairn.etcdutl.history.UndoWriter.Outcome;
import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.cairnpb.RevisionTimesResponse;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: {@code etcdutl undo} and {@code log} keep the promises of {@code docs/operate/undo.md}, on Cairn and on etcd.
 */
@Timeout(300)
@SuppressWarnings("NullAway.Init") // Each test starts the server.
class UndoTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private ServerProcess server;
    private EtcdClient client;

    private void start(Path program, String... flags) {
        server = ServerProcess.start(program, directory.resolve("member"), flags);
        client = EtcdClient.builder().endpoints(server.target()).timeout(LIMIT).connect();
    }

    private String startWithBackups() throws IOException {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        start(Programs.ours(), "--backup-dir=" + backups);
        server.await("a full backup", LIMIT, () -> server.log().contains("took full backup"));
        return "--backups=" + backups;
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
    }

    private Command.Result tool(String line) {
        return Etcdutl.ours(
                (line + (line.contains("--endpoints") ? "" : " --endpoints=" + server.target())).split(" "));
    }

    /** The command that the output names after these words. */
    private static String printed(String output, String words) {
        return output.lines()
                .filter(line -> line.contains(words))
                .findAny()
                .orElseThrow()
                .replaceFirst(".*: etcdutl ", "");
    }

    private long revision() {
        return client.get(Query.key("any")).revision();
    }

    private Map<String, String> state(String prefix) {
        return client.scan(Query.prefix(prefix))
                .collect(Collectors.toMap(row -> row.key(), row -> Arrays.toString(row.bytes()) + row.lease()));
    }

    private void putMany(String prefix, int count, int valueBytes) {
        IntStream.range(0, count)
                .mapToObj(i -> Op.put(prefix + "%05d".formatted(i), new byte[valueBytes]))
                .gather(Gatherers.windowFixed(Math.min(100, 1_000_000 / valueBytes)))
                .forEach(puts -> client.commit(Txn.of(puts.toArray(Op[]::new))));
    }

    private void enableUsers() {
        Stream.of(
                        "user add root:r",
                        "user add app:secret",
                        "role add app",
                        "user grant-role app app",
                        "role grant-permission app readwrite /app/ --prefix",
                        "auth enable")
                .forEach(line -> server.ctl(line.split(" ")).success());
    }

    private void awaitArchive() {
        long revision = revision();
        server.await(
                "the archive",
                LIMIT,
                () -> server.page("/metrics").contains("cairn_backup_archive_revision " + revision + "\n"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldPlanKeepLaterWritesAndUndoItself(boolean onEtcd) {
        start(onEtcd ? Programs.real() : Programs.ours(), "--bcrypt-cost=4");
        long living = client.leases().grant(Duration.ofHours(1));
        long ended = client.leases().grant(Duration.ofHours(1));
        client.put(Op.put("/app/living", "x").withLease(living));
        client.put(Op.put("/app/ended", "x").withLease(ended));
        client.put("/app/conf", "a\nb\n\u001b[2J");
        client.put("/app/rewritten", "old");
        client.put("/app/finished", "job");
        long before = client.put("/app/" + Keys.of(new byte[] {10, -1}), new byte[] {0, -1});
        Map<String, String> wanted = state("/app/");
        client.delete(KeyRange.prefix("/app/"));
        client.leases().revoke(ended);
        client.put("/app/conf", "a\nc\n\u001b[2J");
        client.put("/app/new", "x");
        client.put("/apples", "x");

        enableUsers();
        EtcdClient anonymous = client;
        client = client.as("root", "r");
        String login = " --user=app:secret";

        assertThat(tool("log /app/" + login).success()).containsPattern(" " + (before + 1) + " +0 +6  /app/\\*");
        assertThat(tool("log /app/conf --diff" + login).success()).containsSubsequence("+b", "-b", "+c", "+%1B[2J");
        assertThat(tool("log /" + login).err()).contains("permission denied");
        assertThat(tool("undo / --to-revision=2" + login).err()).contains("permission denied");
        assertThat(tool("undo /app/ --to-revision=999" + login).err()).contains("has not reached");
        String plan = tool("undo /app/ --to-revision=" + before + login).success();
        assertThat(plan)
                .contains("4 deleted", "/app/%0A%FF", "1 changed", "1 created, to keep", "has ended: /app/ended")
                .doesNotContain("secret");
        assertThat(state("/app/")).hasSize(2);

        client.put("/app/rewritten", "later");
        client.put("/app/finished", "again");
        client.delete("/app/finished");
        Map<String, String> spoilt = state("/");
        Command.Result result = tool(printed(plan, "To carry this out") + " --password=secret");
        assertThat(result.out())
                .contains("3 written, at once", "written after the plan: /app/finished, /app/rewritten");
        assertThat(result.exit()).isEqualTo(2);
        wanted.keySet().removeAll(List.of("/app/ended", "/app/finished", "/app/rewritten"));
        assertThat(state("/"))
                .containsAllEntriesOf(wanted)
                .containsKeys("/app/new", "/apples")
                .hasSize(6);

        tool(printed(result.out(), "To undo this") + " --password=secret --yes").success();
        assertThat(state("/")).isEqualTo(spoilt);
        assertThat(tool("undo /app/ --to-time=1h" + login).err()).contains("--backups");
        client = anonymous;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWriteInPartsWithinTheLimitsOfTheServer(boolean onEtcd) {
        start(onEtcd ? Programs.real() : Programs.ours(), "--max-txn-ops=100");
        putMany("/app/small", 1000, 10);
        putMany("/app/large", 4, 900_000);
        Map<String, String> wanted = state("/");
        long before = revision();
        client.delete(KeyRange.prefix("/app/"));
        assertThat(tool("log --since=" + (before + 1) + " -w json").success())
                .contains("\"deletions\":1004,\"prefix\":\"/app/\"");
        JsonObject report = JsonParser.parseString(
                        tool("undo /app/ --yes -w json --to-revision=" + before).success())
                .getAsJsonObject();
        assertThat(report.getAsJsonObject("result")
                        .getAsJsonObject("written")
                        .get("count")
                        .getAsInt())
                .isEqualTo(1004);
        assertThat(state("/")).isEqualTo(wanted);
    }

    @Test
    void shouldReachEachRandomStateFromHistoryAndFromBackups() throws Exception {
        String backups = startWithBackups();
        Seed.forEach(1, random -> {
            Map<String, Map<String, String>> points = new LinkedHashMap<>();
            for (int step = 1; step <= 200; step++) {
                String key = "/" + random.nextInt(2) + "/" + Keys.of(new byte[] {(byte) (16 * random.nextInt(16))});
                switch (random.nextInt(12)) {
                    case 0 -> client.delete(KeyRange.between(key, "/2"));
                    case 1, 2 -> client.delete(key);
                    default -> client.put(key, new byte[random.nextInt(3)]);
                }
                if (step % 40 == 0) {
                    points.put("--to-revision=" + revision(), state("/0/"));
                    points.put("--to-time=" + Instant.now(), state("/0/"));
                    // Times are exact to a millisecond.
                    Instant next = Instant.now().plusMillis(2);
                    server.await("a later time", LIMIT, () -> Instant.now().isAfter(next));
                }
            }
            Map<String, String> others = state("/1/");
            String log = tool("log --depth=0 --until=" + revision()).success();
            long last = revision();
            for (String source : List.of("the cluster's history", "the backups")) {
                points.forEach((point, wanted) -> {
                    assertThat(tool("undo /0/ --delete-new --yes " + point + " " + backups)
                                    .success())
                            .contains(source);
                    assertThat(state("/0/")).isEqualTo(wanted);
                });
                assertThat(tool("log --depth=0 --since=1h --until=" + last + " " + backups)
                                .success())
                        .isEqualTo(log);
                client.put("/2", "so that all points are compacted");
                client.compact(revision());
                awaitArchive();
            }
            assertThat(state("/1/")).isEqualTo(others);
            assertThat(tool("log --depth=0 --since=1h --until=" + last + " " + backups)
                            .success())
                    .isEqualTo(log);
        });
    }

    @Test
    void shouldTakeATimeBeforeTheBeginningOfTheCluster() throws IOException {
        String backups = startWithBackups();
        Command.Result empty = tool("log --since=1h " + backups);
        assertThat(empty.success() + empty.err()).contains("Nothing has changed");
        client.put("/app/key", "value");
        awaitArchive();
        assertThat(tool("log --since=1h " + backups).success()).contains("/app/key");
        assertThat(tool("undo /app/ --to-time=1h " + backups).err())
                .contains("oldest")
                .doesNotContain("Exception");
    }

    @Test
    void shouldRefuseDamagedBackupsAndThoseOfAnotherCluster() throws IOException {
        String backups = startWithBackups();
        client.put("/app/key", "the first value");
        awaitArchive();
        long before = client.put("/app/key", "the second value");
        client.compact(client.put("/app/key", "the mistake"));
        awaitArchive();
        String branch;
        String undo = "undo /app/ --yes --to-revision=" + before + " " + backups;
        try (ServerProcess other = ServerProcess.start(Programs.real(), directory.resolve("other"))) {

            Stream.of("put a 1", "put a 2", "put a 3", "compact 4", "put a 4")
                    .forEach(line -> other.ctl(line.split(" ")).success());
            assertThat(tool("log --backups=" + directory.resolve("missing") + " --endpoints=" + other.target())
                            .success())
                    .contains("unknown");
            String refusal = tool(undo + " --endpoints=" + other.target()).err();
            assertThat(refusal).contains("another cluster");
            branch = refusal.replaceFirst("(?s).*--branch=(\\w+).*", "$1");
            assertThat(tool("log --depth=0 --branch=" + branch + " " + backups + " --endpoints=" + other.target())
                            .success())
                    .containsPattern(" " + before + " +1 +0  /app/key");
        }

        try (Stream<Path> files = Files.walk(directory.resolve("backups"))) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".log")).toList()) {
                Files.writeString(file, Files.readString(file, ISO_8859_1).replace("second", "sec0nd"), ISO_8859_1);
            }
        }
        assertThat(tool(undo).err()).contains("checksum");
        Command.Result log = tool("log --since=2 --branch=" + branch + " " + backups);
        assertThat(log.out() + log.err()).contains("checksum");

        assertThat(client.get("/app/key").orElseThrow().value()).isEqualTo("the mistake");
    }

    /** The new cluster has the same ID and revisions, as after a restore with etcd's tool. */
    @Test
    void shouldRefuseTheBackupsOfADiscardedHistory() throws IOException {
        String backups = startWithBackups();
        IntStream.range(0, 4).forEach(_ -> client.put("/app/key", "discarded"));
        awaitArchive();
        server.kill();
        server.withoutData().withFlags("--backup-dir=").start();
        Stream.of("put /app/key good", "put /app/key good", "del /app/key", "put /other 1", "put /other 2")
                .forEach(line -> server.ctl(line.split(" ")).success());
        // The archive ends at revision 5, so it first differs from the history, and then does not reach it.
        for (String compacted : List.of("4", "6")) {
            server.ctl("compact", compacted).success();
            assertThat(tool("undo /app/ --to-revision=3 --yes " + backups).err())
                    .contains("before a restore");
        }
    }

    @Test
    void shouldWriteTheOtherKeysIfOneIsRefused() {
        start(Programs.real(), "--bcrypt-cost=4");
        long lease = client.leases().grant(Duration.ofHours(1));
        client.put(Op.put("/other", "x").withLease(lease));
        client.put(Op.put("/app/leased", "x").withLease(lease));
        client.put("/app/large", new byte[(3 << 19) - 40]);
        long before = client.put("/app/small", "x");
        client.delete(KeyRange.prefix("/app/"));
        enableUsers();
        Command.Result result = tool("undo /app/ --yes --user=app:secret --to-revision=" + before);
        assertThat(result.out()).contains("1 written", "2 refused", "/app/large, /app/leased");
        assertThat(result.exit()).isOne();
    }

    @Test
    void shouldCountExactlyAtAQuotaAndAfterASignalAndGoOn() {
        start(Programs.ours());
        putMany("/app/", 30_000, 10);
        long before = revision();
        client.delete(KeyRange.prefix("/app/"));
        tool("quota set /app/ --max-keys=300").success();
        Command.Result refused = tool("undo /app/ --yes --to-revision=" + before);
        assertThat(refused.out()).contains("256 written", "29744 not done");
        assertThat(refused.err()).contains("quota");
        tool("quota delete /app/").success();

        String again = printed(refused.out(), "To go on");
        Command running = Command.start(Stream.concat(
                        Stream.of(Programs.ours().resolveSibling("etcdutl").toString()), Stream.of(again.split(" ")))
                .toList());
        server.await("more keys", LIMIT, () -> client.count(KeyRange.prefix("/app/")) > 256);
        String stopped = running.stop(LIMIT).out();
        long present = client.count(KeyRange.prefix("/app/"));
        assertThat(stopped).contains("256 were already", (present - 256) + " written");

        tool(again).success();
        assertThat(client.count(KeyRange.prefix("/app/"))).isEqualTo(30_000);
    }

    /** Before a transaction, another client writes or a lease ends. The request or its response may be lost. */
    @Test
    void shouldCountExactlyWhileResponsesAreLostAndOthersWrite() throws Exception {
        start(Programs.ours());
        Seed.forEach(5, random -> {
            String prefix = "/" + random.nextLong() + "/";
            long lease = client.leases().grant(Duration.ofHours(1));
            putMany(prefix, 600, 1);
            long before = client.put(Op.put(prefix + "leased", "x").withLease(lease));
            client.delete(KeyRange.prefix(prefix));
            Set<String> foreign = new HashSet<>();
            AtomicBoolean hasJustFailed = new AtomicBoolean();
            EtcdClient flaky = (EtcdClient) Proxy.newProxyInstance(
                    EtcdClient.class.getClassLoader(), new Class<?>[] {EtcdClient.class}, (_, method, arguments) -> {
                        boolean writes = method.getName().equals("commit")
                                && !((Txn) arguments[0]).conditions().isEmpty();
                        String key = prefix + "%05d".formatted(random.nextInt(600));
                        if (writes && client.get(key).isEmpty()) {
                            client.put(key, "foreign");
                            foreign.add(key);
                        }
                        int fault = writes && random.nextInt(3) == 0 && !hasJustFailed.getAndSet(true)
                                ? 1 + random.nextInt(2)
                                : 0;
                        try {
                            Object result = fault == 1 ? null : method.invoke(client, arguments);
                            if (fault > 0) {
                                throw new EtcdException(EtcdException.Reason.OUTCOME_UNKNOWN, "lost");
                            }
                            hasJustFailed.compareAndSet(
                                    result instanceof TxnResult done && writes && done.succeeded(), false);
                            return result;
                        } catch (InvocationTargetException e) {
                            throw e.getCause();
                        }
                    });
            Past past = new Past(
                    client,
                    revision(),
                    new KnownTimes(RevisionTimesResponse.getDefaultInstance(), revision()),
                    null,
                    directory);
            try (UndoPlan plan = UndoPlan.of(
                    past, _ -> {}, ByteString.copyFromUtf8(prefix), new Target.AtRevision(before), revision(), false)) {
                client.leases().revoke(lease);
                UndoWriter writer = new UndoWriter(flaky, plan);
                writer.run(() -> false, (_, _, _) -> {});
                assertThat(writer.tally(Outcome.CONFLICT).count()).isEqualTo(foreign.size());
                assertThat(writer.tally(Outcome.WRITTEN).count()).isEqualTo(600 - foreign.size());
                assertThat(writer.tally(Outcome.LEASE_ENDED).count()).isOne();
            }
            assertThat(state(prefix)).hasSize(600);
            assertThat(foreign)
                    .allMatch(key -> client.get(key).orElseThrow().value().equals("foreign"));
        });
    }
}
