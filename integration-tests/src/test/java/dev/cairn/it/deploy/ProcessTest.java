package dev.cairn.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Goal: scripts find the process by etcd's name, and the signals that etcd ignores do not end it. */
@EnabledOnOs(OS.LINUX)
@Timeout(180)
@OwnProcesses("sends signals")
class ProcessTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    /** USR1, USR2, PIPE, ALRM, CHLD, CONT, and all from URG to PWR. */
    private static final int[] IGNORED = {10, 12, 13, 14, 17, 18, 23, 24, 25, 26, 27, 28, 29, 30};

    @TempDir
    Path directory;

    @Test
    void shouldHaveTheNameOfEtcdAndIgnoreTheSameSignals() throws IOException {
        for (Path program : List.of(Programs.ours(), Programs.real("etcd"))) {
            try (ServerProcess server = ServerProcess.start(
                    program, Files.createTempDirectory(directory, "member"), "--election-timeout=500")) {
                Path process = Path.of("/proc/" + server.pid());
                assertThat(process.resolve("comm")).content().isEqualTo("etcd\n");
                assertThat(process.resolve("cmdline"))
                        .content()
                        .startsWith(program + "\0")
                        .contains(program + "\0--name=");

                IntStream.concat(IntStream.of(IGNORED), IntStream.rangeClosed(35, 64))
                        .forEach(signal -> server.signal(Integer.toString(signal)));

                Command.run(Command.etcdctl(server, "put", "k", "v"), LIMIT).success();
                // etcd dies by the signal.
                assertThat(server.terminate(LIMIT)).isEqualTo(program.equals(Programs.ours()) ? 0 : 143);
            }
        }
    }
}
