package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.FakeClock;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Goal: a frozen volume stops only writes, and a wall clock that is set back stops nothing. */
@Tag("long")
@Tag("faults")
@EnabledOnOs(OS.LINUX)
@Timeout(300)
class HostTroubleTest {
    @TempDir
    Path directory;

    private static Command.Result run(String... command) {
        return Command.run(List.of(command), LIMIT);
    }

    private static String ctl(ServerProcess server, String... arguments) {
        return server.ctl(arguments).success();
    }

    /** The volume is an image that the test mounts. It also holds the log and the audit file. */
    @Test
    void shouldReadAndAnswerProbesWhileItsVolumeIsFrozen() throws IOException {
        String image = directory.resolve("image").toString();
        String volume = Files.createDirectory(directory.resolve("data")).toString();
        String mount = "truncate -s 400M \"$0\" && mkfs.ext4 -q \"$0\" && mount -o loop \"$0\" \"$1\"";
        assumeTrue(run("sh", "-c", mount, image, volume).exit() == 0, "Skipped: needs a loop mount");
        try (ServerProcess server = ServerProcess.start(
                ours(), directory, "--log-outputs=stderr," + volume + "/log", "--audit-log=" + volume + "/audit")) {
            ctl(server, "put", "k", "v");
            run("fsfreeze", "--freeze", volume).success();
            try {
                assertReadable(server);
                assertThat(ctl(server, "get", "k", "--print-value-only")).isEqualTo("v\n");
                Command.Result put = server.ctl("--command-timeout=1s", "put", "x", "y");
                assertThat(put.exit()).isNotZero();
                server.await("the stall", LIMIT, () -> server.log().contains("loop makes no progress"));
                assertReadable(server);
            } finally {
                run("fsfreeze", "--unfreeze", volume).success();
            }
            server.await("readiness", LIMIT, () -> server.page("/readyz").startsWith("200"));
            ctl(server, "put", "k", "w");
        } finally {
            run("umount", "--lazy", volume).success();
        }
    }

    private static void assertReadable(ServerProcess server) {
        for (String page : List.of("/livez", "/health?serializable=true", "/metrics", "/version", "/debug/vars")) {
            assertThat(server.page(page)).as(page).startsWith("200");
        }
        assertThat(ctl(server, "get", "k", "--consistency=s", "--print-value-only"))
                .isEqualTo("v\n");
        assertThat(ctl(server, "get", "", "--prefix", "--consistency=s")).contains("k\nv\n");
        assertThat(ctl(server, "endpoint", "status")).contains(server.target());
    }

    @Test
    void shouldAddAMemberAfterItsClockWasSetBack() throws IOException {
        Path clock = Files.writeString(directory.resolve("clock"), "+1h\n");
        try (ProcessCluster cluster = ProcessCluster.unstarted(directory, List.of(), ours(), ours())) {
            cluster.member(0).withVariables(FakeClock.variables(clock));
            cluster.start(0, 1);
            cluster.ctlUntilDone(0, "put", "k", "v");

            Files.writeString(clock, "+0h\n", StandardOpenOption.WRITE);

            // The strict check asks for five seconds of connection, which is longer than the library caches the time.
            cluster.changeUntilDone(0, "member", "add", "m2", "--learner", "--peer-urls=http://127.0.0.1:1");
            assertThat(cluster.ctlUntilDone(0, "member", "list")).hasLineCount(3);
        }
    }
}
