package dev.cairn.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No connection is made: the addresses are only values in requests. */
class ConsoleHandlerTest {
    private record Connection(SocketAddress remoteAddress, SocketAddress localAddress) implements HttpConnection {
        @Override
        public ScheduledExecutorService eventLoop() {
            throw new UnsupportedOperationException();
        }

        @Override
        public @Nullable SSLSession session() {
            return null;
        }

        @Override
        public void whenLost(Runnable task) {}
    }

    @ParameterizedTest
    @CsvSource({
        "'', 127.0.0.1, GET, '', '', 200",
        "'', 192.0.2.1, GET, '', '', 404",
        "'', 192.0.2.1, POST, api/kv/range, '', 404",
        "'', 127.0.0.1, GET, '', x-forwarded-for=192.0.2.1, 404",
        "read, 192.0.2.1, GET, app.js, '', 200",
        "read, 127.0.0.1, GET, ConsoleHandler.class, '', 404",
        "read, 127.0.0.1, GET, lib/ace/ace.js, '', 200",
        "read, 127.0.0.1, GET, lib/yaml/schema/yaml-1.1/int.js, '', 200",
        "read, 127.0.0.1, GET, lib/../app.js, '', 404",
        "read, 127.0.0.1, POST, api/lease/grant, '', 403",
        "read, 127.0.0.1, GET, ../console/app.js, '', 404",
        "'', 127.0.0.1, POST, api/kv/range, '', 204",
        "'', 127.0.0.1, POST, api/kv/txn, '', 403",
        "read, 127.0.0.1, POST, api/kv/txn, '', 403",
        "read, 127.0.0.1, POST, api/lease/revoke, '', 403",
        "read, 127.0.0.1, POST, api/maintenance/alarm, '', 403",
        "write, 127.0.0.1, POST, api/kv/txn, '', 204",
        "write, 127.0.0.1, POST, api/cluster/member/add, '', 404",
        "write, 127.0.0.1, GET, api/watch, upgrade=websocket, 403",
        "write, 127.0.0.1, POST, api/kv/range, origin=http://localhost:8080, 403",
        "write, 127.0.0.1, POST, api/kv/range, origin=null, 403",
        "write, 127.0.0.1, POST, api/kv/range, sec-fetch-site=cross-site, 403"
    })
    void shouldServeOnlyItsOwnPage(String mode, String address, String method, String path, String header, int status) {
        ServerConfig config =
                ((Outcome.Start) CommandLine.read(List.of("--console=" + mode, "--cors=*"), Map.of())).config();
        ConsoleHandler pages =
                new ConsoleHandler(config, call -> CompletableFuture.completedFuture(HttpResponse.empty(204)));
        Map<String, List<String>> headers =
                new HashMap<>(Map.of("host", List.of("localhost:2379"), "origin", List.of("http://localhost:2379")));
        if (!header.isEmpty()) {
            headers.put(header.split("=")[0], List.of(header.split("=")[1]));
        }
        InetSocketAddress socket = new InetSocketAddress(address, 2379);

        HttpResponse answer = pages.handle(HttpRequest.of(
                        method,
                        ConsoleHandler.PREFIX + path,
                        headers,
                        new byte[0],
                        false,
                        new Connection(socket, socket)))
                .toCompletableFuture()
                .join();

        assertThat(answer.status()).isEqualTo(status);
        assertThat(answer.headers().get("Content-Security-Policy")).startsWith("default-src 'none'");
    }
}
