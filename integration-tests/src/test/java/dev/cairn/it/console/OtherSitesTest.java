package dev.cairn.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Http;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the page of another site can neither read nor change anything through its visitor's browser, and other clients
 * notice nothing of that. Method: Chromium resolves all names below {@code .test} to the member's address, as it would
 * after a DNS rebinding.
 */
@Timeout(180)
class OtherSitesTest {
    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final String RANGE = "{method: 'POST', body: '{\"key\": \"a2V5\"}'}";
    private static final String DELETE_ALL = "{method: 'POST', body: '{\"key\": \"AA==\", \"range_end\": \"AA==\"}'}";

    /** The value "private" in Base64. */
    private static final String VALUE = "cHJpdmF0ZQ";

    @TempDir
    static Path directory;

    private static Browser browser;
    private static HttpServer site;
    private static ServerProcess member;
    private static Command proxy;
    private static int metricsPort;
    private static int proxyPort;

    @BeforeAll
    static void start() throws IOException {
        browser = new Browser(directory);
        site = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        site.createContext("/", exchange -> {
            exchange.getResponseHeaders().set("Content-Type", "text/html");
            exchange.sendResponseHeaders(200, 0);
            exchange.close();
        });
        site.start();
        metricsPort = Ports.next();
        member = member("default", "--listen-metrics-urls=http://127.0.0.1:" + metricsPort);
        proxyPort = Ports.next();
        proxy = Command.start(List.of(
                Programs.ours().toString(),
                "grpc-proxy",
                "start",
                "--endpoints=" + member.target(),
                "--listen-addr=127.0.0.1:" + proxyPort,
                "--advertise-client-url=proxy.test:" + proxyPort,
                "--data-dir=" + directory.resolve("proxy")));
        member.await(
                "the proxy",
                LIMIT,
                () -> curl(url("127.0.0.1", proxyPort) + "/health").endsWith("200"));
    }

    @AfterAll
    static void stop() {
        if (proxy != null) {
            proxy.kill();
        }
        if (member != null) {
            member.close();
        }
        if (browser != null) {
            site.stop(0);
            browser.close();
        }
    }

    private static ServerProcess member(String name, String... flags) {
        ServerProcess started = ServerProcess.start(Programs.ours(), directory.resolve(name), flags);
        started.ctl("put", "key", "private").success();
        Http.request(started, "PUT", started.clientUrl() + "/v2/keys/key?value=private", "");
        return started;
    }

    private static String url(String name, int port) {
        return "http://" + name + ":" + port;
    }

    private static String origin(String name) {
        return url(name, site.getAddress().getPort());
    }

    private static int peerPort() {
        return URI.create(member.peerUrl()).getPort();
    }

    /** The status and body that the open page can read, or "blocked". */
    private static String fetch(String url, String options) {
        return browser.evaluate("fetch('" + url + "', " + options
                        + ").then(async (r) => r.status + ' ' + await r.text(), () => 'blocked')")
                .getAsString();
    }

    private static boolean opensSocket(String url) {
        return browser.evaluate("new Promise((done) => { const socket = new WebSocket('" + url.replace("http", "ws")
                        + "/v3/watch'); socket.onopen = () => done(true); socket.onerror = () => done(false); })")
                .getAsBoolean();
    }

    /** The body, followed by the status. Every name leads to 127.0.0.1. */
    private static String curl(String url) {
        List<String> command =
                List.of("curl", "-s", "--noproxy", "*", "--connect-to", "::127.0.0.1:", "-w", "%{http_code}", url);
        return Command.run(command, LIMIT).out();
    }

    private static void assertOpenPageIsRefused(ServerProcess server, String url) {
        assertThat(fetch(url + "/v3/kv/range", RANGE)).doesNotContain(VALUE);
        assertThat(fetch(url + "/v2/keys/key", "{}")).doesNotContain("private");
        assertThat(opensSocket(url)).isFalse();
        fetch(url + "/v3/kv/deleterange", DELETE_ALL);
        fetch(url + "/v2/keys/queue", "{method: 'POST', mode: 'no-cors', body: new URLSearchParams('value=planted')}");
        assertThat(server.ctl("get", "--from-key", "/").success())
                .contains("key\nprivate")
                .doesNotContain("planted");
    }

    @Test
    void shouldRefuseThePageOfAnotherSite() {
        for (String name : List.of("site.test", "127.0.0.1")) {
            browser.open(origin(name));
            assertOpenPageIsRefused(member, member.clientUrl());
        }
    }

    @Test
    void shouldRefuseAPageUnderAReboundName() {
        String rebound = url("rebound.test", member.clientPort());
        browser.open(rebound + "/page");
        assertOpenPageIsRefused(member, rebound);

        for (int port : List.of(member.clientPort(), peerPort(), metricsPort, proxyPort)) {
            browser.open(url("rebound.test", port) + "/page");
            for (String path : List.of("/v2/keys/key", "/metrics", "/members", "/raft/probing", "/console/")) {
                assertThat(fetch(path, "{}")).as("%s of %d", path, port).startsWith("421");
            }
        }
    }

    @Test
    void shouldRecognizeABrowserWhosePageHidesIt() {
        // Some browsers let a page set the User-Agent.
        browser.withUserAgent("curl/8").open(url("rebound.test", member.clientPort()) + "/page");
        try {
            String hidden =
                    "{referrerPolicy: 'no-referrer', headers: {'Accept-Language': '', 'Sec-Fetch-Mode': 'cors'}}";
            assertThat(fetch("/v2/keys/key", hidden)).startsWith("421");
        } finally {
            browser.withUserAgent("");
        }
    }

    @Test
    void shouldServeOnlyTheListedSitesAndNames() {
        try (ServerProcess open = member("open", "--cors=" + origin("listed.test"), "--host-whitelist=*,named.test")) {
            browser.open(origin("listed.test"));
            assertThat(fetch(open.clientUrl() + "/v3/kv/range", RANGE)).contains(VALUE);
            assertThat(fetch(open.clientUrl() + "/v2/keys/new?value=1", "{method: 'PUT'}"))
                    .startsWith("201");
            assertThat(opensSocket(open.clientUrl())).isTrue();
            assertThat(fetch(open.clientUrl() + "/console/api/kv/range", RANGE)).startsWith("403");

            browser.open(origin("site.test"));
            assertOpenPageIsRefused(open, open.clientUrl());

            browser.open(url("named.test", open.clientPort()) + "/version");
            assertThat(fetch("/console/api/kv/range", RANGE)).contains(VALUE);
        }
    }

    @Test
    void shouldLetTheUserFollowALinkToTheConsole() {
        browser.open(origin("site.test")).evaluate("location.href = '" + member.clientUrl() + "/console/'");
        browser.sees("Keys");
        assertThat(fetch("/console/api/kv/range", RANGE)).contains(VALUE);
        browser.open(url("proxy.test", proxyPort) + "/health").sees("true");
    }

    @Test
    void shouldServeOtherClientsUnderAnyName() {
        assertThat(curl(url("service.test", member.clientPort()) + "/v2/keys/key"))
                .contains("private");
        for (int port : List.of(member.clientPort(), metricsPort, proxyPort)) {
            for (String path : List.of("/health", "/metrics")) {
                assertThat(curl(url("service.test", port) + path)).endsWith("200");
            }
        }
        for (String path : List.of("/members", "/raft/probing")) {
            assertThat(curl(url("peer.test", peerPort()) + path)).endsWith("200");
        }
    }
}
