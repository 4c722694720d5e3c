package dev.cairn.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.RevisionLog;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.watch.MemoryRevisionLog.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Two watchers of one stream read a revision that exceeds its budget. Each gets every event once, or is cancelled. */
@Timeout(60)
class CatchUpTest {
    /** With this many events, a revision is a {@link LongRevision}. */
    private static final int LONG = 25_000;

    /** With this many, it only exceeds the budget of a stream. */
    private static final int LARGE = 6000;

    private final MemoryRevisionLog log = new MemoryRevisionLog();
    private final ManualOutput output = new ManualOutput();
    private final List<WatchResponse> responses = new ArrayList<>();

    @ParameterizedTest
    @CsvSource({"25000, 100", "25000, 6000", "25000, 25000", "6000, 25000"})
    void shouldSendALongRevisionWhileAnotherWatcherFillsTheBudget(int first, int second) {
        write(first, second);

        catchUp(log);

        assertThat(List.of(eventsOf(0), eventsOf(1))).containsExactly(first, second);
    }

    /** The read fails among the events of either watcher, and for the long revision also while it is measured. */
    @ParameterizedTest
    @CsvSource({"100, 50", "100, 3000", "6000, 3000", "6000, 9000", "25000, 28000", "25000, 40000"})
    void shouldSendEachEventOnceIfAReadFailsWithinARevision(int first, int failAfter) {
        write(first, LARGE);
        log.failAfter(failAfter);

        catchUp(log);

        assertThat(List.of(eventsOf(0), eventsOf(1))).containsExactly(first, LARGE);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, LARGE, LONG})
    void shouldCancelWatchersWhoseRevisionIsCompactedWhileItIsRead(int first) {
        write(first, LARGE);
        log.write(List.of(Change.put("other", "value")));
        log.betweenEvents(() -> log.compact(3));
        log.failAfter(first + LARGE / 2);

        catchUp(log);

        assertThat(responses)
                .filteredOn(response -> !response.getCreated())
                .hasSize(2)
                .allMatch(response -> response.getCompactRevision() == 3);
    }

    @Test
    void shouldKeepTheCompleteRevisionsOfAReadThatFails() {
        write(10, 10);
        write(LARGE, 10);
        log.failAfter(100);

        catchUp(log);

        assertThat(List.of(eventsOf(0), eventsOf(1))).containsExactly(10 + LARGE, 20);
    }

    @Test
    void shouldSendALongRevisionWhoseFirstEventsAreLargeAndForAnotherWatcher() throws KvException {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < 15; i++) {
            txn.addSuccessBuilder()
                    .getRequestPutBuilder()
                    .setKey(ByteString.copyFromUtf8((i < 9 ? "a/" : "b/") + i))
                    .setValue(ByteString.copyFrom(new byte[1 << 20]));
        }
        try (MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()))) {
            store.txn(txn.build());
            store.applied(1, 1);

            catchUp(store);
        }

        assertThat(List.of(eventsOf(0), eventsOf(1))).containsExactly(9, 6);
    }

    /** A pass reads more than the stream has room for. The events of "c" are for nobody. */
    @ParameterizedTest
    @ValueSource(ints = {1, 30, 100})
    void shouldReadEachLongValueOnce(int putsPerRevision) {
        int puts = 3000;
        for (int first = 0; first < puts; first += putsPerRevision) {
            log.write(IntStream.range(first, first + putsPerRevision)
                    .mapToObj(i -> Change.put((i % 10 == 0 ? "c/" : "a/") + i, "x".repeat(4000)))
                    .toList());
        }
        AtomicInteger read = new AtomicInteger();
        log.betweenEvents(read::incrementAndGet);

        catchUp(log, "a");

        assertThat(eventsOf(0)).isEqualTo(puts - puts / 10);
        assertThat(read).hasValue(puts);
    }

    /** Writes one revision with these numbers of events for the two watchers. */
    private void write(int first, int second) {
        List<Change> changes = new ArrayList<>();
        for (int i = 0; i < first + second; i++) {
            changes.add(Change.put((i < first ? "a/" : "b/") + i, "value"));
        }
        log.write(changes);
    }

    private void catchUp(RevisionLog history) {
        catchUp(history, "a", "b");
    }

    private void catchUp(RevisionLog history, String... prefixes) {
        WatchHub hub = new WatchHub(
                history,
                WatchOptions.of(1, 1 << 20),
                MemoryPlan.ofHeap(1 << 30),
                new FixedHeaders(),
                bound -> 0,
                () -> {});
        WatchStream stream = hub.open(output);
        for (String prefix : prefixes) {
            stream.onRequest(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8(prefix + "/"))
                            .setRangeEnd(ByteString.copyFromUtf8(prefix + "0"))
                            .setStartRevision(2))
                    .build());
        }
        while (hub.doWork(0) > 0 || output.runTask()) {
            responses.addAll(output.take());
        }
        assertThat(hub.slowWatchers()).isZero();
        assertThat(hub.bytesPending()).isZero();
    }

    private int eventsOf(long watchId) {
        return responses.stream()
                .filter(response -> response.getWatchId() == watchId)
                .mapToInt(WatchResponse::getEventsCount)
                .sum();
    }
}
