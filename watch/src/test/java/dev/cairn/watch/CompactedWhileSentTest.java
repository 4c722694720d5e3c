package dev.cairn.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.watch.MemoryRevisionLog.Change;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compactions between the moment at which a response gets its length and that at which the transport reads it. */
class CompactedWhileSentTest {
    private static final int LONG_REVISION_KEYS = 30_000;

    private final MemoryRevisionLog log = new MemoryRevisionLog();
    private final WatchHub hub = new WatchHub(
            log,
            WatchOptions.of(Long.MAX_VALUE / 2, 1536 << 10),
            MemoryPlan.ofHeap(1 << 30),
            new FixedHeaders(),
            bound -> 0,
            () -> {});
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private final ArrayDeque<EncodedResponse> sent = new ArrayDeque<>();
    private final WatchStream stream = hub.open(new Output());
    private boolean ready = true;

    @ParameterizedTest
    @ValueSource(ints = {3_000, LONG_REVISION_KEYS})
    void shouldOmitThePreviousValuesThatAreGone(int keys) throws InvalidProtocolBufferException {
        EncodedResponse response = responseToDeletionOf(keys);

        log.compact(log.currentRevision());

        ByteString bytes = response.toByteString();
        assertThat(bytes.size()).isEqualTo(response.size());
        List<Event> events = WatchResponse.parseFrom(bytes).getEventsList();
        assertThat(events.stream().map(event -> event.getKv().getKey().toStringUtf8()))
                .containsExactlyElementsOf(keys(keys).toList());
        assertThat(events.get(keys - 1).hasPrevKv()).isFalse();
    }

    @Test
    void shouldHoldTheEventsUntilTheyAreRead() throws InvalidProtocolBufferException {
        EncodedResponse response = responseToDeletionOf(LONG_REVISION_KEYS);

        write(Stream.of(Change.put("k100000", "again")));
        log.compact(log.currentRevision());

        assertThat(WatchResponse.parseFrom(response.toByteString()).getEventsCount())
                .isEqualTo(LONG_REVISION_KEYS);
        assertThat(log.holds()).isZero();
    }

    @Test
    void shouldHoldTheEventsAgainIfTheStoreStillHasThem() throws InvalidProtocolBufferException {
        EncodedResponse response = responseToDeletionOf(LONG_REVISION_KEYS);

        log.loseHolds();

        assertThat(WatchResponse.parseFrom(response.toByteString()).getEventsCount())
                .isEqualTo(LONG_REVISION_KEYS);
        assertThat(log.holds()).isZero();
    }

    @Test
    void shouldFailIfTheEventsAreGone() {
        EncodedResponse response = responseToDeletionOf(LONG_REVISION_KEYS);

        write(Stream.of(Change.put("k100000", "again")));
        log.compact(log.currentRevision());
        log.loseHolds();

        assertThatIllegalStateException().isThrownBy(response::toByteString).withMessageContaining("compacted");
    }

    /** A compaction at a revision removes those of its writes that it has replaced itself. */
    @Test
    void shouldFailIfOneEventIsGone() {
        EncodedResponse response = responseToDeletionOf(LONG_REVISION_KEYS, Change.put("k100000", "replaced"));

        log.compactWithin(log.currentRevision());

        assertThatIllegalStateException().isThrownBy(response::toByteString).withMessageContaining("compacted");
    }

    /** Nothing of the message is on its way yet, so the other watchers of the stream need not suffer. */
    @Test
    void shouldEndOnlyTheWatcherWhoseRevisionIsGoneBeforeItIsSent() throws InvalidProtocolBufferException {
        ready = false;
        watchDeletionOf(LONG_REVISION_KEYS);
        stream.onRequest(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("other")))
                .build());
        write(Stream.of(Change.put("k100000", "again"), Change.put("other", "v")));
        log.compact(log.currentRevision());
        log.loseHolds();

        ready = true;
        stream.onReady();
        run();

        List<String> responses = new ArrayList<>();
        for (EncodedResponse encoded : sent) {
            WatchResponse response = WatchResponse.parseFrom(encoded.toByteString());
            responses.add(response.getWatchId() + ": " + response.getEventsCount() + " events, compacted "
                    + response.getCompactRevision());
        }
        assertThat(responses.subList(2, responses.size()))
                .containsExactlyInAnyOrder("0: 0 events, compacted 4", "1: 1 events, compacted 0");
        assertThat(hub.slowWatchers() + hub.bytesPending() + log.holds()).isZero();
    }

    private EncodedResponse responseToDeletionOf(int keys, Change... before) {
        watchDeletionOf(keys, before);
        return sent.getLast();
    }

    /** @param before changes of the same revision */
    private void watchDeletionOf(int keys, Change... before) {
        write(keys(keys).map(key -> Change.put(key, "v".repeat(500))));
        write(Stream.concat(Stream.of(before), keys(keys).map(Change::delete)));
        WatchCreateRequest.Builder watch = WatchCreateRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setRangeEnd(ByteString.copyFromUtf8("l"))
                .setStartRevision(log.currentRevision())
                .setPrevKv(true);
        stream.onRequest(WatchRequest.newBuilder().setCreateRequest(watch).build());
        run();
    }

    private void run() {
        while (hub.doWork(0) > 0 || !tasks.isEmpty()) {
            while (!tasks.isEmpty()) {
                tasks.remove().run();
            }
        }
    }

    private static Stream<String> keys(int count) {
        return IntStream.range(0, count).mapToObj(i -> "k" + (100_000 + i));
    }

    private void write(Stream<Change> changes) {
        List<dev.cairn.mvcc.Event> events = log.write(changes.toList());
        hub.onEvents(log.currentRevision(), events);
    }

    private final class Output implements WatchOutput {
        @Override
        public boolean isReady() {
            return ready;
        }

        @Override
        public void send(EncodedResponse response) {
            sent.add(response);
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public void fail(Failure failure) {
            throw new AssertionError(failure);
        }
    }
}
