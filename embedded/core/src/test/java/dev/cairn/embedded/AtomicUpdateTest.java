package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.KeptKey;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyRange;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * An update takes effect exactly once, a program can read it from its cache, and an edit does not outlast a kept key.
 */
@Timeout(120)
class AtomicUpdateTest {
    private final EmbeddedEtcd etcd = EmbeddedEtcd.start();
    private final EtcdClient client =
            EtcdClient.connect(etcd.clientUris().get(0).toString());

    @AfterEach
    void close() {
        client.close();
        etcd.close();
    }

    private static String increment(Optional<String> old) {
        return Long.toString(old.map(Long::parseLong).orElse(0L) + 1);
    }

    @Test
    void shouldCountOnceWhetherTheRequestOrTheResponseIsLost() {
        etcd.loseNextResponse("Txn");
        assertThat(client.update("/n", AtomicUpdateTest::increment))
                .isEqualTo(client.get("/n").orElseThrow());
        etcd.failNext("Txn", CallError.TIMEOUT);
        assertThat(client.update("/n", AtomicUpdateTest::increment).value()).isEqualTo("2");

        await().until(() ->
                client.count(KeyRange.prefix("")) == 1 && client.leases().list().isEmpty());
    }

    @Test
    void shouldNotTakeTheSameValueOfAnotherCallerForItsOwn() {
        AtomicInteger calls = new AtomicInteger();
        KeyValue written = client.update("/n", old -> {
            if (calls.incrementAndGet() == 1) {
                client.put("/n", increment(old));
                etcd.loseNextResponse("Txn");
            }
            return increment(old);
        });

        assertThat(written.value()).isEqualTo("2");
    }

    @Test
    void shouldLetAThousandCallersTakeTurns() {
        AtomicInteger attempts = new AtomicInteger();
        assertThat(countFrom(client, 1000, attempts))
                .map(caller -> caller.join().value())
                .doesNotHaveDuplicates();

        assertThat(client.get("/n").orElseThrow().value()).isEqualTo("1000");
        assertThat(attempts).hasValue(1000);
    }

    @Test
    void shouldLetTheCallersOfSeveralClientsCountOnce() {
        try (EtcdClient other = EtcdClient.connect(etcd.clientUri().toString())) {
            List<CompletableFuture<KeyValue>> callers = Stream.of(client, other, etcd.client())
                    .flatMap(each -> countFrom(each, 50, new AtomicInteger()).stream())
                    .toList();
            assertThat(callers).map(caller -> caller.join().value()).doesNotHaveDuplicates();
        }
        assertThat(client.get("/n").orElseThrow().value()).isEqualTo("150");
    }

    private static List<CompletableFuture<KeyValue>> countFrom(EtcdClient client, int callers, AtomicInteger attempts) {
        EtcdClient patient = client.withTimeout(Duration.ofSeconds(90));
        Supplier<KeyValue> count = () -> patient.update("/n", old -> {
            attempts.incrementAndGet();
            return increment(old);
        });
        return Stream.generate(() -> CompletableFuture.supplyAsync(count, Thread::startVirtualThread))
                .limit(callers)
                .toList();
    }

    @Test
    void shouldGiveUpBehindASlowCallerWithAKnownOutcome() {
        client.update("/n", old -> {
            EtcdClient impatient = client.withTimeout(Duration.ofMillis(500));
            assertThatThrownBy(CompletableFuture.supplyAsync(() -> impatient.update("/n", _ -> "late"))::join)
                    .cause()
                    .hasFieldOrPropertyWithValue("reason", EtcdException.Reason.UNAVAILABLE);
            return increment(old);
        });
        assertThat(client.get("/n").orElseThrow().value()).isEqualTo("1");
    }

    @Test
    void shouldDeleteTheKeyOrLeaveItUnchanged() {
        assertThat(client.compute("/n", old -> old)).isEmpty();
        Optional<KeyValue> created = client.compute("/n", _ -> Optional.of("1"));
        assertThat(client.compute("/n", _ -> Optional.of("1")))
                .isEqualTo(created)
                .isEqualTo(client.get("/n"));

        etcd.loseNextResponse("Txn");
        AtomicInteger calls = new AtomicInteger();
        assertThat(client.compute("/n", old -> old.filter(_ -> calls.incrementAndGet() < 0)))
                .isEmpty();
        assertThat(calls).hasValue(1);
        assertThat(client.get("/n")).isEmpty();
    }

    @Test
    void shouldKeepTheLeaseAndWriteNothingIfTheFunctionThrows() {
        long lease = client.leases().grant(Duration.ofHours(1));
        client.put(Op.put("/n", "1").withLease(lease));
        assertThatThrownBy(() -> client.update("/n", old -> increment(Optional.of("x"))))
                .isInstanceOf(NumberFormatException.class);

        assertThat(client.update("/n", AtomicUpdateTest::increment))
                .isEqualTo(client.get("/n").orElseThrow())
                .extracting(KeyValue::value, KeyValue::lease)
                .containsExactly("2", lease);
    }

    @Test
    void shouldSendNothingTooLateToLearnItsOutcome() {
        client.put("/n", "1");
        assertThatThrownBy(() -> client.withTimeout(Duration.ofSeconds(2)).update("/n", old -> {
                    Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(1600));
                    return increment(old);
                }))
                .hasFieldOrPropertyWithValue("reason", EtcdException.Reason.UNAVAILABLE)
                .hasMessageContaining("timed out after 2s");

        assertThat(client.get("/n").orElseThrow().value()).isEqualTo("1");
    }

    @Test
    void shouldDeleteAKeptKeyThatWasEditedJustBeforeItsEnd() {
        for (int i = 0; i < 20; i++) {
            KeptKey kept = client.keep("/kept", "own");
            client.put("/kept", "edited");
            kept.close();
            assertThat(client.get("/kept")).isEmpty();
        }
        KeptKey kept = client.keep("/kept", "own");
        client.put(Op.put("/kept", "of another owner").withLease(client.leases().grant(Duration.ofHours(1))));
        kept.close();
        assertThat(client.get("/kept")).isPresent();
    }

    @Test
    void shouldShowACallerItsOwnWritesInItsCache() {
        for (EtcdClient each : List.of(client, etcd.client())) {
            KeyCache cache = each.cache("/data/");
            for (int i = 0; i < 100; i++) {
                long revision = each.put("/data/a", "" + i);
                assertThat(cache.viewSince(revision).get("/data/a").map(KeyValue::modRevision))
                        .contains(revision);
            }
            long outside = each.put("/other", "");
            assertThat(cache.viewSince(outside).revision()).isEqualTo(outside);
        }
        KeyCache impatient = client.withTimeout(Duration.ofSeconds(1)).cache("/data/");
        assertThatThrownBy(() -> impatient.viewSince(1000))
                .isInstanceOf(EtcdException.class)
                .hasMessageContaining("has not reached revision 1000");
    }

    @Test
    void shouldReadAsManyOfTheOldestKeysAsTheLimitSays() {
        Stream.of("/q/c", "/q/a", "/q/b").forEach(key -> client.put(key, ""));

        assertThat(client.get(Query.prefix("/q/").oldest()).toMap()).containsOnlyKeys("/q/c");
        assertThat(client.get(Query.prefix("/q/").oldest().limit(2)).toMap().keySet())
                .containsExactly("/q/c", "/q/a");
    }
}
