package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.ServerProcess;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Members of ours and of etcd find each other with a discovery token, whichever implementation runs the discovery
 * service.
 */
@Timeout(600)
class DiscoveryTest {
    private static final String REGISTRY = "/_etcd/registry/";

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldBootstrapAMixedCluster(boolean ourService) {
        try (ServerProcess service = ServerProcess.start(
                        ourService ? ours() : real(), directory.resolve("service"), QuickElection.and());
                ProcessCluster cluster = ProcessCluster.empty(directory)) {
            size(service, "one", "3");
            for (Path server : List.of(real(), ours(), real())) {
                discover(cluster, cluster.prepare(server), service, "one");
            }
            cluster.start(0, 1, 2);
            cluster.ctlUntilDone(1, "put", "k", "v");
            assertThat(cluster.values(0, "k")).containsExactly("v");
            assertThat(cluster.ctlUntilDone(1, "member", "list").lines()).hasSize(3);
            cluster.awaitEqualStores();

            Map<String, String> expected = new TreeMap<>();
            for (int i = 0; i < 3; i++) {
                expected.put(
                        REGISTRY + "one/members/" + cluster.id(i),
                        "m" + i + "=" + cluster.member(i).peerUrl());
            }
            assertThat(pairs(service, REGISTRY + "one/members")).isEqualTo(expected);

            // Members that start later exceed the cluster size.
            for (Path server : List.of(real(), ours())) {
                int late = cluster.prepare(server);
                discover(cluster, late, service, "one");
                assertThat(cluster.member(late).tryStart(LIMIT)).contains("exit code 1");
                assertThat(cluster.member(late).logTail())
                        .contains("failed to join discovery cluster (discovery: cluster is full)")
                        .contains("failed to bootstrap; discovery token was already used")
                        .contains("do not reuse discovery token; generate a new one to bootstrap a cluster");
            }
            assertThat(pairs(service, REGISTRY + "one/members")).isEqualTo(expected);

            // After the bootstrap, members no longer need the service.
            service.kill();
            cluster.member(1).kill();
            cluster.start(1);
            assertThat(cluster.member(1).logTail())
                    .contains("discovery token is ignored since cluster already initialized; valid logs are found");
            assertThat(cluster.values(1, "k")).containsExactly("v");
        }
    }

    @Test
    @Tag("long")
    @Tag("comparisons")
    void shouldRefuseWhatEtcdRefuses() {
        try (ServerProcess service = ServerProcess.start(real(), directory.resolve("service"), QuickElection.and());
                ProcessCluster cluster = ProcessCluster.empty(directory)) {
            size(service, "bad", "x");
            size(service, "none", "0");
            for (Path server : List.of(real(), ours())) {
                int member = cluster.prepare(server);
                discover(cluster, member, service, "unknown");
                assertRefused(cluster, member, "(discovery: size key not found)");
                for (String token : List.of("bad", "none")) {
                    discover(cluster, member, service, token);
                    assertRefused(cluster, member, "(discovery: size key is bad)");
                }
                discover(cluster, member, service, "bad", "--initial-cluster-state=existing");
                assertRefused(cluster, member, "discovery URL should not be set when joining existing initial cluster");
                discover(cluster, member, service, "bad", "--discovery-cert=/nowhere");
                assertRefused(cluster, member, "KeyFile and CertFile must both be present[key: , cert: /nowhere]");
            }
            assertThat(pairs(service, REGISTRY + "bad/members")).isEmpty();
        }
    }

    @Test
    void shouldWaitForTheService() {
        try (ServerProcess service = ServerProcess.start(ours(), directory.resolve("service"), QuickElection.and());
                ProcessCluster cluster = ProcessCluster.empty(directory)) {
            // A member that reaches the service before the size exists fails permanently, as in etcd.
            size(service, "t", "1");
            service.kill();
            int member = cluster.prepare(ours());
            discover(cluster, member, service, "t", "--discovery-request-timeout=500ms");
            CompletableFuture<Void> starting = CompletableFuture.runAsync(() -> cluster.start(member));
            await().atMost(LIMIT)
                    .until(() -> cluster.member(member).logTail().contains("retry connecting to discovery service"));
            service.start();
            starting.join();
            cluster.ctlUntilDone(member, "put", "k", "v");
        }
    }

    @Test
    void shouldAuthenticateToTheService() {
        ServerProcess service =
                ServerProcess.prepare(real(), directory.resolve("service")).reserve();
        String url = "https://" + service.target();
        service.withFlags("--auto-tls", "--listen-client-urls=" + url, "--advertise-client-urls=" + url);
        try (service;
                ProcessCluster cluster = ProcessCluster.empty(directory)) {
            service.start();
            secured(service, "put", REGISTRY + "s/_config/size", "2");
            secured(service, "user", "add", "root:pw");
            secured(service, "user", "grant-role", "root", "root");
            secured(service, "auth", "enable");
            for (Path server : List.of(ours(), real())) {
                discover(
                        cluster,
                        cluster.prepare(server),
                        service,
                        "s",
                        "--discovery-endpoints=" + url,
                        "--discovery-cacert=" + service.dataDirectory().resolve("fixtures/client/cert.pem"),
                        "--discovery-dial-timeout=30s",
                        "--discovery-user=root",
                        "--discovery-password=pw");
            }
            cluster.start(0, 1);
            cluster.ctlUntilDone(0, "put", "k", "v");
            cluster.awaitEqualStores();

            int stranger = cluster.prepare(ours());
            discover(
                    cluster,
                    stranger,
                    service,
                    "s",
                    "--discovery-endpoints=" + url,
                    "--discovery-insecure-skip-tls-verify",
                    "--discovery-dial-timeout=30s",
                    "--discovery-user=root",
                    "--discovery-password=other");
            assertRefused(cluster, stranger, "authentication failed, invalid user ID or password");
        }
    }

    @Test
    void shouldRejectMembersWithTheSameName() {
        try (ServerProcess service = ServerProcess.start(ours(), directory.resolve("service"), QuickElection.and());
                ProcessCluster cluster = ProcessCluster.empty(directory)) {
            size(service, "t", "2");
            List<CompletableFuture<String>> ends = new ArrayList<>();
            for (int i = 0; i < 2; i++) {
                int member = cluster.prepare(ours());
                discover(cluster, member, service, "t", "--name=same");
                ends.add(CompletableFuture.supplyAsync(
                        () -> cluster.member(member).tryStart(LIMIT)));
            }
            for (int i = 0; i < 2; i++) {
                assertThat(ends.get(i).join()).contains("exit code 1");
                assertThat(cluster.member(i).logTail()).contains("every initial member needs a unique --name");
            }
        }
    }

    private static void discover(
            ProcessCluster cluster, int member, ServerProcess service, String token, String... more) {
        List<String> flags = new ArrayList<>(List.of(
                "--name=m" + member,
                "--initial-cluster=",
                "--discovery-token=" + token,
                "--discovery-endpoints=" + service.target()));
        flags.addAll(List.of(more));
        cluster.member(member).withFlags(flags.toArray(String[]::new));
    }

    private static void assertRefused(ProcessCluster cluster, int member, String reason) {
        assertThat(cluster.member(member).tryStart(LIMIT)).contains("exit code 1");
        assertThat(cluster.member(member).logTail()).contains(reason);
    }

    private static void size(ServerProcess service, String token, String size) {
        service.ctl("put", REGISTRY + token + "/_config/size", size).success();
    }

    private static void secured(ServerProcess service, String... arguments) {
        List<String> all = new ArrayList<>(List.of("--insecure-transport=false", "--insecure-skip-tls-verify"));
        all.addAll(Arrays.asList(arguments));
        service.ctl(all.toArray(String[]::new)).success();
    }

    private static Map<String, String> pairs(ServerProcess service, String prefix) {
        JsonObject response = JsonParser.parseString(
                        service.ctl("get", "--prefix", prefix, "-w", "json").success())
                .getAsJsonObject();
        Map<String, String> pairs = new TreeMap<>();
        if (response.has("kvs")) {
            for (JsonElement pair : response.getAsJsonArray("kvs")) {
                pairs.put(
                        text(pair.getAsJsonObject().get("key")),
                        text(pair.getAsJsonObject().get("value")));
            }
        }
        return pairs;
    }

    private static String text(JsonElement encoded) {
        return new String(Base64.getDecoder().decode(encoded.getAsString()), StandardCharsets.UTF_8);
    }
}
