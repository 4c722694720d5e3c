package dev.cairn.simulation;

import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.testing.history.Event;
import dev.cairn.testing.history.Messages;
import dev.cairn.testing.history.WatchGuarantees;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A client that watches a range from the first revision on. When its member crashes, and also at random, it continues
 * on another member after the last revision that it has received.
 */
final class SimWatcher {
    private static final long LOOK_NANOS = 200_000_000;

    private final Simulation simulation;
    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final String key;
    private final @Nullable String end;
    private final boolean previous;
    private final List<WatchGuarantees.Watcher> ended = new ArrayList<>();
    private List<WatchGuarantees.Told> told = new ArrayList<>();
    private long first = 1;
    private @Nullable SimWatchStream connection;
    private long next = 1;
    private boolean steady;
    private boolean gone;

    SimWatcher(Simulation simulation, SimScheduler scheduler, String key, @Nullable String end) {
        this.simulation = simulation;
        this.scheduler = scheduler;
        this.random = scheduler.random();
        this.key = key;
        this.end = end;
        // Previous values are not available for compacted revisions.
        this.previous = random.nextBoolean() && !simulation.options().compacts();
    }

    void start() {
        check();
    }

    /** Disconnects for good. */
    void leave() {
        gone = true;
        if (connection != null && connection.isOpen()) {
            connection.close();
        }
    }

    /** While it is steady, it does not change the member at random. */
    void steady(boolean value) {
        steady = value;
    }

    /** All its watches. One ends when its next revision has been compacted. */
    List<WatchGuarantees.Watcher> watched() {
        List<WatchGuarantees.Watcher> all = new ArrayList<>(ended);
        all.add(current());
        return all;
    }

    int responses() {
        return watched().stream().mapToInt(watch -> watch.told().size()).sum();
    }

    /** Describes an event that has not arrived yet; null if there is none. */
    @Nullable
    String missing(KeyJournal journal) {
        List<Event> events = journal.events(key, end, next, journal.newest());
        return events.isEmpty() ? null : "watch of " + key + ": missing event " + events.get(0);
    }

    private WatchGuarantees.Watcher current() {
        return new WatchGuarantees.Watcher(key, end, first, previous, told);
    }

    /** Continues after the compacted revision; the events in between are lost. */
    private void beginAnew(long compacted) {
        ended.add(current());
        told = new ArrayList<>();
        first = compacted + 1;
        next = first;
    }

    private void check() {
        scheduler.after(LOOK_NANOS / 2 + random.nextLong(LOOK_NANOS), "watcher", () -> {
            if (gone) {
                return;
            }
            SimWatchStream now = connection;
            if (now != null && now.isOpen() && !steady && random.nextInt(25) == 0) {
                now.close();
                connection = null;
            } else if (now == null || !now.isOpen()) {
                SimProcess process = simulation.anyProcess();
                connection = process == null ? null : connect(process);
            } else if (random.nextInt(10) == 0 && !simulation.isQuiet()) {
                // Not while all is quiet: the request would make the member look for events again.
                now.askProgress();
            }
            check();
        });
    }

    private SimWatchStream connect(SimProcess member) {
        SimWatchStream stream = new SimWatchStream(simulation, scheduler, member, this::receive);
        stream.request(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(Messages.bytes(key))
                        .setRangeEnd(Messages.bytes(end))
                        .setStartRevision(next)
                        .setPrevKv(previous)
                        .setProgressNotify(true)));
        return stream;
    }

    private void receive(WatchResponse response) {
        if (response.getCompactRevision() >= next && simulation.options().compacts()) {
            Objects.requireNonNull(connection).close();
            beginAnew(response.getCompactRevision());
            return;
        }
        if (response.getCanceled()) {
            throw new AssertionError("a watcher was canceled: " + response);
        }
        if (response.getCreated()) {
            return;
        }
        List<Event> events = Messages.events(response);
        long revision = response.getHeader().getRevision();
        told.add(new WatchGuarantees.Told(revision, events));
        next = Math.max(
                next,
                1 + (events.isEmpty() ? revision : events.get(events.size() - 1).revision()));
    }
}
