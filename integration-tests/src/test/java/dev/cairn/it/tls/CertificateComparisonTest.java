package dev.cairn.it.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.testing.Seed;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: Cairn accepts the certificates that etcd does, and no others, from a client, a peer and a server. Method: see
 * {@link CertificateComparison}.
 */
@Timeout(900)
class CertificateComparisonTest {
    @TempDir
    Path directory;

    @Test
    void shouldGiveTheVerdictsOfEtcd() {
        compare(100);
    }

    @Test
    @Tag("long")
    @Tag("comparisons")
    void shouldGiveTheVerdictsOfEtcdOnRareCombinations() {
        compare(Integer.getInteger("cairn.certificates", 6000));
    }

    private void compare(int cases) {
        long seed = Seed.choose();
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                CertificateComparison.class.getName(),
                Programs.real("certificates").toString(),
                Long.toString(seed),
                Integer.toString(cases),
                directory.toString());
        List<String> lines =
                Command.run(command, Duration.ofMinutes(14)).success().lines().toList();
        assertThat(lines).as(Seed.replay(seed)).noneMatch(line -> line.startsWith("DIFFERENT"));
        // A generator that makes only valid or only broken certificates would compare nothing.
        assertThat(lines.stream()
                        .filter(line -> line.startsWith("accepted "))
                        .map(line -> Integer.valueOf(line.replaceAll("\\D", ""))))
                .as(Seed.replay(seed))
                .hasSize(7)
                .allMatch(count -> count > cases / 20 && count < cases * 9 / 10);
    }
}
