package dev.cairn.cluster.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.config.EtcdUrl;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.peers.PeerClient;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.RepairFormat;
import dev.cairn.supervisor.protocol.ReplaceRequest;
import dev.cairn.supervisor.protocol.ReplaceResponse;
import dev.cairn.supervisor.protocol.ReplaceResponse.Kind;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import dev.cairn.transport.listen.HttpListeners;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A member that joins meets a peer that gives no challenge, and so gets nothing that depends on root's password. */
@Timeout(60)
class PeerRepairsTest {
    private static final MemberIdentity NOBODY = new MemberIdentity(0, 0);

    private final EventLoops loops = EventLoops.open();
    private final HttpListeners port = HttpListeners.on(loops, false);

    @AfterEach
    void stop() {
        port.stop(Duration.ZERO);
        loops.close();
    }

    @ParameterizedTest
    @CsvSource({"WAIT, NOT_ENTITLED", "READY, NO_PEER"})
    void shouldSendNoPassword(Kind answered, Obstacle obstacle, @TempDir Path directory) throws Exception {
        Set<String> headers = ConcurrentHashMap.newKeySet();
        Router peer = Router.plain();
        peer.any("/cairn/check-replace", request -> {
            headers.addAll(request.headers().keySet());
            var response = new ReplaceResponse(answered, obstacle.with(), NOBODY, List.of(), "", false);
            return completedFuture(HttpResponse.of(200, "application/json", RepairFormat.encode(response)));
        });
        var address = (InetSocketAddress) port.bind(EtcdUrl.parse("http://127.0.0.1:0"), peer, 1 << 20);
        port.serve();
        var request = new ReplaceRequest(
                NOBODY, "m", List.of("http://127.0.0.1:1"), false, true, false, ReplaceRequest.Mode.CHECK, "");
        CompletableFuture<ReplaceResponse> response = new CompletableFuture<>();

        try (PeerClient client = PeerClients.plain(loops)) {
            new PeerRepairs(client, Files.writeString(directory.resolve("password"), "secret"), Runnable::run)
                    .ask("http://127.0.0.1:" + address.getPort(), request, response::complete);
            assertThat(response.get().kind()).isEqualTo(answered);
        }
        assertThat(headers).contains("host").noneMatch(name -> name.contains("root"));
    }
}
