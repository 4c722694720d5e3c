package dev.cairn.watch;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.HeldHistory;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.RevisionLog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Measures {@link LongRevision}s, in short steps, so that other watchers catch up in between. Watchers that want the
 * same events of a revision share a measurement. Confined to the catch-up thread.
 *
 * <p>A watcher waits for one measurement at most, and reads nothing else meanwhile.
 */
final class LongRevisions {
    private record Wish(long revision, Watcher.Selection selection) {}

    private final RevisionLog log;
    private final PreviousValues previousValues;
    private final WatchLimits limits;
    private final Consumer<Watcher> readOn;

    /** The first one is in progress. */
    private final Map<Wish, Measurement> waiting = new LinkedHashMap<>();

    /** @param readOn receives each watcher that no longer waits here */
    LongRevisions(RevisionLog log, PreviousValues previousValues, WatchLimits limits, Consumer<Watcher> readOn) {
        this.log = log;
        this.previousValues = previousValues;
        this.limits = limits;
        this.readOn = readOn;
    }

    /**
     * Gives a LAGGING watcher this revision, once it is measured.
     *
     * @param held a hold of the watcher that includes the revision, if it has one
     */
    void add(Watcher watcher, long revision, @Nullable HeldHistory held) {
        Wish wish = new Wish(revision, watcher.selection());
        try {
            Measurement measurement = waiting.get(wish);
            if (measurement == null) {
                // A watcher has a hold since before any compaction of the revision, so the previous values are there.
                measurement = held == null
                        ? new Measurement(revision, log.hold(revision, HistoryHolder.RESPONSE), log.compactedRevision())
                        : new Measurement(revision, held.hold(revision), 0);
                waiting.put(wish, measurement);
            }
            measurement.watchers.add(watcher);
        } catch (KvException e) {
            resume(watcher, revision);
        }
    }

    /** After a failure, the watcher reads the same revision again, or finds it compacted. */
    private void resume(Watcher watcher, long next) {
        watcher.backlog.advance(watcher, next, log.currentRevision());
        readOn.accept(watcher);
    }

    /** Measures the events of about one part. Returns 0 if there is nothing to measure. */
    int doWork() {
        if (waiting.isEmpty()) {
            return 0;
        }
        Iterator<Measurement> oldest = waiting.values().iterator();
        Measurement measurement = oldest.next();
        boolean over = true;
        try {
            over = !measurement.step();
        } catch (KvException e) {
            measurement.watchers.forEach(watcher -> resume(watcher, measurement.revision));
        }
        if (over) {
            oldest.remove();
            measurement.held.close();
        }
        return 1;
    }

    private final class Measurement {
        final long revision;
        final HeldHistory held;
        private final long compacted;
        final Deque<Watcher> watchers = new ArrayDeque<>();
        private final List<LongRevision.Span> spans = new ArrayList<>();
        private Revision position;
        private @Nullable Event first;

        Measurement(long revision, HeldHistory held, long compacted) {
            this.compacted = compacted;
            this.revision = revision;
            this.held = held;
            this.position = new Revision(revision, 0);
        }

        /** Returns false once all watchers have got the revision. */
        boolean step() throws KvException {
            held.renew();
            List<Event> events = held.readWithin(position, limits.partEventsScanned(), limits.partBytesScanned());
            if (events.isEmpty()) {
                deliver();
                return false;
            }
            measure(events, watchers.element());
            position = new Revision(revision, events.getLast().revision().sub() + 1);
            return true;
        }

        private void measure(List<Event> events, Watcher watcher) {
            int begin = 0;
            int wanted = 0;
            int bytes = 0;
            for (int i = 0; i < events.size(); i++) {
                SharedEvent event = new SharedEvent(events.get(i));
                if (watcher.matches(event)) {
                    first = first == null ? event.event() : first;
                    wanted++;
                    bytes += watcher.wantsPrevious ? previousValues.size(event, compacted) : event.size(0);
                }
                if (wanted > 0 && (bytes >= limits.partBytes() || i == events.size() - 1)) {
                    Revision from = events.get(begin).revision();
                    spans.add(new LongRevision.Span(from, event.event().revision(), i + 1 - begin, wanted, bytes));
                    begin = i + 1;
                    wanted = 0;
                    bytes = 0;
                }
            }
        }

        private void deliver() throws KvException {
            while (!watchers.isEmpty()) {
                Watcher watcher = watchers.element();
                if (first != null) {
                    Function<SharedEvent, ByteString> encoder = watcher.wantsPrevious
                            ? event -> previousValues.encodeOnce(event, compacted)
                            : SharedEvent::encoded;
                    watcher.backlog.readWhole(
                            watcher, new LongRevision(log, encoder, watcher, first, spans, held.hold(revision)));
                }
                resume(watchers.remove(), revision + 1);
            }
        }
    }
}
