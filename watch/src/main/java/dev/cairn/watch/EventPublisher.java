package dev.cairn.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.HeldHistory;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.RevisionLog;
import dev.cairn.watch.Watcher.State;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Matches published events with watchers. Thread-safe: the apply loop publishes, the streams' executors add and remove
 * watchers, and the catch-up thread makes them LIVE. One lock guards all of this. It is taken before a
 * {@link Backlog}'s lock and never held while the log is read. The apply loop holds it for a time that grows only with
 * the number of matches of one revision.
 */
final class EventPublisher {
    private final RevisionLog log;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final RangeIndex<Watcher> index = new RangeIndex<>();

    @GuardedBy("lock")
    private final RecentEvents recent;

    /** Streams that promised progress at a revision that readers can see but that is not published yet. */
    @GuardedBy("lock")
    private final List<Backlog> awaiting = new ArrayList<>();

    /** The watchers that are marked as touched; null unless a long revision is being written. */
    @GuardedBy("lock")
    private @Nullable List<Watcher> touchedByLong;

    /** Written under the lock, after the revision's last event was appended to all backlogs. */
    private volatile long published;

    /** Streams that got events of the revision being published. Confined to the apply loop. */
    private final List<Backlog> touched = new ArrayList<>();

    EventPublisher(RevisionLog log, WatchOptions options) {
        this.log = log;
        this.recent = new RecentEvents(options.recentEventsMax(), options.recentBytesMax());
        this.published = log.currentRevision();
    }

    /** The newest revision whose events have all been appended to the backlogs of LIVE watchers. */
    long published() {
        return published;
    }

    void publish(long revision, List<Event> events) {
        synchronized (lock) {
            if (revision != published + 1) {
                throw new IllegalStateException("revision " + revision + " was published after " + published);
            }
            List<SharedEvent> shared = new ArrayList<>(events.size());
            Supplier<HeldHistory> hold = () -> holdNewest(revision, HistoryHolder.LAGGING_WATCHER);
            for (Event event : events) {
                SharedEvent next = new SharedEvent(event);
                shared.add(next);
                index.forEachMatch(event.key(), watcher -> {
                    if (watcher.wants(next) && watcher.backlog.publish(watcher, next, hold)) {
                        touched.add(watcher.backlog);
                    }
                });
            }
            recent.add(revision, shared);
            advanceTo(revision);
        }
        touched.forEach(Backlog::finishRevision);
        touched.clear();
    }

    @GuardedBy("lock")
    private void advanceTo(long revision) {
        published = revision;
        if (!awaiting.isEmpty()) {
            awaiting.forEach(Backlog::drainLater);
            awaiting.clear();
        }
    }

    /** Marks the watchers for which this part of a long revision has events. */
    void markPart(List<Event> events) {
        // The watchers of a range are examined once for puts and once for deletions, not for each event.
        Set<Watcher> afterPut = Collections.newSetFromMap(new IdentityHashMap<>());
        Set<Watcher> afterDelete = Collections.newSetFromMap(new IdentityHashMap<>());
        synchronized (lock) {
            List<Watcher> marked = touchedByLong == null ? new ArrayList<>() : touchedByLong;
            touchedByLong = marked;
            for (Event event : events) {
                index.forEachGroup(event.key(), first -> {
                    if ((event.delete() ? afterDelete : afterPut).add(first)) {
                        SharedEvent shared = new SharedEvent(event);
                        RangeIndex.forEachInGroup(first, watcher -> {
                            if (watcher.wants(shared)) {
                                touch(watcher, marked);
                            }
                        });
                    }
                });
            }
        }
    }

    private static void touch(Watcher watcher, List<Watcher> marked) {
        if (!watcher.touched) {
            watcher.touched = true;
            marked.add(watcher);
        }
    }

    /**
     * Advances to a long revision, after all its parts were marked. Watchers that it does not touch stay LIVE.
     *
     * @return the watchers that must now read the log
     */
    List<Watcher> publishLong(long revision) {
        List<Watcher> lagging = new ArrayList<>();
        synchronized (lock) {
            for (Watcher watcher : Objects.requireNonNull(touchedByLong)) {
                watcher.touched = false;
                if (watcher.backlog.skip(
                        watcher, published, revision, () -> holdNewest(revision, HistoryHolder.RESPONSE))) {
                    lagging.add(watcher);
                }
            }
            touchedByLong = null;
            recent.clear();
            advanceTo(revision);
        }
        return lagging;
    }

    private HeldHistory holdNewest(long revision, HistoryHolder holder) {
        try {
            return log.hold(revision, holder);
        } catch (KvException e) {
            throw new IllegalStateException("revision " + revision + " was compacted before it was published", e);
        }
    }

    /**
     * Adds a new watcher, as LIVE or LAGGING.
     *
     * @return the current revision at this moment
     */
    long add(Watcher watcher) {
        synchronized (lock) {
            // May briefly be ahead of the published revision. The revisions in between are not for a watcher that
            // starts now, since the client may have seen them. They are published later and are then below the
            // watcher's cursor.
            long current = log.currentRevision();
            if (watcher.startsBy(current)) {
                watcher.backlog.begin(watcher, State.LAGGING, watcher.startRevision);
            } else {
                watcher.backlog.begin(watcher, State.LIVE, Math.max(watcher.startRevision, current + 1));
            }
            index.add(watcher);
            if (touchedByLong != null) {
                // It is too late to compare the watcher with the earlier parts.
                touch(watcher, touchedByLong);
            }
            return current;
        }
    }

    /** Removes the watchers. Ignores those that are not in the index. */
    void remove(List<Watcher> watchers) {
        synchronized (lock) {
            watchers.forEach(index::remove);
        }
    }

    /** Schedules a drain of the stream once the revision is published, or at once if it already is. */
    void wakeWhenPublished(long revision, Backlog backlog) {
        synchronized (lock) {
            if (revision > published) {
                awaiting.add(backlog);
                return;
            }
        }
        backlog.drainLater();
    }

    /** Removes the stream from those that wait for a revision. */
    void forget(Backlog backlog) {
        synchronized (lock) {
            awaiting.removeIf(waiting -> waiting == backlog);
        }
    }

    /**
     * Advances to the store's revision without publishing the revisions in between.
     *
     * @return the watchers that must now read the log
     */
    List<Watcher> restore() {
        List<Watcher> lagging = new ArrayList<>();
        synchronized (lock) {
            long current = log.currentRevision();
            long before = published;
            index.forEach(watcher -> {
                if (watcher.backlog.skip(watcher, before, current, () -> null)) {
                    lagging.add(watcher);
                }
            });
            recent.clear();
            advanceTo(current);
        }
        return lagging;
    }

    /**
     * The published events from a revision on. Null when older events than those kept are needed, or when the revision
     * is not published yet.
     */
    @Nullable
    Stretch recentSince(long revision) {
        synchronized (lock) {
            return revision <= published && recent.reachBackTo(revision)
                    ? new Stretch(recent.since(revision), published + 1)
                    : null;
        }
    }

    /** All events of consecutive revisions, up to but excluding {@code next}. */
    record Stretch(List<SharedEvent> events, long next) {}

    /**
     * Makes watchers LIVE that have every event below {@code next}, if at most {@code missingMax} events were published
     * since and are still in memory. Afterwards each watcher is LIVE, parked or gone.
     *
     * @return false if this was not possible; the watchers must then read on
     */
    boolean goLive(List<Watcher> watchers, long next, int missingMax) {
        synchronized (lock) {
            List<SharedEvent> missing = List.of();
            if (next <= published) {
                if (!recent.reachBackTo(next)) {
                    return false;
                }
                missing = recent.since(next);
                if (missing.size() > missingMax) {
                    return false;
                }
            }
            for (Watcher watcher : watchers) {
                watcher.backlog.goLive(watcher, next, missing, published);
            }
        }
        watchers.forEach(watcher -> watcher.backlog.wake());
        return true;
    }
}
