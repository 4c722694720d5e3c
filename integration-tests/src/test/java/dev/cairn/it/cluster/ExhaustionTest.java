package dev.cairn.it.cluster;

import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.KvRequests.txnOf;
import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.RandomAccessFile;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: a member that runs out of descriptors, disk, heap or room in its log's pipe goes on serving. */
@Timeout(300)
class ExhaustionTest {
    @TempDir
    Path directory;

    @Test
    void shouldKeepDescriptorsForItsFiles() throws Exception {
        List<Socket> idle = new ArrayList<>();
        try (ServerProcess server = ServerProcess.prepare(ours(), directory, "--snapshot-count=50")
                .through("sh", "-c", "ulimit -n 300 && exec \"$@\"", "-")) {
            server.start();
            try (StubClient client = StubClient.retrying(server)) {
                client.put("before", "v");
                for (int i = 0; i < 350; i++) {
                    idle.add(new Socket("127.0.0.1", server.clientPort()));
                }
                assertThat(idle.get(idle.size() - 1).getInputStream().read())
                        .as("the end of the last connection")
                        .isNegative();
                int logged = server.log().length();
                client.putMany("key", 200);
                server.await("a snapshot", LIMIT, () -> server.log().indexOf("saved snapshot", logged) > 0);
                assertThat(server.log()).contains("file descriptors are running out");
            } finally {
                for (Socket socket : idle) {
                    socket.close();
                }
            }
            server.await(
                    "room for a connection", LIMIT, () -> server.ctl("get", "a").exit() == 0);
        }
    }

    @Test
    void shouldRefuseADefragmentationThatDoesNotFitAndRepeatOneThatDoes() throws Exception {
        MountNamespace.assumeAvailable(directory);
        Path disk = Files.createDirectory(directory.resolve("data"));
        List<String> launcher = MountNamespace.command("-t tmpfs -o size=250m,mode=700", disk);
        try (ServerProcess server = ServerProcess.prepare(ours(), directory).through(launcher.toArray(String[]::new))) {
            server.start();
            try (StubClient client = StubClient.retrying(server)) {
                putMegabytes(client, "a", 30);
                for (int i = 0; i < 6; i++) {
                    server.ctl("--command-timeout=60s", "defrag").success();
                }
                putMegabytes(client, "b", 50);
                Command.Result refused = server.ctl("--command-timeout=60s", "defrag");
                assertThat(refused.err()).contains("no space left on device");
                putMegabytes(client, "c", 2);
            }
        }
    }

    @Test
    void shouldNameTheDiskThatARestoreWouldFill() throws Exception {
        MountNamespace.assumeAvailable(directory);
        Path snapshot = directory.resolve("snapshot.db");
        try (ServerProcess server = ServerProcess.prepare(ours(), directory)) {
            server.start();
            try (StubClient client = StubClient.retrying(server)) {
                putMegabytes(client, "a", 10);
            }
            server.ctl("snapshot", "save", snapshot.toString()).success();
        }
        Path disk = Files.createDirectory(directory.resolve("disk"));

        assertThat(restoreOnto(disk, "8m", snapshot).err())
                .containsPattern(Pattern.quote(disk.toString()) + "\\S*: no space left on device");
        restoreOnto(disk, "80m", snapshot).success();
    }

    private static Command.Result restoreOnto(Path disk, String size, Path snapshot) {
        String etcdutl = ours().resolveSibling("etcdutl").toString();
        String[] restore = {etcdutl, "snapshot", "restore", snapshot.toString(), "--data-dir=" + disk.resolve("data")};
        return Command.run(MountNamespace.command("-t tmpfs -o size=" + size, disk, restore), LIMIT);
    }

    private static void putMegabytes(StubClient client, String prefix, int count) {
        byte[] value = new byte[1 << 20];
        SplittableRandom random = new SplittableRandom(prefix.hashCode());
        for (int i = 0; i < count; i++) {
            random.nextBytes(value);
            client.put(prefix + i, ByteString.copyFrom(value));
        }
    }

    @Test
    void shouldRefuseLeasedKeysBeforeTheHeapIsFull() {
        try (ServerProcess server = ServerProcess.prepare(ours(), directory).withJavaOptions("-Xmx100m")) {
            server.start();

            try (StubClient client = StubClient.retrying(server)) {
                long lease = client.grant(3600);
                assertThatThrownBy(() -> {
                            for (int batch = 0; batch < 4000; batch++) {
                                var ignored = client.kv().txn(leasedKeys(batch, lease));
                            }
                        })
                        .hasMessageContaining("not enough memory for more leases or leased keys");
                client.put("without a lease", "v");
                client.revoke(lease);
                client.put("again", "v", client.grant(60));
                assertThat(server.log()).doesNotContain("OutOfMemoryError");
            }
        }
    }

    private static TxnRequest leasedKeys(int batch, long lease) {
        return txnOf(IntStream.range(0, 125)
                        .mapToObj(i -> putOf("/events/" + batch + "/" + i, "").setLease(lease)))
                .build();
    }

    @Test
    void shouldDropLogLinesThatNobodyReadsAndSayHowMany() throws IOException {
        Path fifo = directory.resolve("fifo");
        Command.run(List.of("mkfifo", fifo.toString()), LIMIT).success();
        // Opened for writing too, so that the opening does not wait for the server.
        try (RandomAccessFile pipe = new RandomAccessFile(fifo.toFile(), "rw");
                ServerProcess server = ServerProcess.start(
                        ours(), directory, "--log-outputs=stderr," + fifo, "--warning-apply-duration=1ns");
                StubClient client = StubClient.retrying(server)) {
            String longKey = "k".repeat(30_000);
            server.await("3 MB of log", LIMIT, () -> {
                for (int i = 0; i < 50; i++) {
                    client.put(longKey, "v");
                }
                return server.log().length() > 3 << 20;
            });
            assertThat(server.page("/livez")).isEqualTo("200 ok");
            BufferedReader lines = new BufferedReader(
                    new InputStreamReader(new FileInputStream(pipe.getFD()), StandardCharsets.UTF_8));
            assertThat(lines.lines()
                            .filter(line -> line.contains("dropped log lines"))
                            .findFirst()
                            .orElseThrow())
                    .containsPattern("\"lines\":[1-9]");
        }
    }
}
