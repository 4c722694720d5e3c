package dev.cairn.simulation;

import dev.cairn.proto.etcdserverpb.WatchCancelRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.testing.history.Event;
import dev.cairn.testing.history.Messages;
import dev.cairn.testing.history.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A client that creates and cancels watchers on one stream: of keys and ranges, from the past, the present and the
 * future, with and without filters. Each response is compared with the {@link KeyJournal} when it arrives.
 */
final class ChangingWatchers {
    private static final long STEP_NANOS_MAX = 400_000_000;
    private static final int WATCHERS_MAX = 6;
    private static final long ALL_WATCHERS = -1;

    private final Simulation simulation;
    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final KeyJournal journal;
    private final TreeMap<Long, Watcher> watchers = new TreeMap<>();
    private @Nullable SimWatchStream stream;
    private long lastId;

    ChangingWatchers(Simulation simulation, World world) {
        this.simulation = simulation;
        this.scheduler = world.scheduler();
        this.random = scheduler.random();
        this.journal = world.journal();
    }

    void start() {
        scheduler.after(random.nextLong(STEP_NANOS_MAX), "watchers", () -> {
            // A request makes the member look for events again, which would hide a lost wake-up.
            if (!simulation.isQuiet()) {
                step();
            }
            start();
        });
    }

    /** Disconnects. No new stream is opened while the run is quiet. */
    void leave() {
        if (stream != null && stream.isOpen()) {
            stream.close();
        }
    }

    /** Describes what has not arrived yet; null if all has. */
    @Nullable
    String missing() {
        for (Watcher watcher : stream == null || !stream.isOpen() ? List.<Watcher>of() : watchers.values()) {
            if (!watcher.created
                    || watcher.canceled
                    || !watcher.expected(journal.newest()).isEmpty()) {
                return "watch: " + watcher + " still waits at revision " + journal.newest();
            }
        }
        return null;
    }

    private void step() {
        SimWatchStream open = stream;
        int dice = random.nextInt(40);
        if (open == null || !open.isOpen()) {
            SimProcess member = simulation.anyProcess();
            watchers.clear();
            stream = member == null ? null : new SimWatchStream(simulation, scheduler, member, this::receive);
        } else if (dice == 0) {
            open.close();
        } else if (dice < 15) {
            open.askProgress();
        } else if (watchers.size() < WATCHERS_MAX) {
            Watcher watcher = new Watcher(++lastId);
            watchers.put(lastId, watcher);
            open.request(WatchRequest.newBuilder().setCreateRequest(watcher.request));
        } else if (dice < 25) {
            Watcher watcher = List.copyOf(watchers.values()).get(random.nextInt(watchers.size()));
            watcher.canceled = true;
            open.request(WatchRequest.newBuilder()
                    .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(watcher.request.getWatchId())));
        }
    }

    private void receive(WatchResponse response) {
        long revision = response.getHeader().getRevision();
        Watcher watcher = watchers.get(response.getWatchId());
        if (response.getWatchId() == ALL_WATCHERS && !response.getCreated()) {
            watchers.values().stream()
                    .filter(each -> each.created && !each.canceled)
                    .forEach(each -> each.progress(revision));
        } else if (watcher == null) {
            // A cancellation may cross the end by a compaction.
            if (!response.getCanceled()) {
                throw new AssertionError("watch: a response for no watcher: " + response);
            }
        } else if (response.getCanceled()) {
            watcher.end(response.getCompactRevision());
            watchers.remove(response.getWatchId());
        } else if (response.getCreated()) {
            watcher.created = true;
            watcher.next = watcher.next == 0 ? revision + 1 : watcher.next;
        } else if (response.getEventsCount() == 0) {
            watcher.progress(revision);
        } else {
            watcher.receive(revision, Messages.events(response));
        }
    }

    private final class Watcher {
        final WatchCreateRequest request;
        final String key;
        final @Nullable String end;

        /** The first revision that has not been covered; 0 until the member has chosen it. */
        long next;

        /** The revision of the last event or progress notification. */
        long told;

        boolean created;
        boolean canceled;
        boolean hadEvents;

        Watcher(long id) {
            Request.Range few = simulation.options().workload().keys().anyRange(random);
            int shape = random.nextInt(3);
            key = shape == 0 ? SimClient.ALL_KEYS : few.key();
            end = shape == 0 ? SimClient.ALL_KEYS_END : shape == 1 ? null : few.end();
            next = switch (random.nextInt(5)) {
                case 0 -> 0;
                case 1 -> journal.newest() + 1 + random.nextInt(10);
                default -> journal.anyRevision(random);
            };
            WatchCreateRequest.Builder create = WatchCreateRequest.newBuilder()
                    .setWatchId(id)
                    .setKey(Messages.bytes(key))
                    .setRangeEnd(Messages.bytes(end))
                    .setStartRevision(next)
                    .setPrevKv(random.nextBoolean())
                    .setFragment(random.nextBoolean())
                    .setProgressNotify(random.nextBoolean());
            if (random.nextInt(4) == 0) {
                create.addFiltersValue(random.nextInt(2));
            }
            request = create.build();
        }

        List<Event> expected(long upTo) {
            List<Event> events = new ArrayList<>(journal.events(key, end, next, upTo));
            for (WatchCreateRequest.FilterType filter : request.getFiltersList()) {
                events.removeIf(event -> (event.value() != null) == (filter == WatchCreateRequest.FilterType.NOPUT));
            }
            return events;
        }

        void receive(long header, List<Event> events) {
            long last = events.get(events.size() - 1).revision();
            List<Event> expected = expected(last);
            boolean same = created && last <= header && expected.size() == events.size();
            for (int i = 0; same && i < events.size(); i++) {
                same = matches(events.get(i), expected.get(i));
            }
            if (!same) {
                throw new AssertionError("watch: " + this + " receives " + events + " instead of " + expected);
            }
            hadEvents = true;
            next = last + 1;
            told = last;
        }

        private boolean matches(Event event, Event expected) {
            boolean mayLack = !request.getPrevKv() || journal.mayBeCompacted(event.revision() - 1);
            return event.key().equals(expected.key())
                    && event.revision() == expected.revision()
                    && Objects.equals(event.value(), expected.value())
                    && (event.previous() == null && mayLack
                            || request.getPrevKv() && Objects.equals(event.previous(), expected.previous()));
        }

        void progress(long revision) {
            if (!created || revision < told || !expected(revision).isEmpty()) {
                throw new AssertionError("watch: " + this + " is told of progress to revision " + revision);
            }
            next = Math.max(next, revision + 1);
            told = revision;
        }

        void end(long compacted) {
            if (compacted == 0 ? !canceled : compacted <= next || !journal.mayBeCompacted(compacted - 1)) {
                throw new AssertionError("watch: " + this + " is canceled, with a compaction to " + compacted);
            }
            if (compacted != 0 && isUndisturbed() && expected(journal.newest()).isEmpty()) {
                throw new AssertionError("watch: " + this + " had no event to miss, but a compaction ends it");
            }
        }

        /**
         * Whether the member has had no reason to read the history for this watcher, except for events that it awaits.
         */
        private boolean isUndisturbed() {
            return request.getStartRevision() == 0
                    && !hadEvents
                    && !Objects.requireNonNull(stream).mayBeCutOff();
        }

        @Override
        public String toString() {
            return "watcher " + request.getWatchId() + " of " + key + " to " + end + " from revision "
                    + request.getStartRevision() + ", next " + next + ",";
        }
    }
}
