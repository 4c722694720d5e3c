package dev.cairn.it.log;

import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The audit of real processes has an answer for each way to change or read a key, also when things go wrong. */
@Timeout(180)
class AuditCoverageTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Pattern BYTES = Pattern.compile("<([^>]*)>");
    private static final String BLOCKED = "the audit cannot be written";

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Path directory;
    private final Path file;

    AuditCoverageTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        file = Files.createDirectory(directory.resolve("audit")).resolve("calls.log");
    }

    private ServerProcess start(String rules) {
        return ServerProcess.start(
                ours(), directory, "--audit-log=" + file, "--audit-sync", "--bcrypt-cost=4", "--audit-rules=" + rules);
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    /** In the body, apostrophes stand for quotes, and angle brackets for a string in Base64. */
    private CompletableFuture<String> begin(
            ServerProcess server, String login, String method, String path, String body) {
        String json = BYTES.matcher(body).replaceAll(bytes -> "'" + base64(bytes.group(1)) + "'");
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(server.clientUrl() + path))
                .timeout(LIMIT)
                .method(method, HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
        if (!login.isEmpty()) {
            request.header("Authorization", "Basic " + base64(login));
        }
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .thenApply(HttpResponse::body);
    }

    private String call(ServerProcess server, String path, String body) {
        return begin(server, "", "POST", "/v3/" + path, body).join();
    }

    private String lines() throws IOException {
        return Files.readString(file).replace("\"", "");
    }

    private static Command.Result ctl(ServerProcess server, String arguments) {
        return server.ctl(arguments.split(" "));
    }

    @Test
    void shouldNameTheKeysOfLeasesLocksElectionsAndV2UnderARuleByPrefix() throws Exception {
        try (ServerProcess server = start("record kind=write prefix=/prod/,skip")) {
            for (int lease = 1; lease <= 4; lease++) {
                call(server, "lease/grant", "{'ID':" + lease + ",'TTL':600}");
            }
            call(server, "kv/put", "{'key':</prod/revoked>,'lease':1}");
            call(server, "kv/put", "{'key':</other/revoked>,'lease':2}");
            assertThat(call(server, "lease/revoke", "{'ID':1}")).contains("revision");
            call(server, "lease/revoke", "{'ID':2}");

            call(server, "lock/lock", "{'name':</prod/lock>,'lease':3}");
            CompletableFuture<String> waiting =
                    begin(server, "", "POST", "/v3/lock/lock", "{'name':</prod/lock>,'lease':4}");
            server.await("the waiter's key", LIMIT, () -> lines().contains("{op:put,key:/prod/lock/4}"));
            call(server, "lock/unlock", "{'key':</prod/lock/3>}");
            waiting.join();
            String leader = call(server, "election/campaign", "{'name':</prod/vote>,'lease':3}")
                    .replaceFirst("(?s).*(\"leader\":\\{[^}]*}).*", "{$1}");
            call(server, "election/proclaim", leader);
            call(server, "election/resign", leader);

            for (String path : List.of("/prod/v2", "/other/v2", "/prod/dir?dir=true&ttl=3", "/prod/dir/in")) {
                begin(server, "", "PUT", "/v2/keys" + path, "").join();
            }
            begin(server, "", "POST", "/v2/keys/prod/queue", "").join();
            server.await("the sweep", LIMIT, () -> lines().contains("DirectoryExpiry"));
            begin(server, "", "DELETE", "/v2/keys/prod?recursive=true", "").join();
        }

        assertThat(lines())
                .doesNotContain("/other/", "lease:2,")
                .contains(
                        "call:LeaseRevoke,keys:[{op:delete,key:/prod/revoked}],lease:1,revision:4,outcome:OK",
                        "call:Lock,keys:[{op:put,key:/prod/lock/3}],revision:6,outcome:OK",
                        "call:Unlock,keys:[{op:delete,key:/prod/lock/3}],revision:8,",
                        "call:Campaign,keys:[{op:put,key:/prod/vote/3}],revision:9,",
                        "call:Proclaim,keys:[{op:put,key:/prod/vote/3}],revision:10,",
                        "call:Resign,keys:[{op:delete,key:/prod/vote/3}],revision:11,",
                        "call:PUT,keys:[{op:put,key:/v2/keys/prod/v2}],revision:12,",
                        "call:POST,keys:[{op:post,key:/v2/keys/prod/queue/000",
                        "call:DirectoryExpiry,keys:[{op:delete,key:/_cairn/v2/keys/prod/dir/,end:",
                        "{op:delete,key:/v2/keys/prod/,end:/v2/keys/prod0}")
                .containsPattern("call:LeaseExpiry,keys:.*\\{op:delete,key:/_cairn/v2/keys/prod/dir/}")
                .containsOnlyOnce("call:Unlock");
    }

    /** The member that has proposed the end of a lease may be gone when it is applied. */
    @Test
    void shouldNameTheKeysOfALeaseOnTheOtherMembersToo() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of("--audit-log=log"), ours(), ours())) {
            cluster.awaitLeader();
            call(cluster.member(0), "lease/grant", "{'ID':1,'TTL':600}");
            call(cluster.member(0), "kv/put", "{'key':</leased>,'lease':1}");
            call(cluster.member(0), "lease/revoke", "{'ID':1}");

            ServerProcess other = cluster.member(1);
            other.await("the line", LIMIT, () -> other.log().contains("LeaseEnd"));
            assertThat(other.log()).containsPattern("LeaseEnd.*/leased");
            assertThat(cluster.member(0).log()).doesNotContain("LeaseEnd");
        }
    }

    @Test
    void shouldTellRefusalsLoginsAndGrantsApart() throws Exception {
        String snapshot = "snapshot save " + directory.resolve("backup.db");
        try (ServerProcess server = start("record kind=read prefix=/secrets/")) {
            for (String command : List.of("user add root:HIDDEN", "user add eve:HIDDEN", "auth enable")) {
                ctl(server, command).success();
            }
            assertThat(ctl(server, snapshot + " --user=eve:HIDDEN").exit()).isNotZero();
            ctl(server, snapshot + " --user=root:HIDDEN").success();
            assertThat(ctl(server, "watch /secrets/a --user=eve:HIDDEN").err()).contains("permission denied");
            begin(server, "eve:GUESSED", "GET", "/v2/keys/a", "").join();
            for (String change : List.of("'password':'HIDDEN'", "'grant':['root']")) {
                begin(server, "root:HIDDEN", "PUT", "/v2/auth/users/eve", "{'user':'eve'," + change + "}")
                        .join();
            }
            String range = "{'request_delete_range':{'key':<" + "\1".repeat(500) + ">}}";
            for (int i = 0; i < 100; i++) {
                call(server, "kv/txn", "{'success':[" + (range + ",").repeat(99) + range + "]}");
            }
            server.terminate(LIMIT);
        }

        assertThat(lines())
                .doesNotContain("HIDDEN", "GUESSED")
                .containsPattern("user:eve,.*call:Snapshot,outcome:PERMISSION_DENIED")
                .doesNotContainPattern("user:eve,.*outcome:REQUESTED")
                .containsPattern("user:root,.*call:Snapshot,outcome:REQUESTED.*\n.*call:Snapshot,outcome:OK")
                .containsPattern("user:eve,.*call:Watch,.*outcome:PERMISSION_DENIED")
                .contains(
                        "via:v2,kind:login,call:Authenticate,subject:name=eve,outcome:HTTP 401",
                        "key:/v2/auth/users/eve}],subject:password=set,outcome:HTTP 200",
                        "key:/v2/auth/users/eve}],subject:grant=[root],outcome:HTTP 200",
                        "call:AuditRefusals")
                .containsOnlyOnce("via:v2,kind:login,call:Authenticate,subject:name=root,outcome:OK")
                .hasSizeLessThan(60_000);
    }

    @Test
    void shouldServeNoRecordedReadAndNotBeReadyWhileItCannotWrite() throws Exception {
        try (ServerProcess server = start("record")) {
            call(server, "kv/put", "{'key':</secrets/a>,'value':<hidden>}");
            Path away = Files.move(directory.resolve("audit"), directory.resolve("away"));

            // The first call finds the failure, and gets nothing while its line is not written.
            CompletableFuture<String> held = begin(server, "", "POST", "/v3/maintenance/snapshot", "{}");
            server.await("the failure", LIMIT, () -> readiness(server).contains("[-]audit failed"));
            Command.Result watch = ctl(server, "watch /secrets/a --rev=1");
            assertThat(watch.out()).doesNotContain("hidden");
            assertThat(watch.err()).contains(BLOCKED);
            assertThat(call(server, "kv/range", "{'key':</secrets/a>}")).contains(BLOCKED);
            assertThat(call(server, "cairn/diagnose", "{}")).contains("failing-audit");
            assertThat(server.log()).doesNotContain("sending database snapshot");

            Files.move(away, directory.resolve("audit"));
            assertThat(held.join()).contains("blob");
            assertThat(readiness(server)).isEqualTo("ok\n");
        }
        Etcdutl.ours("audit", "verify", file.toString()).success();
    }

    private String readiness(ServerProcess server) {
        return begin(server, "", "GET", "/readyz", "").join();
    }
}
