package dev.cairn.it.v2.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.sun.net.httpserver.HttpServer;
import dev.cairn.it.cluster.QuickElection;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Initial members find each other through keys of the v2 API, with either implementation as the member and as the
 * discovery service.
 */
@Timeout(300)
class V2DiscoveryTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private final List<ServerProcess> running = new ArrayList<>();

    @AfterEach
    void stop() {
        running.forEach(ServerProcess::close);
    }

    private ServerProcess service(boolean ours) {
        Path place = directory.resolve("service");
        ServerProcess service =
                ours ? ServerProcess.start(Programs.ours(), place) : Etcd34Programs.start(place, QuickElection.and());
        running.add(service);
        return service;
    }

    /** Creates the directory of a discovery token with the given cluster size; returns its URL. */
    private static String token(ServerProcess service, String layout, String size) {
        HttpResponse<String> put = Exchange.of("PUT", "/v2/keys/" + layout + "/_config/size")
                .withBody("value=" + size)
                .withContentType("application/x-www-form-urlencoded")
                .send(service);
        assertThat(put.statusCode()).as("%s", put.body()).isEqualTo(201);
        return service.clientUrl() + "/v2/keys/" + layout;
    }

    private ServerProcess initialMember(Path server, String name, String url, String... more) {
        List<String> flags = new ArrayList<>(List.of("--name=" + name, "--initial-cluster=", "--discovery=" + url));
        flags.addAll(List.of(more));
        if (!server.equals(Programs.ours())) {
            flags.add("--enable-v2");
        }
        ServerProcess initialMember = ServerProcess.prepare(server, directory.resolve(name))
                .reserve()
                .withFlags(flags.toArray(String[]::new));
        running.add(initialMember);
        return initialMember;
    }

    private static void startTogether(List<ServerProcess> initialMembers) {
        initialMembers.stream()
                .map(initialMember -> CompletableFuture.runAsync(initialMember::start))
                .toList()
                .forEach(CompletableFuture::join);
    }

    /** Names and peer URLs of the members known to a server, by ID. */
    private static Map<String, String> members(ServerProcess server) {
        Map<String, String> members = new TreeMap<>();
        for (JsonElement member : JsonParser.parseString(
                        Exchange.of("GET", "/v2/members").send(server).body())
                .getAsJsonObject()
                .getAsJsonArray("members")) {
            members.put(
                    member.getAsJsonObject().get("id").getAsString(),
                    member.getAsJsonObject().get("name").getAsString() + "="
                            + member.getAsJsonObject()
                                    .getAsJsonArray("peerURLs")
                                    .get(0)
                                    .getAsString());
        }
        return members;
    }

    /** The registered members, by ID. */
    private static Map<String, String> registered(ServerProcess service, String layout) {
        Map<String, String> registered = new TreeMap<>();
        JsonArray nodes = JsonParser.parseString(
                        Exchange.of("GET", "/v2/keys/" + layout).send(service).body())
                .getAsJsonObject()
                .getAsJsonObject("node")
                .getAsJsonArray("nodes");
        // The list is missing if there are no nodes.
        for (JsonElement node : nodes == null ? new JsonArray() : nodes) {
            String key = node.getAsJsonObject().get("key").getAsString();
            registered.put(
                    key.substring(key.lastIndexOf('/') + 1),
                    node.getAsJsonObject().get("value").getAsString());
        }
        return registered;
    }

    @ParameterizedTest
    @CsvSource({
        "false, true, _etcd/registry/one",
        "true, true, discovery/one",
        "true, false, _etcd/registry/one",
    })
    void shouldBootstrapACluster(boolean ourService, boolean ourInitialMembers, String layout) {
        ServerProcess service = service(ourService);
        String url = token(service, layout, "3");
        Path program = ourInitialMembers ? Programs.ours() : Etcd34Programs.etcd();
        List<ServerProcess> initialMembers = new ArrayList<>();
        for (String name : List.of("m0", "m1", "m2")) {
            initialMembers.add(initialMember(program, name, url));
        }
        startTogether(initialMembers);

        Map<String, String> expected = registered(service, layout);
        assertThat(expected.values())
                .containsExactlyInAnyOrder(
                        "m0=" + initialMembers.get(0).peerUrl(),
                        "m1=" + initialMembers.get(1).peerUrl(),
                        "m2=" + initialMembers.get(2).peerUrl());
        for (ServerProcess initialMember : initialMembers) {
            initialMember.await(
                    "all members", LIMIT, () -> members(initialMember).equals(expected));
        }

        assertStatistics(initialMembers, expected.keySet());

        // A later member exceeds the cluster size.
        ServerProcess late = initialMember(program, "late", url, "--discovery-fallback=exit");
        assertThat(late.tryStart(LIMIT)).contains("exit code 1");
        if (ourInitialMembers) {
            assertThat(late.logTail())
                    .contains("failed to join discovery cluster (discovery: cluster is full)")
                    .contains("failed to bootstrap; discovery token was already used")
                    .contains("do not reuse discovery token; generate a new one to bootstrap a cluster");
        }
        assertThat(registered(service, layout)).isEqualTo(expected);

        // A member that has lost its data is already registered.
        initialMembers.get(0).kill();
        initialMembers.get(0).withoutData();
        assertThat(initialMembers.get(0).tryStart(LIMIT)).contains("exit code 1");
        // A member with data does not need the discovery service.
        service.kill();
        initialMembers.get(1).kill();
        initialMembers.get(1).start();
        assertThat(members(initialMembers.get(1))).isEqualTo(expected);
    }

    /**
     * The leader has latencies of both followers. The followers know the leader, and report that they are not the
     * leader.
     */
    private static void assertStatistics(List<ServerProcess> members, Set<String> ids) {
        String leader = "";
        for (ServerProcess member : members) {
            member.await("a leader", LIMIT, () -> !leader(member).isEmpty());
            leader = leader(member);
        }
        for (ServerProcess member : members) {
            JsonObject self = json(member, "/v2/stats/self");
            boolean leads = self.get("id").getAsString().equals(leader);
            assertThat(self.get("state").getAsString()).isEqualTo(leads ? "StateLeader" : "StateFollower");
            assertThat(self.get(leads ? "sendAppendRequestCnt" : "recvAppendRequestCnt")
                            .getAsLong())
                    .isPositive();
            if (!leads) {
                assertThat(Exchange.of("GET", "/v2/stats/leader").send(member).statusCode())
                        .isEqualTo(403);
                continue;
            }
            Set<String> followers = new TreeSet<>(ids);
            followers.remove(leader);
            JsonObject shown = json(member, "/v2/stats/leader").getAsJsonObject("followers");
            assertThat(shown.keySet()).isEqualTo(followers);
            for (String follower : followers) {
                JsonObject latency = shown.getAsJsonObject(follower).getAsJsonObject("latency");
                assertThat(shown.getAsJsonObject(follower)
                                .getAsJsonObject("counts")
                                .get("success")
                                .getAsLong())
                        .isPositive();
                assertThat(latency.get("minimum").getAsDouble())
                        .isPositive()
                        .isLessThanOrEqualTo(latency.get("average").getAsDouble());
                assertThat(latency.get("maximum").getAsDouble())
                        .isGreaterThanOrEqualTo(latency.get("average").getAsDouble());
            }
        }
    }

    private static String leader(ServerProcess member) {
        return json(member, "/v2/stats/self")
                .getAsJsonObject("leaderInfo")
                .get("leader")
                .getAsString();
    }

    private static JsonObject json(ServerProcess member, String path) {
        return JsonParser.parseString(Exchange.of("GET", path).send(member).body())
                .getAsJsonObject();
    }

    /**
     * The same flags must result in the same ID, otherwise members of the two implementations could not form a cluster.
     */
    @Test
    @OwnProcesses("kills a member that waits in a read of a socket")
    void shouldRegisterUnderTheSameId() {
        ServerProcess service = service(false);
        String layout = "discovery/both";
        ServerProcess initialMember = initialMember(Programs.ours(), "m0", token(service, layout, "2"));
        CompletableFuture<String> end =
                CompletableFuture.supplyAsync(() -> String.valueOf(initialMember.tryStart(LIMIT)));
        service.await(
                "the initial member's key",
                LIMIT,
                () -> registered(service, layout).size() == 1);
        initialMember.kill();
        assertThat(end.join()).contains("ended before it was ready");

        initialMember.withProgram(Etcd34Programs.etcd()).withoutData();
        assertThat(initialMember.tryStart(LIMIT)).contains("exit code 1");
        assertThat(initialMember.logTail()).contains("has previously registered with discovery service");
        assertThat(registered(service, layout)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"x", "0", "-1"})
    void shouldRefuseABadSize(String size) {
        ServerProcess service = service(false);
        String url = token(service, "discovery/bad", size);
        ServerProcess initialMember = initialMember(Programs.ours(), "m0", url);
        assertThat(initialMember.tryStart(LIMIT)).contains("exit code 1");
        assertThat(initialMember.logTail()).contains("discovery: size key is bad");
    }

    @Test
    void shouldFollowRedirectsOfTheService() throws IOException {
        ServerProcess service = service(false);
        token(service, "token", "1");
        HttpServer front = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        List<String> credentials = new CopyOnWriteArrayList<>();
        front.createContext("/", exchange -> {
            credentials.add(exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.getRequestBody().readAllBytes();
            exchange.getResponseHeaders().set("Location", service.clientUrl() + exchange.getRequestURI());
            exchange.sendResponseHeaders(307, -1);
            exchange.close();
        });
        front.start();
        try {
            ServerProcess initialMember = initialMember(
                    Programs.ours(),
                    "a",
                    "http://u:p@127.0.0.1:" + front.getAddress().getPort() + "/v2/keys/token");
            initialMember.start();

            assertThat(registered(service, "token").values()).containsExactly("a=" + initialMember.peerUrl());
            assertThat(credentials).containsOnly("Basic dTpw");
        } finally {
            front.stop(0);
        }
    }
}
