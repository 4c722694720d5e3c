package dev.cairn.it.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: {@code etcdutl doctor} tells an expired certificate from wrong options of its own. */
@Timeout(120)
class DoctorTlsTest {
    @TempDir
    Path directory;

    @Test
    void shouldSayWhyTheHandshakeFails() throws IOException {
        Authority authority = new Authority();
        Path trusted = directory.resolve("ca.crt");
        Path other = directory.resolve("other.crt");
        Path certificate = directory.resolve("server.crt");
        Path key = directory.resolve("server.key");
        authority.write(trusted);
        new Authority("other").write(other);
        Authority.write(authority.expired(Authority.Use.SERVER, "server", "127.0.0.1"), certificate, key);
        String target = "127.0.0.1:" + Ports.next();
        try (ServerProcess server =
                ServerProcess.prepare(Programs.ours(), directory).reserve()) {
            server.withFlags(
                            "--listen-client-urls=" + server.clientUrl() + ",https://" + target,
                            "--cert-file=" + certificate,
                            "--key-file=" + key)
                    .start();

            assertThat(doctor("--endpoints=https://" + target, "--cacert=" + trusted))
                    .contains("is not valid now");
            // Like etcdctl, the doctor checks the dates before the issuer.
            Authority.write(authority.issue("EC", Authority.Use.SERVER, "server", "127.0.0.1"), certificate, key);
            server.await(
                    "the renewed certificate",
                    Duration.ofSeconds(30),
                    () -> !doctor("--endpoints=https://" + target, "--cacert=" + trusted)
                            .contains("is not valid now"));
            assertThat(doctor("--endpoints=https://" + target, "--cacert=" + other))
                    .contains("does not accept its certificate");
            assertThat(doctor("--endpoints=http://" + target)).contains("it expects TLS");
            String plain = server.clientUrl();
            String mistaken = plain.replace("http:", "https:");
            assertThat(doctor("--endpoints=" + mistaken)).contains("it does not use TLS");
            assertThat(doctor("--endpoints=" + plain + "," + mistaken))
                    .contains("[endpoint-failing]", "it does not use TLS");
            assertThat(Etcdutl.ours("top", "--endpoints=https://" + target, "--cacert=" + other)
                            .err())
                    .contains("pass its authority with --cacert");
        }
    }

    private static String doctor(String... flags) {
        Command.Result result = Etcdutl.ours(
                Stream.concat(Stream.of("doctor"), Stream.of(flags)).toArray(String[]::new));
        return (result.out() + result.err()).replaceAll("\\s+", " ");
    }
}
