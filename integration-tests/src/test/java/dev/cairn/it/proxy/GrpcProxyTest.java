package dev.cairn.it.proxy;

import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.KvRequests.rangeOf;
import static dev.cairn.it.kit.KvRequests.watchOf;
import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.OpenCall;
import dev.cairn.it.kit.SharedServer;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.testing.Ports;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the functions of our gRPC proxy beyond forwarding, in front of our own server. */
@Timeout(180)
class GrpcProxyTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @RegisterExtension
    static final SharedServer SHARED = new SharedServer();

    @TempDir
    Path directory;

    private ServerProcess server = SHARED.process();
    private final List<AutoCloseable> opened = new ArrayList<>();

    /** For a test that stops the server, reads its metrics or enables authentication. */
    private void useOwnServer() {
        server = ServerProcess.start(Programs.ours(), directory);
        opened.add(0, server);
    }

    @AfterEach
    void stopAll() throws Exception {
        for (AutoCloseable open : opened) {
            open.close();
        }
    }

    private ProxyProcess proxy(String... flags) {
        int port = Ports.next();
        List<String> all =
                new ArrayList<>(List.of("--endpoints=" + server.target(), "--advertise-client-url=127.0.0.1:" + port));
        all.addAll(List.of(flags));
        ProxyProcess proxy =
                ProxyProcess.start(Programs.ours(), "grpc-proxy", directory, port, all.toArray(String[]::new));
        opened.add(0, proxy);
        return proxy;
    }

    private StubClient connect(String target) {
        StubClient client = StubClient.of(target).withLargeResponses();
        opened.add(0, client);
        return client;
    }

    private static HttpResponse<String> get(String target, String path) throws IOException, InterruptedException {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create("http://" + target + path))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    private static double metric(String target, String path, String name) {
        try {
            Matcher line = Pattern.compile("(?m)^" + name + " (.*)$")
                    .matcher(get(target, path).body());
            return line.find() ? Double.parseDouble(line.group(1)) : Double.NaN;
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void shouldReturnTheLeaseInAKeysOnlyRange() {
        ProxyProcess proxy = proxy("--namespace=tenant/");
        String lease = proxy.etcdctl("lease", "grant", "600").out().split(" ")[1];
        proxy.etcdctl("put", "--lease=" + lease, "key", "value");
        // The second serializable range is served from the cache.
        for (String consistency : List.of("l", "s", "s")) {
            assertThat(proxy.etcdctl("get", "--keys-only", "--consistency=" + consistency, "-w", "json", "key")
                            .out())
                    .contains("\"lease\":" + Long.parseLong(lease, 16))
                    .doesNotContain("\"value\"");
        }
    }

    @Test
    void shouldServeFromTheCacheUntilAWriteInvalidatesIt() {
        ProxyProcess proxy = proxy();
        StubClient through = connect(proxy.target());
        StubClient past = connect(server.target());
        through.put("a", "1");
        through.get("a");

        past.put("a", "2");
        assertThat(through.get(rangeOf("a").setSerializable(true))
                        .getKvs(0)
                        .getValue()
                        .toStringUtf8())
                .as("a write that did not go through the proxy is not noticed")
                .isEqualTo("1");
        assertThat(through.get("a").getKvs(0).getValue().toStringUtf8()).isEqualTo("2");
        through.put("a", "3");
        assertThat(through.get(rangeOf("a").setSerializable(true))
                        .getKvs(0)
                        .getValue()
                        .toStringUtf8())
                .isEqualTo("3");
        assertThat(metric(proxy.target(), "/proxy/metrics", "etcd_grpc_proxy_cache_hits_total"))
                .isEqualTo(1);
    }

    @Test
    void shouldShareOneWatchAmongMany() {
        useOwnServer();
        ProxyProcess proxy = proxy();
        StubClient client = connect(proxy.target());

        List<OpenCall<WatchRequest, WatchResponse>> streams = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            var stream = client.watch(
                    watchOf(WatchCreateRequest.newBuilder().setKey(bytes("w")).setPrevKv(true)));
            streams.add(stream);
            assertThat(stream.next().getCreated()).isTrue();
            for (int j = 1; j < 4; j++) {
                assertThat(stream.send(watchOf("w")).next().getCreated()).isTrue();
            }
        }
        long revision = client.put("w", "1");

        for (var stream : streams) {
            for (int j = 0; j < 4; j++) {
                WatchResponse response = stream.next();
                assertThat(response.getHeader().getRevision()).isEqualTo(revision);
                assertThat(response.getEvents(0).getKv().getValue().toStringUtf8())
                        .isEqualTo("1");
            }
        }
        assertThat(metric(proxy.target(), "/proxy/metrics", "etcd_grpc_proxy_watchers_coalescing_total"))
                .isEqualTo(19);
        assertThat(metric(proxy.target(), "/proxy/metrics", "etcd_grpc_proxy_events_coalescing_total"))
                .isEqualTo(19);
        // The second one is the watch that detects the loss of the leader.
        assertThat(metric(server.target(), "/metrics", "etcd_debugging_mvcc_watcher_total"))
                .isEqualTo(2);
    }

    @Test
    void shouldCoalesceWatchersThatHaveCaughtUp() {
        useOwnServer();
        ProxyProcess proxy = proxy();
        StubClient client = connect(proxy.target());

        long first = client.put("w", "1");
        client.put("w", "2");
        var stream = client.watch(watchOf("w"));
        assertThat(stream.next().getCreated()).isTrue();
        stream.send(watchOf(WatchCreateRequest.newBuilder().setKey(bytes("w")).setStartRevision(first)));
        assertThat(stream.next().getCreated()).isTrue();
        WatchResponse past = stream.next();
        assertThat(past.getWatchId()).isEqualTo(1);
        assertThat(past.getEventsCount()).isEqualTo(2);

        for (int value = 3; value < 6; value++) {
            client.put("w", "" + value);
            List<String> seen = new ArrayList<>();
            for (int i = 0; i < 2; i++) {
                WatchResponse response = stream.next();
                seen.add(response.getWatchId() + "="
                        + response.getEvents(0).getKv().getValue().toStringUtf8() + " of " + response.getEventsCount());
            }
            assertThat(seen).containsExactlyInAnyOrder("0=" + value + " of 1", "1=" + value + " of 1");
        }
        await().atMost(LIMIT)
                .until(() -> metric(server.target(), "/metrics", "etcd_debugging_mvcc_watcher_total") == 2);
    }

    @Test
    void shouldResumeWatchesAfterARestartOfTheServer() {
        useOwnServer();
        ProxyProcess proxy = proxy();
        StubClient client = connect(proxy.target());

        var stream = client.watch(watchOf("w"));
        assertThat(stream.next().getCreated()).isTrue();
        client.put("w", "1");
        assertThat(stream.next().getEventsCount()).isEqualTo(1);

        server.kill();
        server.start();
        await().atMost(LIMIT)
                .ignoreExceptions()
                .until(() -> client.kv().put(putOf("w", "2").build()).hasHeader());
        WatchResponse response = stream.next();
        assertThat(response.getEvents(0).getKv().getValue().toStringUtf8()).isEqualTo("2");
    }

    @Test
    void shouldDeliverEveryEventToASlowClient() {
        int revisions = 3_000;
        ByteString value = ByteString.copyFrom(new byte[20_000]);
        ProxyProcess proxy = proxy();
        StubClient client = connect(proxy.target());
        var slow = client.watch(watchOf("w"));
        assertThat(slow.next().getCreated()).isTrue();
        var quick = connect(proxy.target()).watch(watchOf("w"));
        assertThat(quick.next().getCreated()).isTrue();

        StubClient direct = connect(server.target());
        long last = 0;
        for (int i = 0; i < revisions; i++) {
            last = direct.put("w", value);
            assertThat(quick.next().getEventsCount())
                    .as("the other is not held up")
                    .isPositive();
        }
        long next = last - revisions + 1;
        while (next <= last) {
            for (Event event : slow.next().getEventsList()) {
                assertThat(event.getKv().getModRevision()).isEqualTo(next++);
            }
        }
    }

    @Test
    void shouldSkipAnUnreachableEndpoint() {
        int nobody = Ports.next();
        ProxyProcess proxy = proxy("--endpoints=127.0.0.1:" + nobody);
        StubClient client = connect(proxy.target());

        for (int i = 0; i < 20; i++) {
            assertThat(client.kv().put(putOf("a", "" + i).build()).hasHeader()).isTrue();
        }
    }

    @Test
    void shouldKeepALeaseAliveForManyAtOnce() {
        useOwnServer();
        ProxyProcess proxy = proxy();
        StubClient client = connect(proxy.target());
        client.grant(9, 100);
        LeaseKeepAliveRequest living =
                LeaseKeepAliveRequest.newBuilder().setID(9).build();
        List<OpenCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse>> streams = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            var stream = client.open(LeaseGrpc.getLeaseKeepAliveMethod(), living);
            for (int j = 1; j < 100; j++) {
                stream.send(living);
            }
            stream.send(living.toBuilder().setID(10).build()).halfClose();
            streams.add(stream);
        }
        int alive = 0;
        int gone = 0;
        for (int i = 0; i < 303; i++) {
            LeaseKeepAliveResponse response = streams.get(i % 3).next();
            if (response.getID() == 9 && response.getTTL() == 100) {
                alive++;
            } else if (response.getID() == 10 && response.getTTL() == 0) {
                gone++;
            }
        }
        assertThat(alive).isEqualTo(300);
        assertThat(gone).isEqualTo(3);
        String counted =
                "grpc_server_started_total\\{grpc_method=\"LeaseKeepAlive\",grpc_service=\"etcdserverpb.Lease\","
                        + "grpc_type=\"bidi_stream\"\\}";
        assertThat(metric(server.target(), "/metrics", counted))
                .as("renewals that the member saw")
                .isBetween(2.0, 250.0);
        assertThat(client.timeToLive(9).getTTL()).isPositive();
    }

    @Test
    void shouldKeepNamespacesApart() {
        ProxyProcess one = proxy("--namespace=one/");
        ProxyProcess two = proxy("--namespace=two/");
        assertThat(one.etcdctl("put", "a", "1").success()).isEqualTo("OK\n");
        assertThat(two.etcdctl("put", "a", "2").success()).isEqualTo("OK\n");

        assertThat(one.etcdctl("get", "", "--from-key").success()).isEqualTo("a\n1\n");
        assertThat(two.etcdctl("del", "a", "--prev-kv").success()).isEqualTo("1\na\n2\n");
        assertThat(connect(server.target()).get("one/a").getKvs(0).getValue().toStringUtf8())
                .isEqualTo("1");
    }

    @Test
    void shouldForwardTheCallersCredentials() {
        useOwnServer();
        ProxyProcess proxy = proxy();
        for (String line : List.of(
                "user add root:root",
                "user add u:u",
                "role add r",
                "role grant-permission r readwrite a",
                "user grant-role root root",
                "user grant-role u r",
                "auth enable")) {
            proxy.etcdctl(line.split(" ")).success();
        }
        assertThat(proxy.etcdctl("--user=u:u", "put", "a", "1").success()).isEqualTo("OK\n");
        assertThat(proxy.etcdctl("--user=root:root", "put", "b", "1").success()).isEqualTo("OK\n");
        assertThat(proxy.etcdctl("--user=u:u", "get", "a", "--consistency=s").success())
                .isEqualTo("a\n1\n");
        assertThat(proxy.etcdctl("--user=root:root", "get", "b", "--consistency=s")
                        .success())
                .isEqualTo("b\n1\n");

        assertThat(proxy.etcdctl("get", "a", "--consistency=s").err()).contains("user name is empty");
        assertThat(proxy.etcdctl("--user=u:u", "get", "b", "--consistency=s").err())
                .contains("permission denied");
        assertThat(proxy.etcdctl("--user=u:u", "watch", "b").err()).contains("permission denied");
        assertThat(proxy.etcdctl("--user=u:u", "put", "b", "2").err()).contains("permission denied");
    }

    @Test
    void shouldFindOtherProxies() {
        ProxyProcess one = proxy("--resolver-prefix=___grpc_proxy", "--resolver-ttl=3");
        ProxyProcess two = proxy("--resolver-prefix=___grpc_proxy", "--resolver-ttl=3");
        StubClient client = connect(one.target());

        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(client.members().stream().map(member -> member.getClientURLs(0)))
                        .containsExactlyInAnyOrder(one.target(), two.target()));
        two.close();
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(client.members().stream().map(member -> member.getClientURLs(0)))
                        .containsExactly(one.target()));
    }

    @Test
    void shouldReportItsHealth() throws Exception {
        useOwnServer();
        int metricsPort = Ports.next();
        ProxyProcess proxy = proxy("--metrics-addr=http://127.0.0.1:" + metricsPort, "--enable-pprof", "--debug");
        for (String target : List.of(proxy.target(), "127.0.0.1:" + metricsPort)) {
            assertThat(get(target, "/health").body()).isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
            assertThat(get(target, "/proxy/health").body()).isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
            assertThat(get(target, "/metrics").body()).contains("etcd_server_has_leader 1");
            assertThat(get(target, "/proxy/metrics").body()).contains("etcd_grpc_proxy_cache_keys_total");
        }
        assertThat(get(proxy.target(), "/nothing").statusCode()).isEqualTo(404);
        assertThat(get(proxy.target(), "/debug/pprof/").statusCode()).isEqualTo(200);

        server.kill();
        await().atMost(LIMIT).until(() -> get(proxy.target(), "/health").statusCode() == 503);
        HttpResponse<String> sick = get(proxy.target(), "/health");
        assertThat(sick.body()).startsWith("{\"health\":\"false\",\"reason\":\"GET ERROR:");
        assertThat(get(proxy.target(), "/metrics").statusCode()).isEqualTo(500);
        StubClient client = connect(proxy.target()).withDeadline(LIMIT);
        assertThatThrownBy(() -> client.put("a", "1")).isInstanceOf(StatusRuntimeException.class);
    }
}
