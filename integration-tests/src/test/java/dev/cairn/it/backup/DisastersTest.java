package dev.cairn.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.backup.archive.Target;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.files.Directories;
import dev.cairn.it.cluster.QuickElection;
import dev.cairn.it.crash.DataFiles;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Seed;
import dev.cairn.testing.Volume;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: whichever disasters follow each other within a minute, no revision repeats, no empty cluster begins, every
 * write up to the chosen point is there, and the backups go on. Method: one member, and a model of its keys.
 */
@Timeout(600)
class DisastersTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final List<FailPoint> KILLS =
            List.of(FailPoint.RECOVER_BEFORE_STAGE, FailPoint.RECOVER_BEFORE_COMMIT, FailPoint.RECOVER_BEFORE_EXCHANGE);

    private enum Way {
        RECOVER,
        /** From the directory as it was before the cluster's first start. */
        RECOVER_UNSTARTED,
        /** From the directory as it was before the cluster's last write. */
        RECOVER_STALE,
        RESTORE_POINT,
        /** From the first exported file, onto an empty disk. */
        RESTORE_OLD_FILE
    }

    private record Export(Path file, List<String> keys) {}

    @TempDir
    Path directory;

    private final List<String> keys = new ArrayList<>();
    private final List<Export> exports = new ArrayList<>();
    private Path backups;
    private Path settings;
    private ServerProcess server;
    private long seen;
    private int disasters;

    @BeforeEach
    void prepare() throws IOException {
        backups = Files.createDirectory(directory.resolve("backups"));
        server = ServerProcess.prepare(
                        Programs.ours(), directory.resolve("m"), QuickElection.and("--backup-dir=" + backups))
                .reserve();
        settings = Files.write(
                directory.resolve("etcd.yml"),
                List.of(
                        "name: default",
                        "data-dir: " + server.dataDirectory(),
                        "initial-advertise-peer-urls: " + server.peerUrl(),
                        "backup-dir: " + backups));
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void shouldComeThroughKnownDisasters() throws IOException {
        suffer(Way.RESTORE_POINT, null);
        suffer(Way.RECOVER_UNSTARTED, FailPoint.RECOVER_BEFORE_EXCHANGE);
        suffer(Way.RESTORE_OLD_FILE, FailPoint.RECOVER_BEFORE_STAGE);
        startAndCheck();
    }

    @Test
    @Tag("generated")
    void shouldComeThroughRandomDisasters() {
        Seed.forEach(1, random -> {
            suffer(Way.RESTORE_POINT, null);
            for (int i = 0; i < Volume.of(12); i++) {
                FailPoint kill = random.nextBoolean() ? KILLS.get(random.nextInt(KILLS.size())) : null;
                suffer(Way.values()[random.nextInt(Way.values().length)], kill);
            }
            startAndCheck();
        });
    }

    /** Runs the cluster for a while, and brings it back. It is stopped before and after. */
    private void suffer(Way way, @Nullable FailPoint kill) throws IOException {
        Path data = server.dataDirectory();
        Path copy = directory.resolve("copy-" + ++disasters);
        if (way == Way.RECOVER_UNSTARTED) {
            DataFiles.copy(data, copy);
        }
        startAndCheck();
        long point = seen;
        List<String> keysOfPoint = List.copyOf(keys);
        if (way == Way.RECOVER_STALE) {
            server.terminate(LIMIT);
            DataFiles.copy(data, copy);
            server.start();
        }
        write();
        server.kill();
        if (Files.exists(copy) || way == Way.RESTORE_OLD_FILE) {
            Directories.deleteTree(data);
        }
        if (Files.exists(copy)) {
            Files.move(copy, data);
        }
        switch (way) {
            case RECOVER, RECOVER_UNSTARTED, RECOVER_STALE ->
                run(kill, "recover", "--yes", data.toString(), "--backups=" + backups);
            case RESTORE_POINT -> {
                Path file = directory.resolve(disasters + ".db");
                run(null, "backup", "export", backups.toString(), file.toString(), "--to-revision=" + point);
                exports.add(new Export(file, keysOfPoint));
                restore(exports.getLast(), kill);
            }
            case RESTORE_OLD_FILE -> restore(exports.getFirst(), kill);
        }
    }

    private void restore(Export export, @Nullable FailPoint kill) throws IOException {
        run(kill, "member", "restore", export.file().toString(), "--config-file=" + settings);
        keys.clear();
        keys.addAll(export.keys());
    }

    /** Runs the tool to its end, after a first run that is killed at the fail point. */
    private void run(@Nullable FailPoint kill, String... arguments) throws IOException {
        if (kill != null) {
            boolean hadData = Files.exists(server.dataDirectory());
            List<String> command = Stream.concat(
                            Stream.of(Programs.ours().resolveSibling("etcdutl").toString()), Stream.of(arguments))
                    .toList();
            Command.Result killed = Command.start(
                            command, Map.of("GOFAIL_FAILPOINTS", kill.etcdName() + "=panic"), directory)
                    .input("")
                    .await(LIMIT);
            assertThat(killed.err()).contains("failpoint panic");
            if (!hadData) {
                assertThat(server.tryStart(LIMIT))
                        .as("the reason for which no empty cluster begins")
                        .isNotNull();
                assertThat(server.log())
                        .containsPattern("restore of the data directory was (interrupted|not finished)");
            }
        }
        Etcdutl.ours(arguments).success();
    }

    private void startAndCheck() {
        server.start();
        try (StubClient client = StubClient.retrying(server)) {
            assertThat(client.revision())
                    .as("the revision after disaster %d", disasters)
                    .isGreaterThan(seen);
            assertThat(client.values("key/", "key0")).containsExactlyInAnyOrderElementsOf(keys);
        }
        write();
        assertThat(Etcdutl.ours("backup", "verify", backups.toString()).success())
                .startsWith("restored revision " + seen);
    }

    private void write() {
        String key = "key/" + seen;
        try (StubClient client = StubClient.retrying(server)) {
            seen = client.put(key, key);
        }
        keys.add(key);
        new Backups(backups).awaitReached(new Target.AtRevision(seen), server);
    }
}
