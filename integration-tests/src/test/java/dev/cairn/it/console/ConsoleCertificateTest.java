package dev.cairn.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client certificate as the user of the console and of {@code etcdutl}. */
@Timeout(180)
class ConsoleCertificateTest {
    @Test
    void shouldAcceptACertificateOnlyWithTheFlag(@TempDir Path directory) throws Exception {
        Path authorities = directory.resolve("ca");
        Path certificate = directory.resolve("cert");
        Path key = directory.resolve("key");
        Authority authority = new Authority();
        authority.write(authorities);
        Authority.Issued root = authority.issue("root", "127.0.0.1");
        Authority.write(root, certificate, key);
        String origin = "https://127.0.0.1:" + Ports.next();
        HttpClient client =
                HttpClient.newBuilder().sslContext(authority.context(root)).build();
        HttpRequest identity = HttpRequest.newBuilder(URI.create(origin + "/console/api/cairn/identity"))
                .header("Origin", origin)
                .POST(HttpRequest.BodyPublishers.ofString("{}"))
                .build();

        try (ServerProcess server =
                ServerProcess.prepare(Programs.ours(), directory).reserve()) {
            List<String> flags = new ArrayList<>(List.of(
                    "--listen-client-urls=" + origin + "," + server.clientUrl(),
                    "--cert-file=" + certificate,
                    "--key-file=" + key,
                    "--trusted-ca-file=" + authorities,
                    "--client-cert-auth",
                    "--audit-log=log"));
            server.withFlags(flags.toArray(String[]::new)).start();
            for (String command : List.of("user add root --no-password", "auth enable")) {
                server.ctl(command.split(" ")).success();
            }
            assertThat(client.send(identity, HttpResponse.BodyHandlers.ofString())
                            .body())
                    .contains("needs --console");

            server.kill();
            flags.add("--console=read");
            server.withFlags(flags.toArray(String[]::new)).start();
            Etcdutl.ours(
                            "quota",
                            "set",
                            "/a/",
                            "--max-keys=1",
                            "--endpoints=" + origin,
                            "--cacert=" + authorities,
                            "--cert=" + certificate,
                            "--key=" + key)
                    .success();
            Map<String, String> variables = Map.of(
                    "ETCDCTL_ENDPOINTS",
                    origin,
                    "ETCDCTL_INSECURE_SKIP_TLS_VERIFY",
                    "1",
                    "ETCDCTL_CERT",
                    certificate.toString(),
                    "ETCDCTL_KEY",
                    key.toString());
            List<String> list =
                    List.of(Programs.ours().resolveSibling("etcdutl").toString(), "quota", "list");
            assertThat(Command.start(list, variables, directory)
                            .await(Duration.ofMinutes(1))
                            .out())
                    .contains("/a/");
            assertThat(client.send(identity, HttpResponse.BodyHandlers.ofString())
                            .body())
                    .contains("\"user\":\"root\"");
            server.await(
                    "the subject in the audit",
                    Duration.ofMinutes(1),
                    () -> server.log().contains("CN=root"));
        }
    }
}
