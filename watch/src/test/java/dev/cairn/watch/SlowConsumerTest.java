package dev.cairn.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.Event;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.testing.Volume;
import dev.cairn.watch.MemoryRevisionLog.Change;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients that do not read: checks that they use bounded memory and miss no events. */
@Timeout(60)
class SlowConsumerTest {
    private static final int REVISIONS = Volume.of(60_000);
    private static final int WATCHERS = 50;
    private static final long STREAM_BUDGET = 256 << 10;
    private static final long HUB_BUDGET = 1 << 20;

    /** Upper bound for an event with its overhead and one reference to it. */
    private static final long ONE_EVENT = 1024;

    private final MemoryRevisionLog log = new MemoryRevisionLog();
    private final WatchOptions options = new WatchOptions(
            1, 1 << 20, 64 << 10, 1000, STREAM_BUDGET, HUB_BUDGET, 1000, 1 << 20, 1024, 1 << 20, WatchLimits.DEFAULT);
    private final WatchHub hub =
            new WatchHub(log, options, MemoryPlan.ofHeap(1 << 30), new FixedHeaders(), bound -> 0, () -> {});

    @Test
    void shouldKeepNoMoreThanTheBudgetAndLoseNothing() {
        ManualOutput output = new ManualOutput();
        WatchStream stream = hub.open(output);
        for (int i = 0; i < WATCHERS; i++) {
            stream.onRequest(watch("key", false));
        }
        output.take();
        output.setWindow(0);
        long most = 0;
        for (int i = 0; i < REVISIONS; i++) {
            write(List.of(Change.put("key", "value " + i)));
            output.runTask();
            hub.doWork(0);
            most = Math.max(most, hub.bytesPending());
        }
        // Hundreds of thousands of events are pending, but the budget holds only a few thousand of them.
        assertThat(most).isBetween(STREAM_BUDGET / 2, STREAM_BUDGET + ONE_EVENT);
        assertThat(hub.slowWatchers()).isEqualTo(WATCHERS);
        assertThat(output.waitingTasks()).isZero();

        long[] last = new long[WATCHERS];
        Arrays.fill(last, 1);
        int responses = 0;
        boolean busy = true;
        while (busy) {
            if (output.setWindow(Integer.MAX_VALUE)) {
                stream.onReady();
            }
            busy = hub.doWork(0) > 0;
            busy |= output.runTask();
            for (WatchResponse response : output.take()) {
                responses++;
                int id = (int) response.getWatchId();
                for (dev.cairn.proto.mvccpb.Event event : response.getEventsList()) {
                    assertThat(event.getKv().getModRevision()).isEqualTo(++last[id]);
                }
            }
            assertThat(hub.bytesPending()).isLessThanOrEqualTo(STREAM_BUDGET + ONE_EVENT);
        }
        assertThat(last).containsOnly(REVISIONS + 1);
        assertThat(hub.slowWatchers()).isZero();
        assertThat(hub.bytesPending()).isZero();
        // Watchers that are behind share the reading: there are far fewer passes than with one scan for each.
        assertThat(log.reads()).isLessThan(REVISIONS / 10);
        assertThat((long) REVISIONS * WATCHERS / responses).isGreaterThan(50);
    }

    @Test
    void shouldLimitAllStreamsToTheHubBudget() {
        int streams = 100;
        for (int i = 0; i < streams; i++) {
            ManualOutput output = new ManualOutput();
            hub.open(output).onRequest(watch("key " + i, false));
            output.setWindow(0);
        }
        String value = "x".repeat(500);
        for (int i = 0; i < 1000; i++) {
            for (int s = 0; s < streams; s++) {
                write(List.of(Change.put("key " + s, value)));
            }
        }
        assertThat(hub.bytesPending())
                .isGreaterThan(HUB_BUDGET / 2)
                .isLessThan(HUB_BUDGET + streams * (STREAM_BUDGET / 16 + ONE_EVENT));
        assertThat(hub.slowWatchers()).isEqualTo(streams);
    }

    @Test
    void shouldKeepAnyNumberOfBlockedStreamsWithinTheAccountAndServeTheOthers() {
        MemoryPlan plan = MemoryPlan.ofHeap(64 << 20);
        MemoryAccount account = plan.account(MemoryUse.EVENTS);
        WatchHub small = new WatchHub(log, WatchOptions.of(1, 1 << 20), plan, new FixedHeaders(), bound -> 0, () -> {});
        List<WatchStream> blocked = new ArrayList<>();
        for (int i = 0; i < 2000; i++) {
            ManualOutput output = new ManualOutput();
            output.setWindow(1);
            blocked.add(small.open(output));
            blocked.get(i).onRequest(watch("key", false));
        }
        ManualOutput reader = new ManualOutput();
        small.open(reader).onRequest(watch("key", false));

        for (int i = 0; i < 100; i++) {
            List<Event> events = log.write(List.of(Change.put("key", "x".repeat(500))));
            small.onEvents(log.currentRevision(), events);
        }
        runUntilIdle(small, reader);

        assertThat(reader.take()).flatMap(WatchResponse::getEventsList).hasSize(100);
        assertThat(small.bytesPending()).isEqualTo(account.used()).isLessThan(account.limit() + 2 * ONE_EVENT);
        blocked.forEach(WatchStream::close);
        assertThat(account.used()).isZero();
    }

    @Test
    void shouldResumeAWatcherIfTheTransportBecomesReadyDuringADrain() {
        ManualOutput output = new ManualOutput();
        output.setWindow(1);
        WatchStream stream = hub.open(output);
        stream.onRequest(watch("key", false));
        hub.eventMemory().take(2 * HUB_BUDGET);
        write(List.of(Change.put("key", "value")));
        hub.eventMemory().release(2 * HUB_BUDGET);
        assertThat(hub.slowWatchers()).isOne();

        output.setWindow(Integer.MAX_VALUE);
        output.beUnreadyOnce();
        stream.onReady();
        stream.onReady();
        runUntilIdle(hub, output);

        assertThat(output.take()).flatMap(WatchResponse::getEventsList).hasSize(1);
    }

    @Test
    void shouldHoldNoLargeEventForEachBlockedStreamAndSendThemLater() {
        int valueBytes = 200_000;
        Map<ManualOutput, WatchStream> streams = new LinkedHashMap<>();
        for (int i = 0; i < 50; i++) {
            ManualOutput output = new ManualOutput();
            output.setWindow(1);
            WatchStream stream = hub.open(output);
            stream.onRequest(watch("key " + i, false));
            output.take();
            streams.put(output, stream);
            write(List.of(Change.put("key " + i, "x".repeat(valueBytes))));
        }
        assertThat(hub.bytesPending()).isLessThan(HUB_BUDGET + valueBytes + ONE_EVENT);

        // The last streams hold nothing, and must not wait for the first ones.
        List<ManualOutput> outputs = new ArrayList<>(streams.keySet());
        Collections.reverse(outputs);
        for (ManualOutput output : outputs) {
            output.setWindow(1);
            Objects.requireNonNull(streams.get(output)).onReady();
            while (hub.doWork(0) > 0 || output.runTask()) {
                assertThat(hub.bytesPending()).isLessThan(HUB_BUDGET + 2 * (valueBytes + ONE_EVENT));
            }
            assertThat(output.take()).extracting(WatchResponse::getEventsCount).containsExactly(1);
        }
        assertThat(hub.slowWatchers()).isZero();
    }

    @Test
    void shouldNotReadLargeEventsFasterThanTheExecutorsTakeThem() {
        int valueBytes = 200_000;
        List<ManualOutput> outputs = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            write(List.of(Change.put("key " + i, "x".repeat(valueBytes))));
            WatchRequest.Builder request = watch("key " + i, false).toBuilder();
            request.getCreateRequestBuilder().setStartRevision(log.currentRevision());
            outputs.add(new ManualOutput());
            hub.open(outputs.get(i)).onRequest(request.build());
        }
        boolean busy = true;
        while (busy) {
            while (hub.doWork(0) > 0) {
                // The budget, the overdraft, and one pass.
                assertThat(hub.bytesPending()).isLessThan(2 * HUB_BUDGET + options.passBytesMax() + 2 * valueBytes);
            }
            busy = outputs.stream().anyMatch(ManualOutput::runTask);
        }
        assertThat(outputs)
                .allSatisfy(output -> assertThat(output.take())
                        .extracting(WatchResponse::getEventsCount)
                        .containsExactly(0, 1));
    }

    @Test
    void shouldSendRevisionGreaterThanTheBudgetToOneWatcherAfterTheOther() {
        ManualOutput output = new ManualOutput();
        WatchStream stream = hub.open(output);
        int watchers = 8;
        for (int i = 0; i < watchers; i++) {
            stream.onRequest(watch("key", true));
        }
        output.take();
        output.setWindow(0);
        List<Change> changes = new ArrayList<>();
        for (int i = 0; i < 5000; i++) {
            changes.add(Change.put("key" + i, "value"));
        }
        write(changes);
        long oneRevision = 5000L * (ONE_EVENT / 2);
        assertThat(hub.bytesPending()).isLessThan(STREAM_BUDGET + oneRevision);
        List<Long> served = new ArrayList<>();
        boolean busy = true;
        while (busy) {
            if (output.setWindow(1)) {
                stream.onReady();
            }
            busy = hub.doWork(0) > 0;
            busy |= output.runTask();
            for (WatchResponse response : output.take()) {
                assertThat(response.getEventsCount()).isEqualTo(5000);
                served.add(response.getWatchId());
            }
            assertThat(hub.bytesPending()).isLessThan(STREAM_BUDGET + oneRevision);
        }
        assertThat(served).doesNotHaveDuplicates().hasSize(watchers);
        assertThat(hub.slowWatchers()).isZero();
    }

    @Test
    void shouldResumeEachWatcherOfALargeRevisionOnlyAFewTimes() {
        int watchers = 200;
        ManualOutput output = new ManualOutput();
        WatchStream stream = hub.open(output);
        for (int i = 0; i < watchers; i++) {
            stream.onRequest(watch("key", true));
        }
        output.take();
        write(largePuts());

        assertThat(runUntilIdle(hub, output)).isLessThan(10 * watchers);
        assertThat(output.take()).hasSize(watchers).allMatch(response -> response.getEventsCount() == 1200);
        assertThat(hub.slowWatchers()).isZero();
    }

    @Test
    void shouldResumeAllWatchersIfTheFirstOnesFindNothingToSend() {
        ManualOutput output = new ManualOutput();
        WatchStream stream = hub.open(output);
        WatchRequest.Builder puts = watch("key", true).toBuilder();
        puts.getCreateRequestBuilder().addFilters(WatchCreateRequest.FilterType.NODELETE);
        for (int i = 0; i < WATCHERS; i++) {
            stream.onRequest(puts.build());
        }
        List<Change> changes = largePuts();
        largePuts().forEach(put -> changes.add(new Change(put.key(), null)));
        write(changes);
        assertThat(hub.slowWatchers()).isEqualTo(WATCHERS - 1);
        log.compactWithin(log.currentRevision());

        runUntilIdle(hub, output);
        assertThat(hub.slowWatchers()).isZero();
    }

    @Test
    void shouldReadALargeRevisionOnceForAllWatchers() {
        WatchHub roomy = new WatchHub(
                log, WatchOptions.of(1, 1 << 20), MemoryPlan.ofHeap(1 << 30), new FixedHeaders(), bound -> 0, () -> {});
        ManualOutput output = new ManualOutput();
        WatchStream stream = roomy.open(output);
        for (int i = 0; i < 200; i++) {
            stream.onRequest(watch("key", true));
        }
        output.take();
        List<Event> events = log.write(largePuts());
        roomy.onEvents(log.currentRevision(), events);

        runUntilIdle(roomy, output);
        assertThat(output.take()).hasSize(200).allMatch(response -> response.getEventsCount() == 1200);
        assertThat(log.reads()).isOne();
    }

    /** The client takes one response in each step, as an API server that lags with its leases and pods. */
    @ParameterizedTest
    @ValueSource(ints = {30, 40, 60})
    void shouldNotStarveALightWatcherBehindAHeavyOne(int writesPerStep) {
        WatchHub roomy = new WatchHub(
                log, WatchOptions.of(1, 1 << 20), MemoryPlan.ofHeap(1 << 30), new FixedHeaders(), bound -> 0, () -> {});
        ManualOutput output = new ManualOutput();
        WatchStream stream = roomy.open(output);
        for (String key : List.of("lease", "pod")) {
            WatchRequest.Builder request = watch(key, false).toBuilder();
            request.getCreateRequestBuilder().setPrevKv(true);
            stream.onRequest(request.build());
        }
        output.take();
        output.setWindow(0);
        Change lease = Change.put("lease", "x".repeat(500));
        Change pod = Change.put("pod", "x".repeat(12_000));
        long[] last = new long[2];

        for (int step = 0; step < 100; step++) {
            for (int i = 0; i < 4 * writesPerStep; i++) {
                List<Event> events = log.write(List.of(i % 4 == 0 ? pod : lease));
                roomy.onEvents(log.currentRevision(), events);
            }
            if (step > 10 && output.setWindow(1)) {
                stream.onReady();
            }
            runUntilIdle(roomy, output);
            for (WatchResponse response : output.take()) {
                last[(int) response.getWatchId()] = response.getEvents(response.getEventsCount() - 1)
                        .getKv()
                        .getModRevision();
            }
        }

        assertThat(last[0]).as("leases").isGreaterThan(log.currentRevision() * 95 / 100);
        assertThat(last[1]).as("pods, which exceed what the client takes").isGreaterThan(7000);
    }

    /** More than the budget of a stream. */
    private static List<Change> largePuts() {
        List<Change> puts = new ArrayList<>();
        for (int i = 0; i < 1200; i++) {
            puts.add(Change.put("key " + i, "value"));
        }
        return puts;
    }

    /** Returns the number of resumed watchers and passes. */
    private static int runUntilIdle(WatchHub hub, ManualOutput output) {
        int work = 0;
        int before;
        do {
            before = work;
            work += hub.doWork(0);
        } while (output.runTask() || work > before);
        return work;
    }

    private void write(List<Change> changes) {
        List<Event> events = log.write(changes);
        hub.onEvents(log.currentRevision(), events);
    }

    /** Watches one key, or all keys from it on. */
    private static WatchRequest watch(String key, boolean andAllAfter) {
        WatchCreateRequest.Builder create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
        if (andAllAfter) {
            create.setRangeEnd(ByteString.copyFrom(new byte[1]));
        }
        return WatchRequest.newBuilder().setCreateRequest(create).build();
    }
}
