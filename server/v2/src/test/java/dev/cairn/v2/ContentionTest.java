package dev.cairn.v2;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.proto.TxnOps;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Goal: writes of different members to one path all get their turn, and their queue leaves nothing behind. */
class ContentionTest {
    private final Session v2 = new Session();

    /** The ticket of a write to /a on another member, which came before all writes of a test. */
    private final ByteString earlier = NodeLayout.ticket("/a", v2.wallNanos() - 1, 1);

    @AfterEach
    void assertNothingIsLeft() {
        assertThat(tickets()).isEmpty();
        assertThat(v2.store.leases()).isEmpty();
        assertThat(v2.store.openWatches()).isZero();
    }

    /** The store answers in order, so the first client wins every conflict, like a client of the leader. */
    @ParameterizedTest
    @CsvSource({"PUT, /a", "PUT, /a?prevExist=true", "POST, /queue"})
    void shouldServeAllClientsWhileOneWinsEveryConflict(String method, String target) {
        v2.put("/a", "value=0");
        List<String> replies = new ArrayList<>();
        for (int client = 0; client < 5; client++) {
            repeat(method, target, 100, replies);
        }
        v2.store.run();

        assertThat(replies).hasSize(500).allMatch(reply -> reply.startsWith("20"));
    }

    private void repeat(String method, String target, int times, List<String> replies) {
        if (times > 0) {
            var _ = v2.startElsewhere(method, target, "value=1").thenAccept(reply -> {
                replies.add(reply);
                v2.pass(Duration.ofMillis(100));
                repeat(method, target, times - 1, replies);
            });
        }
    }

    @Test
    void shouldWaitOnlyForTicketsOfTheSamePath() {
        storeEarlierTicket();
        CompletableFuture<String> write = queue("value=1");

        assertThat(v2.put("/a0", "value=1")).startsWith("201");
        assertThat(v2.send("POST", "/", "value=1")).startsWith("201");
        assertThat(write).isNotDone();
        removeEarlierTicket();
        assertThat(write.getNow("")).startsWith("201");
    }

    @Test
    void shouldKeepItsPlaceAfterItsTicketHasExpired() {
        storeEarlierTicket();
        CompletableFuture<String> first = queue("value=first");
        long lease = v2.store.leases().iterator().next();
        v2.passSeconds(1);
        CompletableFuture<String> second = queue("value=second");
        storeEarlierTicket();
        v2.passSeconds(1);
        v2.store.end(lease);
        v2.store.run();
        removeEarlierTicket();

        assertThat(first.getNow("")).startsWith("201");
        assertThat(second.getNow("")).startsWith("200");
    }

    @Test
    void shouldPassTheTurnOnWhenItIsRefused() {
        storeEarlierTicket();
        List<CompletableFuture<String>> writes =
                List.of(queue("value=1"), queue("value=2&prevExist=false"), queue("value=3"));
        removeEarlierTicket();

        assertThat(writes).map(write -> write.getNow("none").substring(0, 3)).containsExactly("201", "412", "200");
    }

    @Test
    void shouldStopWaitingAtTheRequestTimeout() {
        storeEarlierTicket();
        CompletableFuture<String> write = queue("value=1&ttl=100");
        for (int second = 0; second < 7; second++) {
            assertThat(write).isNotDone();
            // The owner of the earlier ticket is alive, so it keeps replacing it.
            storeEarlierTicket();
            v2.passSeconds(1);
            v2.store.run();
        }

        assertThat(write.getNow("")).startsWith("500").contains("request timed out");
        removeEarlierTicket();
        assertThat(v2.get("/a")).startsWith("404");
    }

    /** A long election timeout or a new leader keeps the leases of a crashed member beyond the request timeout. */
    @Test
    void shouldPassAllAbandonedTicketsAtOnceAndInOrder() {
        List<ByteString> abandoned = LongStream.rangeClosed(1, 10)
                .mapToObj(lease -> NodeLayout.ticket("/a", v2.wallNanos() - lease, lease))
                .toList();
        abandoned.forEach(ticket -> v2.store.put(ticket.toStringUtf8(), ""));
        List<CompletableFuture<String>> writes = List.of(queue("value=1"), queue("value=2"));
        v2.passSeconds(2);
        v2.store.run();

        assertThat(writes).map(write -> write.getNow("none").substring(0, 3)).containsExactly("201", "200");
        abandoned.forEach(this::remove);
    }

    @Test
    void shouldIgnoreTicketsThatAreOlderThanTheRequestTimeout() {
        storeEarlierTicket();
        v2.passSeconds(7);

        assertThat(v2.put("/a", "value=1")).startsWith("201");
        removeEarlierTicket();
    }

    @Test
    void shouldWriteAlthoughAQuotaRefusesItsTicket() {
        storeEarlierTicket();
        // The first transaction yields, and the second would store the ticket.
        v2.store.beforeNextWrite(() -> {});
        v2.store.beforeNextWrite(() -> {
            throw new V3Failure(V3Failure.Kind.QUOTA_EXCEEDED, "no room");
        });

        assertThat(v2.put("/a", "value=1")).startsWith("201");
        removeEarlierTicket();
    }

    /** Starts a write to /a, which must take a ticket. */
    private CompletableFuture<String> queue(String form) {
        int before = tickets().size();
        CompletableFuture<String> write = v2.startElsewhere("PUT", "/a", form);
        v2.store.run();
        assertThat(tickets()).hasSize(before + 1);
        return write;
    }

    private void storeEarlierTicket() {
        v2.store.put(earlier.toStringUtf8(), "");
    }

    private void removeEarlierTicket() {
        remove(earlier);
    }

    private void remove(ByteString ticket) {
        v2.store.txn(TxnRequest.newBuilder().addSuccess(TxnOps.delete(ticket)).build());
        v2.store.run();
    }

    private List<String> tickets() {
        return v2.store.keys().stream()
                .filter(key -> key.startsWith("/_cairn/v2/tickets/"))
                .toList();
    }
}
