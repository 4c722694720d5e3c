package dev.cairn.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthRoleGetRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGetRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the v2 API for users and roles is a view of v3: changes in one are visible in the other. Other tests compare
 * its responses with etcd's.
 */
@Timeout(60)
class V2ApiTest {
    private static final String ROOT = "root:rp";
    private static final String PREFIX = "/_cairn/v2/keys";

    @TempDir
    Path directory;

    private final HttpClient http = HttpClient.newHttpClient();
    private RunningMember member;

    @BeforeEach
    void start() throws Exception {
        member = new RunningMember(directory);
    }

    @AfterEach
    void stop() {
        member.close();
    }

    private HttpResponse<String> send(String method, String path, String user, String body)
            throws IOException, InterruptedException {
        java.net.http.HttpRequest.Builder request = java.net.http.HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + member.clientPort() + path))
                .method(method, java.net.http.HttpRequest.BodyPublishers.ofString(body))
                .header("Content-Type", "application/json");
        if (!user.isEmpty()) {
            request.header("Authorization", basic(user));
        }
        return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private static String basic(String user) {
        return "Basic " + Base64.getEncoder().encodeToString(user.getBytes(StandardCharsets.UTF_8));
    }

    private void put(int status, String path, String user, String body) throws IOException, InterruptedException {
        HttpResponse<String> answer = send("PUT", path, user, body);
        assertThat(answer.statusCode()).as("%s", answer.body()).isEqualTo(status);
    }

    /** Creates the user bob with the role dev, and enables authentication. */
    private void enable() throws IOException, InterruptedException {
        put(201, "/v2/auth/users/root", "", "{\"user\":\"root\",\"password\":\"rp\"}");
        put(
                201,
                "/v2/auth/roles/dev",
                "",
                "{\"role\":\"dev\",\"permissions\":{\"kv\":{\"read\":[\"/dev/*\",\"/x\"],\"write\":[\"/dev/*\"]}}}");
        put(200, "/v2/auth/users/bob", "", "{\"user\":\"bob\",\"password\":\"bp\",\"roles\":[\"dev\"]}");
        put(200, "/v2/auth/enable", "", "");
    }

    @Test
    void shouldShareUsersAndRolesWithV3() throws IOException, InterruptedException {
        enable();
        AuthGrpc.AuthBlockingStub root = AuthGrpc.newBlockingStub(member.as("root", "rp"));
        assertThat(root.userGet(AuthUserGetRequest.newBuilder().setName("bob").build())
                        .getRolesList())
                .containsExactly("dev");
        assertThat(root.roleGet(AuthRoleGetRequest.newBuilder().setRole("dev").build())
                        .getPermList())
                .containsExactly(
                        Permission.newBuilder()
                                .setPermType(Permission.Type.READWRITE)
                                .setKey(ByteString.copyFromUtf8(PREFIX + "/dev/"))
                                .setRangeEnd(ByteString.copyFromUtf8(PREFIX + "/dev0"))
                                .build(),
                        Permission.newBuilder()
                                .setPermType(Permission.Type.READ)
                                .setKey(ByteString.copyFromUtf8(PREFIX + "/x"))
                                .build());
        // The same permissions apply to clients of v3.
        KVGrpc.KVBlockingStub bob = KVGrpc.newBlockingStub(member.as("bob", "bp"));
        bob.put(key(PREFIX + "/dev/a"));
        assertThatThrownBy(() -> bob.put(key(PREFIX + "/x")))
                .hasMessageContaining(EtcdError.PERMISSION_DENIED.message());

        put(200, "/v2/auth/roles/dev", ROOT, "{\"role\":\"dev\",\"revoke\":{\"kv\":{\"read\":[\"/dev/*\",\"/x\"]}}}");
        assertThat(root.roleGet(AuthRoleGetRequest.newBuilder().setRole("dev").build())
                        .getPermList())
                .extracting(Permission::getPermType)
                .containsExactly(Permission.Type.WRITE);
        put(401, "/v2/auth/roles/dev", "bob:bp", "{\"role\":\"dev\",\"grant\":{\"kv\":{\"read\":[\"/y\"]}}}");
    }

    @Test
    void shouldDeleteAndKeepNodesAliveInAFullStore() throws IOException, InterruptedException {
        put(201, "/v2/keys/directory/file?value=1", "", "");
        put(201, "/v2/keys/kept?value=1&ttl=3", "", "");
        put(201, "/v2/keys/left?dir=true&ttl=3", "", "");
        put(201, "/v2/keys/left/file?value=1", "", "");
        var _ = MaintenanceGrpc.newBlockingStub(member.anonymous())
                .alarm(AlarmRequest.newBuilder()
                        .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                        .setMemberID(1)
                        .setAlarm(AlarmType.NOSPACE)
                        .build());

        assertThat(send("DELETE", "/v2/keys/directory?recursive=true", "", "").statusCode())
                .isEqualTo(200);
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(PREFIX + "/"))
                .setRangeEnd(ByteString.copyFromUtf8(PREFIX + "0"))
                .build();
        Awaitility.await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
            put(500, "/v2/keys/kept?ttl=3&refresh=true&prevExist=true", "", "");
            assertThat(KVGrpc.newBlockingStub(member.anonymous()).range(all).getKvsList())
                    .extracting(left -> left.getKey().toStringUtf8())
                    .containsExactly(PREFIX + "/kept");
        });
    }

    private static PutRequest key(String name) {
        return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(name)).build();
    }

    @Test
    void shouldRefuseARoleThatDoesNotExist() throws IOException, InterruptedException {
        put(404, "/v2/auth/users/c", "", "{\"user\":\"c\",\"password\":\"p\",\"roles\":[\"none\"]}");
        assertThat(send("GET", "/v2/auth/users/c", "", "").statusCode()).isEqualTo(404);
        put(201, "/v2/auth/users/c", "", "{\"user\":\"c\",\"password\":\"p\"}");
        put(404, "/v2/auth/users/c", "", "{\"user\":\"c\",\"grant\":[\"none\"]}");
        put(400, "/v2/auth/users/c", "", "{\"user\":\"c\",\"password\":\"" + "p".repeat(73) + "\"}");
    }

    /** Whether the request is permitted, even if it fails for another reason. */
    private boolean permits(String method, String path, String user, boolean recursive)
            throws IOException, InterruptedException {
        String query = (recursive ? "?recursive=true" : "?") + (method.equals("PUT") ? "&value=1" : "");
        return send(method, "/v2/keys" + path + query, user, "").statusCode() != 401;
    }

    @Test
    void shouldCheckThePermissionsOfRoles() throws IOException, InterruptedException {
        assertThat(permits("PUT", "/anything", "", true)).isTrue();
        enable();
        assertThat(permits("PUT", "/anything", "", false)).as("a guest").isFalse();
        assertThat(permits("GET", "/anything", "", false)).as("a guest").isFalse();
        put(200, "/v2/auth/roles/guest", ROOT, "{\"role\":\"guest\",\"grant\":{\"kv\":{\"read\":[\"/open\"]}}}");
        assertThat(permits("GET", "/open", "", false)).isTrue();
        assertThat(permits("GET", "/open", "", true)).isFalse();
        assertThat(permits("PUT", "/open", "", false)).isFalse();
        assertThat(permits("GET", "/dev/a", "", false)).isFalse();
        assertThat(permits("GET", "/dev/", "bob:bp", true)).isTrue();
        assertThat(permits("HEAD", "/x", "bob:bp", false)).isTrue();
        assertThat(permits("DELETE", "/x", "bob:bp", false)).isFalse();
        assertThat(permits("GET", "/open", "bob:bp", false)).isFalse();
        assertThat(permits("DELETE", "/", ROOT, true)).isTrue();
        for (String nobody : List.of("root:wrong", "nobody:rp", "root:", "root")) {
            assertThat(permits("GET", "/open", nobody, false)).as(nobody).isFalse();
        }
        assertThat(send("DELETE", "/v2/auth/roles/guest", ROOT, "").statusCode())
                .isEqualTo(200);
        assertThat(permits("GET", "/open", "", false)).isFalse();
    }

    @Test
    void shouldShowMembersAndStatisticsOnlyToUsers() throws IOException, InterruptedException {
        List<String> pages =
                List.of("members", "members/leader", "machines", "stats/self", "stats/leader", "stats/store");
        for (String page : pages) {
            assertThat(send("GET", "/v2/" + page, "", "").statusCode()).as(page).isEqualTo(200);
        }
        enable();
        for (String page : pages) {
            assertThat(send("GET", "/v2/" + page, "", "").statusCode()).as(page).isEqualTo(401);
            assertThat(send("GET", "/v2/" + page, "bob:wrong", "").statusCode())
                    .as(page)
                    .isEqualTo(401);
            assertThat(send("GET", "/v2/" + page, "bob:bp", "").statusCode())
                    .as(page)
                    .isEqualTo(200);
        }
        assertThat(send("GET", "/v2/auth/enable", "", "").body()).contains("true");
    }

    /** Returns once the member has begun to wait for changes of /dev/a. */
    private BufferedReader await(String user, boolean stream) throws IOException, InterruptedException {
        java.net.http.HttpRequest.Builder request = java.net.http.HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + member.clientPort() + "/v2/keys/dev/a?wait=true&stream=" + stream));
        if (!user.isEmpty()) {
            request.header("Authorization", basic(user));
        }
        InputStream body = http.send(request.build(), HttpResponse.BodyHandlers.ofInputStream())
                .body();
        return new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8));
    }

    @Test
    void shouldEndAWaitThatIsNoLongerPermitted() throws IOException, InterruptedException {
        try (BufferedReader anonymous = await("", true);
                BufferedReader once = await("", false)) {
            enable();
            put(201, "/v2/keys/dev/a?value=first", ROOT, "");
            assertThat(anonymous.readLine()).isNull();
            assertThat(once.readLine()).isNull();
        }
        try (BufferedReader root = await(ROOT, true)) {
            try (BufferedReader bob = await("bob:bp", true)) {
                put(200, "/v2/auth/users/bob", ROOT, "{\"user\":\"bob\",\"password\":\"new\"}");
                put(200, "/v2/keys/dev/a?value=second", ROOT, "");
                assertThat(bob.readLine()).isNull();
            }
            try (BufferedReader bob = await("bob:new", true)) {
                put(200, "/v2/auth/users/bob", ROOT, "{\"user\":\"bob\",\"revoke\":[\"dev\"]}");
                put(200, "/v2/keys/dev/a?value=third", ROOT, "");
                assertThat(bob.readLine()).isNull();
            }
            assertThat(root.readLine()).contains("second");
            assertThat(root.readLine()).contains("third");
        }
    }

    @Test
    void shouldCountOperationsOnKeys() throws IOException, InterruptedException {
        send("PUT", "/v2/keys/a?value=1", "", "");
        send("PUT", "/v2/keys/a?value=2", "", "");
        send("PUT", "/v2/keys/a/b?value=2", "", "");
        send("GET", "/v2/keys/a", "", "");
        send("GET", "/v2/keys/b", "", "");
        send("PUT", "/v2/keys/b?value=1&prevExist=false", "", "");
        send("PUT", "/v2/keys/a?value=1&prevExist=true", "", "");
        send("PUT", "/v2/keys/a?value=3&prevValue=1", "", "");
        send("PUT", "/v2/keys/a?value=3&prevValue=1", "", "");
        send("DELETE", "/v2/keys/a?prevValue=3", "", "");
        send("DELETE", "/v2/keys/b", "", "");
        send("DELETE", "/v2/keys/b", "", "");
        assertThat(send("GET", "/v2/stats/store", "", "").body())
                .isEqualTo("{\"getsSuccess\":1,\"getsFail\":1,\"setsSuccess\":2,\"setsFail\":1,\"deleteSuccess\":1,"
                        + "\"deleteFail\":1,\"updateSuccess\":1,\"updateFail\":0,\"createSuccess\":1,\"createFail\":0,"
                        + "\"compareAndSwapSuccess\":1,\"compareAndSwapFail\":1,\"compareAndDeleteSuccess\":1,"
                        + "\"compareAndDeleteFail\":0,\"expireCount\":0,\"watchers\":0}");
    }
}
