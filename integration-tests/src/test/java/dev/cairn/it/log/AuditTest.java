package dev.cairn.it.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The audit of a real process, for each way in. */
@Timeout(180)
class AuditTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String ROOT = " --user=root:CONFIDENTIAL";

    @TempDir
    Path directory;

    private static Command.Result ctl(ServerProcess server, String arguments) {
        return server.ctl(arguments.split(" "));
    }

    private static void send(ServerProcess server, String method, String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(server.clientUrl() + path))
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        assertThat(HttpClient.newHttpClient()
                        .send(request, HttpResponse.BodyHandlers.discarding())
                        .statusCode())
                .isLessThan(300);
    }

    @Test
    @OwnProcesses("tests a crash")
    void shouldContainEveryAcknowledgedCallAfterAKill() throws Exception {
        Path file = directory.resolve("audit.log");
        try (ServerProcess server = ServerProcess.start(
                Programs.ours(),
                directory,
                "--audit-log=" + file,
                "--audit-sync",
                "--bcrypt-cost=4",
                "--audit-rules=skip prefix=/noise/,record kind=read prefix=/secrets/")) {
            String large = "CONFIDENTIAL".repeat(5000);
            for (String command : List.of(
                    "put /secrets/a " + large,
                    "put /secrets/b " + large,
                    "put /noise/a 1",
                    "get /plain",
                    "lease grant 1")) {
                ctl(server, command).success();
            }
            assertThat(ctl(server, "get /secrets/ --prefix").success()).hasSizeGreaterThan(2 * large.length());
            Command.start(Command.etcdctl(server, "txn"))
                    .input(
                            "ver(\"/t\") = \"0\"\n\nput /taken CONFIDENTIAL\nget /secrets/ --prefix\n\nput /untaken 1\n\n")
                    .await(LIMIT)
                    .success();
            send(server, "POST", "/v3/kv/put", "{\"key\":\"/wo=\"}");
            send(server, "PUT", "/v2/keys/old?value=CONFIDENTIAL", "");
            for (String command : List.of("user add root:CONFIDENTIAL", "user add eve:CONFIDENTIAL", "auth enable")) {
                ctl(server, command).success();
            }
            server.await("the expiry", LIMIT, () -> Files.readString(file).contains("LeaseExpiry"));
            assertThat(ctl(server, "del /secrets/a --user=eve:CONFIDENTIAL").err())
                    .contains("permission denied");
            assertThat(Etcdutl.ours("top", "--endpoints=" + server.target(), "--user=eve:CONFIDENTIAL")
                            .err())
                    .contains("permission denied");
            server.kill();
            server.start();
            ctl(server, "del /secrets/ --prefix --prev-kv" + ROOT).success();
            server.kill();
        }

        assertThat(Files.readString(file).replace("\"", ""))
                .doesNotContain("CONFIDENTIAL", "/noise/", "/plain", "/untaken")
                .contains(
                        "via:grpc,kind:write,call:Put,keys:[{op:put,key:/secrets/a}],revision:2,outcome:OK",
                        "call:Range,keys:[{op:get,key:/secrets/,end:/secrets0}]",
                        "call:Txn,keys:[{op:put,key:/taken},",
                        "via:gateway,kind:write,call:Put,keys:[{op:put,key:%FF%0A}]",
                        "via:v2,kind:write,call:PUT,keys:[{op:put,key:/v2/keys/old",
                        "kind:admin,call:UserAdd,subject:name=eve",
                        "kind:login,call:Authenticate,subject:name=eve")
                .containsPattern("user:eve,address:127.0.0.1:\\d+,.*call:DeleteRange.*outcome:PERMISSION_DENIED")
                .containsPattern("user:root,.*op:delete,key:/secrets/,end:/secrets0.*revision:\\d+,outcome:OK");
        assertThat(Etcdutl.ours("audit", "verify", file.toString()).success()).contains("are intact");
        Files.write(
                file,
                Files.readAllLines(file).stream()
                        .filter(line -> !line.contains("PERMISSION_DENIED"))
                        .toList());
        assertThat(Etcdutl.ours("audit", "verify", file.toString()).err()).contains(file + ":", "missing");
    }
}
