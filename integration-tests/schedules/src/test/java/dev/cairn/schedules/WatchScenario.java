package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.loops.DutyThread;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.snapshot.StoreCopies;
import dev.cairn.mvcc.snapshot.StoreReplacement;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.testing.Records;
import dev.cairn.watch.HeaderSource;
import dev.cairn.watch.WatchHub;
import dev.cairn.watch.WatchLimits;
import dev.cairn.watch.WatchOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;

/**
 * The apply loop publishes, compacts and replaces the store, while the watch thread catches up and ticks, and an event
 * loop creates, cancels and closes watchers, requests progress, and is not always ready. In some runs each revision is
 * flushed in parts, and is too long for its stream.
 */
final class WatchScenario implements HeaderSource {
    private static final List<String> KEYS = List.of("a", "b", "ab");
    private static final long TICK_NANOS = 1000;

    private final Schedule schedule;
    private final boolean longRevisions;
    private final MvccStore store;

    /** The keys that each revision writes, from revision 2 on. */
    private final List<String> history = new ArrayList<>();

    private volatile long nowNanos;

    WatchScenario(Schedule schedule) {
        this.schedule = schedule;
        for (int entries = 2 + schedule.below(4); entries > 0; entries--) {
            history.add(KEYS.get(schedule.below(KEYS.size())));
        }
        longRevisions = schedule.oneIn(4);
        StoreLimits limits = Records.with(StoreLimits.DEFAULT, "partChanges", 1);
        store = longRevisions ? MvccStore.open(options().withFlush(1, 1, 1).withLimits(limits)) : open();
    }

    private static StoreOptions options() {
        return StoreOptions.of(new MemoryBackend.Disk()).withoutCompression();
    }

    private static MvccStore open() {
        return MvccStore.open(options());
    }

    void run() throws Exception {
        // With the small budget, a stream holds one event.
        boolean roomy = schedule.oneIn(2);
        WatchOptions options = new WatchOptions(
                TICK_NANOS,
                1 << 10,
                1 << 10,
                2,
                roomy ? 1 << 20 : 1,
                1 << 20,
                2,
                1 << 10,
                1 + schedule.below(3),
                1 << 10,
                longRevisions ? Records.with(WatchLimits.DEFAULT, "revisionBytesMax", 1L) : WatchLimits.DEFAULT);
        DutyThread watch = new DutyThread(schedule.threads, "watch", Explorer::report);
        WatchHub hub = new WatchHub(store, options, store.memory(), this, bound -> 0, watch::wake);
        store.setListener(hub);
        watch.start(List.of(Schedule.untimed(hub::doWork, () -> nowNanos)));
        ExecutorService loop = schedule.newLoop("io");
        WatchClient client = new WatchClient(hub, loop, schedule.oneIn(2) ? 1 : 100, history);
        WatchClient other = new WatchClient(hub, loop, 1, history);
        client.watch(1, "a", 0);
        if (schedule.oneIn(2)) {
            client.watch(2, "b", 0);
            schedule.awaitIdle();
        }

        int replacedFrom = schedule.oneIn(4) ? 1 + schedule.below(history.size()) : Integer.MAX_VALUE;
        StoreReplacement replacement = replacedFrom > history.size() ? null : leadersStore();
        boolean compacts = schedule.oneIn(4);
        schedule.start("apply", () -> apply(hub, replacedFrom, replacement, compacts));
        int requests = schedule.below(4);
        for (int i = 0; i < requests; i++) {
            request(i, client, other, watch);
        }
        // A request is answered only if all watchers are in sync when it arrives, which is certain in this case.
        boolean inSync = roomy && !longRevisions && replacement == null && requests == 0;
        if (inSync) {
            client.requestProgress();
        }

        schedule.awaitIdle();
        client.checkComplete(history.size() + 1);
        other.checkComplete(history.size() + 1);
        assertThat(!inSync || client.progressResponses() == 1)
                .as("progress is answered")
                .isTrue();
        assertThat(hub.eventsPending() + hub.slowWatchers())
                .as("pending events and slow watchers")
                .isZero();

        schedule.start("stop", hub::close);
        WatchClient late = new WatchClient(hub, loop, 1, history);
        schedule.awaitIdle();
        assertThat(List.of(client, other, late)).allMatch(WatchClient::hasEnded);
        assertThat(hub.streams() + hub.watchers())
                .as("streams and watchers after the end")
                .isZero();
        watch.stop();
        loop.shutdown();
    }

    private void request(int number, WatchClient client, WatchClient other, DutyThread watch) {
        switch (schedule.below(7)) {
            case 0, 1 -> client.watch(10 + number, KEYS.get(schedule.below(2)), schedule.below(4));
            case 2 -> client.requestProgress();
            case 3 -> client.cancel(1 + schedule.below(2));
            case 4 -> other.watch(10 + number, "b", schedule.below(3));
            case 5 -> other.close();
            default -> {
                nowNanos += 2 * TICK_NANOS;
                watch.wake();
            }
        }
    }

    private StoreReplacement leadersStore() throws Exception {
        try (MvccStore leader = open()) {
            for (int index = 1; index <= history.size(); index++) {
                Writes.put(leader, index, history.get(index - 1));
            }
            return StoreCopies.copy(leader, options());
        }
    }

    private void apply(WatchHub hub, int replacedFrom, StoreReplacement replacement, boolean compacts)
            throws Exception {
        for (int index = 1; index <= history.size(); index++) {
            if (index == replacedFrom) {
                store.replace(replacement).close();
                hub.onRestore();
                return;
            }
            if (compacts && index == history.size()) {
                store.scheduleCompaction(index, null);
            }
            Writes.put(store, index, history.get(index - 1));
        }
    }

    @Override
    public long clusterId() {
        return 1;
    }

    @Override
    public long memberId() {
        return 1;
    }

    @Override
    public long raftTerm() {
        return 1;
    }

    @Override
    public long leaderId() {
        return 0;
    }
}
