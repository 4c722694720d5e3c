package dev.cairn.it.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.files.DiskReserve;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.storage.snapshot.DatabaseWriter;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a restore that is killed leaves nothing that could be mistaken for a member, and does not affect the next
 * restore. Method: restores a large database and kills the process after different amounts of it have been written.
 */
@Timeout(300)
class RestoreCrashTest {
    private static final Duration LIMIT = Duration.ofSeconds(120);
    private static final int KEYS = 20_000;
    private static final int VALUE_BYTES = 6_000;

    @TempDir
    Path directory;

    private Path file = Path.of("");

    /** A database with {@link #KEYS} keys, in etcd's format. */
    private static final class Content implements TableSource {
        @Override
        public void visit(Visitor visitor) throws IOException {
            Random random = new Random(7);
            byte[] value = new byte[VALUE_BYTES];
            visitor.bucket("key");
            for (int i = 0; i < KEYS; i++) {
                random.nextBytes(value);
                long revision = i + 2L;
                KeyValue pair = KeyValue.newBuilder()
                        .setKey(ByteString.copyFromUtf8("key-" + i))
                        .setCreateRevision(revision)
                        .setModRevision(revision)
                        .setVersion(1)
                        .setValue(ByteString.copyFrom(value))
                        .build();
                visitor.pair(EtcdRevision.encode(revision), pair.toByteArray());
            }
            visitor.bucket("meta");
            visitor.pair("storageVersion".getBytes(StandardCharsets.UTF_8), "3.7.0".getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public long bytes() {
            return (long) KEYS * VALUE_BYTES;
        }
    }

    @BeforeEach
    void writeDatabase() throws IOException {
        file = directory.resolve("large.db");
        DatabaseWriter.write(new Content(), file, DiskReserve.none(), WorkProgress.UNSEEN);
    }

    private List<String> restore(Path target, String... more) {
        List<String> command = new ArrayList<>(List.of(
                Programs.ours().resolveSibling("etcdutl").toString(),
                "snapshot",
                "restore",
                file.toString(),
                "--skip-hash-check",
                "--data-dir=" + target));
        command.addAll(List.of(more));
        return command;
    }

    private static long length(Path path) {
        try {
            return Files.size(path);
        } catch (IOException e) {
            return 0;
        }
    }

    @Test
    @Tag("long")
    @Tag("crashes")
    void shouldLeaveNothingThatLooksFinishedWhenItIsKilled() throws Exception {
        ServerProcess server = ServerProcess.prepare(Programs.ours(), directory.resolve("server"))
                .reserve();
        Path target = server.dataDirectory();
        String[] flags = {
            "--initial-cluster=default=" + server.peerUrl(), "--initial-advertise-peer-urls=" + server.peerUrl()
        };
        long whole = length(file);
        int killedMidway = 0;
        for (int eighth = 0; eighth < 8; eighth++) {
            long least = whole * eighth / 8;
            Command running = Command.start(restore(target, flags));
            await().pollInterval(Duration.ofMillis(1))
                    .atMost(LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                    .until(() -> Files.exists(target.resolve("member"))
                            || length(target.resolve("member.restoring/snap/db")) > least);
            running.kill();
            running.await(LIMIT);
            if (Files.exists(target.resolve("member"))) {
                // The restore finished before the kill, so it has to be complete; the last restore verifies this.
                Files.move(target, directory.resolve("quick-" + eighth));
                continue;
            }
            killedMidway++;
            assertThat(target.resolve("member.restoring")).exists();
        }
        assertThat(killedMidway).isPositive();
        try (server) {
            Command.run(restore(target, flags), LIMIT).success();
            assertThat(target.resolve("member.restoring")).doesNotExist();
            server.start();
            assertThat(server.ctl("get", "", "--prefix", "--count-only", "-w", "fields")
                            .success())
                    .contains("\"Count\" : " + KEYS);
        }
    }

    @Test
    void shouldRefuseASecondRestoreOfTheSameDirectory() throws Exception {
        Path target = directory.resolve("data");
        Command first = Command.start(restore(target, "--bump-revision=0"));
        await().pollInterval(Duration.ofMillis(1))
                .atMost(LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .until(() -> length(target.resolve("member.restoring/snap/db")) > 0);
        Command.Result second = Command.run(restore(target), LIMIT);
        assertThat(second.exit()).isEqualTo(1);
        // Depending on the timing, it finds the other restore running or finished.
        assertThat(second.err()).containsAnyOf("another restore is creating", "not empty or could not be read");
        first.input("").await(LIMIT).success();
        assertThat(Command.run(
                                List.of(
                                        Programs.real("etcdutl").toString(),
                                        "snapshot",
                                        "status",
                                        target.resolve("member/snap/db").toString()),
                                LIMIT)
                        .success())
                .contains(" " + (KEYS + 1) + ", " + KEYS + ",");
    }
}
