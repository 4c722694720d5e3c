package dev.cairn.it.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.it.proxy.Accounts.Loss;
import dev.cairn.proto.EtcdError;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: a long call ends with its password, permission, role or user, but outlives its token. Method: a user opens each
 * kind of long call, loses something, and continues the calls. If it loses nothing, it must see the same as with etcd.
 */
@Timeout(400)
class OutlivingStreamsTest {
    private static final String DIRECT = "direct";
    private static final String GRPC_PROXY = "grpc-proxy";
    private static final List<String> ROUTES = List.of(DIRECT, "gateway", GRPC_PROXY);
    private static final Duration SHORT_TTL = Duration.ofSeconds(15);
    private static final Duration LONG_TTL = Duration.ofHours(1);

    private final Deque<Runnable> stops = new ArrayDeque<>();

    @TempDir
    Path directory;

    private record Plan(String tokens, Duration ttl, List<String> routes, List<Loss> losses) {}

    private record Seen(Loss loss, String route, String call, List<String> responses) {}

    @AfterEach
    void stop() {
        stops.forEach(Runnable::run);
    }

    @Test
    void shouldEndWithAPasswordAndARole() throws Exception {
        assertEnded(new Plan("simple", LONG_TTL, List.of(DIRECT, GRPC_PROXY), List.of(Loss.PASSWORD, Loss.ROLE)));
    }

    @Test
    void shouldLetEtcdctlSayWhyItsWatchHasEnded() {
        try (ServerProcess server = ServerProcess.start(Programs.ours(), directory, "--bcrypt-cost=4")) {
            Stream.of(
                            "user add root:secret",
                            "user add app:secret",
                            "role add app",
                            "user grant-role app app",
                            "role grant-permission app read key",
                            "put key first",
                            "auth enable")
                    .forEach(line -> server.ctl(line.split(" ")).success());
            Command watch = Command.start(Command.etcdctl(server, "--user=app:secret", "watch", "key", "--rev=1"));
            watch.awaitLines(3, ProcessCluster.LIMIT);
            server.ctl("--user=root:secret", "role", "revoke-permission", "app", "key")
                    .success();
            assertThat(watch.await(ProcessCluster.LIMIT).err()).contains("permission denied");
        }
    }

    @Test
    void shouldGoOnAsInEtcdIfNothingIsLost() throws Exception {
        Plan plan = new Plan("simple", LONG_TTL, List.of(DIRECT, GRPC_PROXY), List.of(Loss.NOTHING));
        List<Seen> expected = new Side(plan, true).run();
        assertThat(new Side(plan, false).run()).containsExactlyElementsOf(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "jwt"})
    @Tag("long")
    @Tag("comparisons")
    void shouldEndWithEachLossOnEachRoute(String tokens) throws Exception {
        assertEnded(new Plan(tokens, LONG_TTL, ROUTES, List.of(Loss.PASSWORD, Loss.PERMISSION, Loss.ROLE, Loss.USER)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "jwt"})
    @Tag("long")
    @Tag("comparisons")
    void shouldOutliveTheTokenOnEachRoute(String tokens) throws Exception {
        assertContinued(new Plan(tokens, SHORT_TTL, ROUTES, List.of(Loss.NOTHING)));
        assertContinued(new Plan(tokens, LONG_TTL, ROUTES, List.of(Loss.LOGIN)));
    }

    private void assertEnded(Plan plan) throws Exception {
        assertThat(new Side(plan, false).run()).allSatisfy(seen -> {
            String first = seen.responses().get(0);
            if (seen.loss() == Loss.PASSWORD || seen.loss() == Loss.USER) {
                assertThat(first).containsAnyOf(EtcdError.INVALID_AUTH_TOKEN.message(), EtcdError.LOGIN_ENDED_TEXT);
            } else if (seen.call().equals("keep-alive")) {
                assertThat(first).as("a lease without keys needs no permission").isEqualTo("TTL 600");
            } else {
                assertThat(first).contains(EtcdError.PERMISSION_DENIED.message());
            }
        });
    }

    private void assertContinued(Plan plan) throws Exception {
        assertThat(new Side(plan, false).run()).allSatisfy(seen -> {
            String expected = switch (seen.call()) {
                case "watch" -> "^\\[1 events";
                case "JSON watch", "JSON observe" -> "\"value\"";
                case "observe" -> "later, successor";
                case "lock", "campaign" -> "won, 1 keys";
                case "JSON lock" -> "^\\[200 ";
                case "snapshot" -> "end: OK";
                // As in etcd, it reports at its end that users or roles have changed.
                case "range stream" -> seen.loss() == Loss.LOGIN ? EtcdError.AUTH_OLD_REVISION.message() : "end: OK";
                default -> "TTL 600";
            };
            assertThat(seen.responses().toString()).containsPattern(expected);
        });
    }

    /** One server with its proxies. */
    private final class Side {
        private final Plan plan;
        private final boolean real;
        private final ServerProcess server;
        private final StubClient direct;
        private final Accounts accounts;
        private final Map<String, StubClient> routes = new LinkedHashMap<>();

        Side(Plan plan, boolean real) throws IOException {
            this.plan = plan;
            this.real = real;
            Path program = real ? Programs.real("etcd") : Programs.ours();
            Path home = Files.createTempDirectory(directory, "side");
            Path key = Files.writeString(home.resolve("key"), "k".repeat(32));
            long seconds = plan.ttl().toSeconds();
            String tokens = plan.tokens().equals("jwt")
                    ? "--auth-token=jwt,sign-method=HS256,priv-key=" + key + ",ttl=" + seconds + "s"
                    : "--auth-token-ttl=" + seconds;
            server = ServerProcess.start(program, home, "--bcrypt-cost=4", tokens);
            stops.push(server::close);
            direct = connect(server.target());
            for (String route : plan.routes()) {
                if (route.equals(DIRECT)) {
                    routes.put(route, direct);
                } else {
                    ProxyProcess proxy = ProxyProcess.start(program, route, home, "--endpoints=" + server.target());
                    stops.push(proxy::close);
                    routes.put(route, connect(proxy.target()));
                }
            }
            for (int i = 0; i < 40; i++) {
                direct.put("/large/" + i, "x".repeat(200_000));
            }
            accounts = new Accounts(direct);
        }

        List<Seen> run() throws Exception {
            List<Seen> seen = new ArrayList<>();
            for (Loss loss : plan.losses()) {
                List<Callable<Seen>> calls = new ArrayList<>();
                String user = loss.name();
                accounts.addRole(user);
                accounts.addUser(user, user);
                accounts.addUser(user + "-admin", "root");
                for (var route : routes.entrySet()) {
                    open(route.getKey(), route.getValue(), user)
                            .forEach(
                                    (kind, call) -> calls.add(() -> new Seen(loss, route.getKey(), kind, call.call())));
                }
                accounts.take(loss, user, user);
                accounts.take(loss, user + "-admin", "root");
                if (plan.ttl().equals(SHORT_TTL)) {
                    // A call that asked whether the token has expired would prolong it. etcd looks once a second.
                    Thread.sleep(SHORT_TTL.plusSeconds(3).toMillis());
                }
                for (Callable<Seen> call : calls) {
                    seen.add(call.call());
                }
            }
            return seen;
        }

        private Map<String, Callable<List<String>>> open(String route, StubClient client, String user)
                throws Exception {
            String prefix = "/" + user + "/" + route + "/";
            Map<String, Callable<List<String>>> calls = new LinkedHashMap<>();
            calls.put("watch", streams(client, user, prefix).watch(!route.equals(GRPC_PROXY)));
            calls.put("snapshot", streams(client, user + "-admin", prefix).snapshot());
            OutlivingStreams streams = streams(client, user, prefix);
            // etcd's gRPC proxy drops the token of some calls. Ours must answer those as etcd's member does.
            OutlivingStreams dropped = real && route.equals(GRPC_PROXY) ? streams(direct, user, prefix) : streams;
            calls.put("observe", dropped.observe());
            calls.put("lock", streams.lock());
            calls.put("campaign", streams.campaign());
            if (route.equals(DIRECT)) {
                calls.put("JSON watch", streams.jsonWatch());
                calls.put("JSON observe", streams.jsonObserve());
                calls.put("JSON lock", streams.jsonLock());
            }
            calls.put("keep-alive", dropped.keepAlive(false));
            calls.put("keep-alive with a key", dropped.keepAlive(true));
            // Neither gRPC proxy has this call.
            if (!route.equals(GRPC_PROXY)) {
                calls.put("range stream", streams.rangeStream("/large"));
            }
            return calls;
        }

        private OutlivingStreams streams(StubClient client, String user, String prefix) {
            return new OutlivingStreams(server, accounts, client, accounts.logIn(user), prefix);
        }
    }

    /** The window is fixed, so that a stream that is not read stays unfinished on the server. */
    private StubClient connect(String target) {
        StubClient client = StubClient.of(target, builder -> builder.flowControlWindow(1 << 20));
        stops.push(client::close);
        return client;
    }
}
