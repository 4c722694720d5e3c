package dev.cairn.it.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A member loads the native ciphers from its distribution, and serves TLS without them too. */
@EnabledOnOs(OS.LINUX)
@Timeout(180)
class CipherLoadingTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(textBlock = """
            # option,                  loaded, warnings
            -Djava.io.tmpdir=/proc,    true,   0
            -Dcairn.ciphers=JDK,       false,  0
            -Djava.library.path=/proc, false,  1
            """)
    void shouldServeTls(String option, boolean loaded, int warnings) throws Exception {
        try (ServerProcess server =
                ServerProcess.prepare(Programs.ours(), directory).reserve()) {
            server.withFlags(TlsDuel.secured(server, "--auto-tls").toArray(String[]::new))
                    .withJavaOptions(option)
                    .start();
            assertThat(TlsDuel.status("--insecure", TlsDuel.url(server) + "/version"))
                    .isEqualTo("200");
            assertThat(Files.readString(Path.of("/proc/" + server.pid() + "/maps"))
                            .contains("CorrettoCryptoProvider.so"))
                    .isEqualTo(loaded);
            assertThat(server.log().lines().filter(line -> line.contains("failed to load the native ciphers")))
                    .hasSize(warnings)
                    .allMatch(line -> line.contains("java.library.path"));
        }
    }
}
