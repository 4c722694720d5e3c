package dev.cairn.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No connection is made: the names and addresses are only values in requests. */
class SiteGuardTest {
    private static final HttpHandler PAGES = request -> CompletableFuture.completedFuture(HttpResponse.empty(200));

    private static ServerConfig config(String flag) {
        List<String> flags = new ArrayList<>(List.of("--advertise-client-urls=http://advertised.test:2379"));
        if (!flag.isEmpty()) {
            flags.add(flag);
        }
        return ((Outcome.Start) CommandLine.read(flags, Map.of())).config();
    }

    /** @param headers pairs such as {@code name=value}, separated by spaces */
    private static HttpResponse ask(HttpHandler guard, boolean secure, String host, String headers) {
        Map<String, List<String>> all = new HashMap<>(Map.of("host", List.of(host)));
        for (String header : headers.split(" ", -1)) {
            String[] parts = header.split("=", 2);
            if (parts.length == 2) {
                all.put(parts[0], List.of(parts[1]));
            }
        }
        return guard.handle(HttpRequest.of("GET", "/", all, new byte[0], secure, null))
                .toCompletableFuture()
                .join();
    }

    private static int status(String flag, String host, String headers) {
        return ask(SiteGuard.forClients(config(flag), PAGES), false, host, headers)
                .status();
    }

    @ParameterizedTest
    @CsvSource({
        "'', origin=http://site.test, 403",
        "'', origin=null, 403",
        "'', origin=, 403",
        "'', origin=http://localhost:8080, 403",
        "'', origin=http://site.test upgrade=websocket, 403",
        "'', sec-fetch-site=cross-site sec-fetch-dest=script, 403",
        "'', sec-fetch-site=same-site sec-fetch-dest=iframe, 403",
        "'', sec-fetch-site=cross-site sec-fetch-dest=document, 200",
        "'', sec-fetch-site=cross-site sec-fetch-dest=document origin=http://site.test, 403",
        "'', origin=http://localhost:2379, 200",
        "'', origin=https://localhost:2379, 200",
        "--cors=*, origin=null, 200",
        "--cors=https://site.test, origin=https://site.test, 200",
        "--cors=https://Site.test:443, origin=https://site.test, 200",
        "--cors=http://site.test:80, origin=http://site.test, 200",
        "--cors=https://site.test:80, origin=https://site.test, 403",
        "--cors=https://site.test, origin=http://site.test, 403",
        "--cors=https://site.test, origin=https://site.test:8443, 403",
        "--cors=https://site.test, origin=https://site.test.other.test, 403"
    })
    void shouldServeOnlyItsOwnAndTheListedOrigins(String flag, String headers, int status) {
        assertThat(status(flag, "localhost:2379", headers)).isEqualTo(status);
    }

    @ParameterizedTest
    @CsvSource({
        "'', rebound.test:2379, 421",
        "'', localhost.rebound.test, 421",
        "'', 127.0.0.1.rebound.test, 421",
        "'', '[:', 421",
        "--cors=*, rebound.test, 421",
        "--host-whitelist=*, rebound.test, 421",
        "--host-whitelist=, rebound.test, 421",
        "'--host-whitelist=*,listed.test', rebound.test, 421",
        "'--host-whitelist=*,listed.test', Listed.test, 200",
        "--host-whitelist=listed.test, listed.test:2379, 200",
        "'', advertised.test:2379, 200",
        "'', localhost, 200",
        "'', 192.0.2.1:2379, 200",
        "'', [::1]:2379, 200",
        "'', [::1], 200"
    })
    void shouldServeBrowsersOnlyUnderKnownNames(String flag, String host, int status) {
        for (String sign : List.of(
                "origin=http://" + host,
                "origin=http://" + host + " upgrade=websocket user-agent=any",
                "user-agent=Gecko/20100101",
                "user-agent=curl accept-language=",
                "sec-fetch-site=same-origin sec-fetch-mode=cors accept-language=*")) {
            assertThat(status(flag, host, sign)).as(sign).isEqualTo(status);
        }
    }

    /** These are the headers that matter of what each client sends. */
    @ParameterizedTest
    @CsvSource({
        "a peer, ''",
        "curl, user-agent=curl/8.14.1",
        "the v2 client of etcdkeeper, user-agent=Go-http-client/1.1",
        "the proxy of etcd-browser, connection=keep-alive",
        "the kubelet, user-agent=kube-probe/1.34",
        "a hosted probe, user-agent=Mozilla/5.0+(compatible;+probe/2.0)",
        "Node's fetch, user-agent=node accept-language=* sec-fetch-mode=cors",
        "Node 26 and Deno, user-agent=node accept-language=* :lower-case-host=",
        "Python's websocket-client, origin=http://service.test:2379 upgrade=websocket"
    })
    void shouldServeOtherClientsUnderAnyName(String client, String headers) {
        assertThat(status("", "service.test:2379", headers)).as(client).isEqualTo(200);
    }

    @Test
    void shouldRefuseAPageThatImitatesNode() {
        String imitated = "user-agent=node accept-language=*";
        assertThat(status("", "site.test", imitated)).isEqualTo(421);
        assertThat(status("", "site.test", imitated + " priority=u=4 :lower-case-host="))
                .as("behind a proxy that writes names in lower case")
                .isEqualTo(421);
    }

    @Test
    void shouldServeAListedOriginUnderAnyName() {
        assertThat(status("--cors=https://site.test", "service.test", "origin=https://site.test"))
                .isEqualTo(200);
    }

    @Test
    void shouldCheckOnlyTheOriginWithTls() {
        HttpHandler guard = SiteGuard.forClients(config("--host-whitelist=listed.test"), PAGES);
        assertThat(ask(guard, true, "a.test", "origin=https://a.test").status()).isEqualTo(200);
        assertThat(ask(guard, true, "a.test", "origin=http://a.test").status()).isEqualTo(403);
    }

    @Test
    void shouldBindAllClientsByAListWithoutAStar() {
        HttpHandler strict = SiteGuard.forClients(config("--host-whitelist=etcd.test,::1"), PAGES);
        for (String host : List.of("etcd.test", "etcd.test:2379", "[::1]:2379")) {
            assertThat(ask(strict, false, host, "").status()).as(host).isEqualTo(200);
        }
        HttpResponse refused = ask(strict, false, "evil:2379", "");
        assertThat(refused.status()).isEqualTo(421);
        assertThat(new String(refused.body(), StandardCharsets.UTF_8)).contains("Host header was unrecognized", "evil");
        assertThat(refused.headers()).doesNotContainKey("Access-Control-Allow-Origin");
    }

    @Test
    void shouldNeitherOpenNorNarrowThePortsOfPeersAndProbes() {
        HttpHandler open = SiteGuard.forOperation(config("--cors=*"), PAGES);
        assertThat(ask(open, false, "localhost", "origin=http://site.test").status())
                .isEqualTo(403);
        HttpHandler narrow = SiteGuard.forOperation(config("--host-whitelist=listed.test"), PAGES);
        assertThat(ask(narrow, false, "peer.test", "").status()).isEqualTo(200);
    }
}
