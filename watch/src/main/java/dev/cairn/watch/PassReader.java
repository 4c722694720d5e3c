package dev.cairn.watch;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.HeldHistory;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.RevisionLog;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the events of a pass of {@link CatchUp} from the log. The watchers of a stream get a revision with many events
 * a few at a time, so the last pass with such a revision is kept: it is read and encoded once for all of them.
 *
 * <p>Keeps at most the hub's budget divided by {@value #KEPT_FRACTION}. Confined to the catch-up thread.
 */
final class PassReader {
    private static final int KEPT_FRACTION = 8;

    /** Valid until the next compaction, which may remove events of its first revision. */
    private record Pass(long from, long next, long compacted, List<SharedEvent> events) {}

    private final RevisionLog log;
    private final WatchOptions options;
    private final long keptBytesMax;
    private @Nullable Pass kept;

    /** The first revision of the last pass that was long enough to be kept, but lacked events. It is read whole next. */
    private long wholeFrom = -1;

    /** Receives the events of a pass; see {@link RevisionLog.EventSink}. */
    interface Sink {
        boolean wants(ByteString key);

        void skip(long revision);

        void accept(SharedEvent event);
    }

    PassReader(RevisionLog log, WatchOptions options, long hubBudgetBytes) {
        this.keptBytesMax = hubBudgetBytes / KEPT_FRACTION;
        this.log = log;
        this.options = options;
    }

    /** Like {@link RevisionLog#read}, with the limits of a pass, and through the hold if there is one. */
    long read(long from, @Nullable HeldHistory held, Sink sink) throws KvException {
        long compacted = log.compactedRevision();
        if (kept != null && kept.from == from && kept.compacted == compacted) {
            kept.events.forEach(sink::accept);
            return kept.next;
        }
        Keeping keeping = new Keeping(sink, from == wholeFrom);
        long next = held == null
                ? log.read(from, options.passEventsMax(), options.passBytesMax(), keeping)
                : held.read(from, options.passEventsMax(), options.passBytesMax(), keeping);
        if (keeping.roomBytes >= 0 && keeping.events.size() + keeping.skipped > options.passEventsMax()) {
            if (keeping.skipped == 0) {
                kept = new Pass(from, next, compacted, keeping.events);
            } else {
                wholeFrom = from;
            }
        }
        return next;
    }

    private final class Keeping implements RevisionLog.EventSink {
        private final Sink sink;
        private final boolean whole;
        private final List<SharedEvent> events = new ArrayList<>();

        /** What the pass may still add; negative if it is too large to be kept. */
        private long roomBytes = keptBytesMax;

        private long skipped;

        Keeping(Sink sink, boolean whole) {
            this.sink = sink;
            this.whole = whole;
        }

        @Override
        public boolean wants(ByteString key) {
            return whole || sink.wants(key);
        }

        @Override
        public void skip(long revision) {
            skipped++;
            sink.skip(revision);
        }

        @Override
        public void accept(Event event) {
            SharedEvent shared = new SharedEvent(event);
            roomBytes -= shared.cost();
            if (roomBytes >= 0) {
                events.add(shared);
            }
            sink.accept(shared);
        }
    }

    /** Releases the kept events. */
    void clear() {
        kept = null;
    }
}
