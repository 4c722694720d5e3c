package dev.cairn.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.config.EtcdUrl;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.peers.PeerClient;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.listen.HttpListeners;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Goal: a forwarded request lasts as long as its client waits. Method: the test plays the leader's peer port. */
@Timeout(20)
class LeaderRequestsTest {
    private static final long LEADER = 2;

    private record Arrival(CompletableFuture<HttpResponse> response, CompletableFuture<Void> lost) {}

    private final EventLoops loops = EventLoops.open();
    private final HttpListeners port = HttpListeners.on(loops, false);
    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final Cluster cluster = new Cluster(new MemberIdentity(0xc1, 1), store);
    private final BlockingQueue<Arrival> arrivals = new LinkedBlockingQueue<>();
    private final LeaderRequests requests = new LeaderRequests(
            cluster,
            () -> LEADER,
            PeerCalls.over(PeerClients.plain(loops), loops.group(), Runnable::run),
            Duration.ofHours(1));

    private volatile boolean clientHasLeft;

    @BeforeEach
    void serve() throws IOException {
        var address = (InetSocketAddress) port.bind(
                new EtcdUrl("http", "127.0.0.1", 0, "http://127.0.0.1:0"),
                request -> {
                    Arrival arrival = new Arrival(new CompletableFuture<>(), new CompletableFuture<>());
                    HttpConnection connection = Objects.requireNonNull(request.connection());
                    connection.endWithInput();
                    connection.whenLost(() -> arrival.lost().complete(null));
                    arrivals.add(arrival);
                    return arrival.response();
                },
                1 << 20);
        port.serve();
        cluster.add(new Member(LEADER, List.of("http://127.0.0.1:" + address.getPort()), false, "", List.of()));
    }

    @AfterEach
    void stop() {
        port.stop(Duration.ZERO);
        loops.close();
        store.close();
    }

    @Test
    void shouldEndTheRequestAtTheLeaderWhenItsClientLeaves() throws Exception {
        CompletableFuture<String> outcome = forward();
        Arrival arrival = arrivals.take();
        clientHasLeft = true;

        arrival.lost().get();
        assertThat(outcome.get()).isEqualTo("TIMEOUT");
        assertThat(arrivals).isEmpty();
    }

    @Test
    void shouldNotSendTheRequestOfAClientThatHasLeft() throws Exception {
        clientHasLeft = true;
        assertThat(forward().get()).isEqualTo("TIMEOUT");
        assertThat(arrivals).isEmpty();
    }

    @Test
    void shouldRepeatTheRequestOfAClientThatWaits() throws Exception {
        CompletableFuture<String> outcome = forward();
        arrivals.take().response().complete(HttpResponse.notFound());
        arrivals.take().response().complete(HttpResponse.plain(200, ""));
        assertThat(outcome.get()).isEqualTo("served");
    }

    @Test
    void shouldAddOneConnectionForEachRoundTripOfABurst() {
        Queue<CompletableFuture<PeerClient.Reply>> posts = new ArrayDeque<>();
        LeaderRequests burst = new LeaderRequests(cluster, () -> LEADER, new HeldCalls(posts), Duration.ofHours(1));
        List<CompletableFuture<String>> outcomes =
                Stream.generate(() -> forward(burst)).limit(30_000).toList();
        List<Integer> inFlight = new ArrayList<>();
        while (!posts.isEmpty()) {
            inFlight.add(posts.size());
            for (int i = inFlight.getLast(); i > 0; i--) {
                posts.remove().complete(new PeerClient.Reply(200, Map.of(), new byte[0]));
            }
        }

        assertThat(outcomes).allMatch(CompletableFuture::isDone);
        assertThat(inFlight.getFirst()).isEqualTo(16);
        assertThat(inFlight.get(100)).isBetween(110, 116);
        assertThat(Collections.max(inFlight)).isEqualTo(224);

        for (int i = 0; i < 100; i++) {
            var _ = forward(burst);
        }
        assertThat(posts)
                .as("after a pause, in which connections may have closed")
                .hasSize(16);
    }

    /** Calls that the test completes, while the time stands still. */
    private record HeldCalls(Queue<CompletableFuture<PeerClient.Reply>> posts) implements PeerCalls {
        @Override
        public CompletableFuture<PeerClient.Reply> post(
                String url, String path, Map<String, String> headers, byte[] body, Duration limit) {
            CompletableFuture<PeerClient.Reply> reply = new CompletableFuture<>();
            posts.add(reply);
            return reply;
        }

        @Override
        public void schedule(Duration delay, Runnable task) {}

        @Override
        public NanoClock clock() {
            return () -> 0;
        }
    }

    private CompletableFuture<String> forward() {
        return forward(requests);
    }

    private CompletableFuture<String> forward(LeaderRequests through) {
        CompletableFuture<String> outcome = new CompletableFuture<>();
        Completion<String> completion =
                Completion.of(outcome::complete, error -> outcome.complete(error.name()), () -> clientHasLeft);
        through.new Request("/", Map.of(), new byte[0], completion) {
            @Override
            boolean onReply(String url, PeerClient.@Nullable Reply reply) {
                if (reply == null || reply.status() != 200) {
                    return false;
                }
                completion.complete("served");
                return true;
            }
        }.send();
        return outcome;
    }
}
