package dev.cairn.it.crash;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: {@code --force-new-cluster} refuses a log that ends before the store, as etcd does. Method: put an older copy
 * of the log back, as a restore of only one of two volumes would.
 */
@Timeout(120)
class ShortLogTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    @Test
    void shouldRefuseToForceANewClusterFromALogThatEndsBeforeTheStore() throws IOException {
        assertThat(refusal(Programs.real("etcd"), "real")).contains("exceeds the last WAL entry index");
        assertThat(refusal(Programs.ours(), "ours")).contains("acknowledged entries are missing from the log");
    }

    private String refusal(Path program, String name) throws IOException {
        try (ServerProcess server = ServerProcess.start(program, directory.resolve(name))) {
            Path segment = server.dataDirectory().resolve("member/wal/0000000000000000-0000000000000000.wal");
            put(server);
            Path older = Files.copy(segment, directory.resolve(name + ".wal"));
            put(server);
            server.terminate(LIMIT);
            Files.move(older, segment, StandardCopyOption.REPLACE_EXISTING);

            assertThat(server.withFlags("--force-new-cluster").tryStart(LIMIT)).isNotNull();
            assertThat(server.awaitEnd(LIMIT)).as("exit code of %s", name).isEqualTo(1);
            return server.logTail();
        }
    }

    private static void put(ServerProcess server) {
        server.ctl("put", "key", "value").success();
    }
}
