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
 * Reads the events of a pass of {@link CatchUp} from the log, and keeps two passes, so that their events are
 * decompressed and encoded once.
 *
 * <ul>
 *   <li>The last pass with a revision of many events. The watchers of a stream get such a revision a few at a time.
 *   <li>The last other pass. A stream often has room for only a part of it, and its watcher then resumes in the middle.
 * </ul>
 *
 * <p>Each takes at most the hub's budget divided by {@value #KEPT_FRACTION}. Confined to the catch-up thread.
 */
final class PassReader {
    private static final int KEPT_FRACTION = 8;

    /** The approximate heap that a skipped key takes besides its bytes. */
    private static final int KEY_OVERHEAD_BYTES = 48;

    /**
     * Valid until the next compaction, which may remove events of its first revision.
     *
     * @param skipped the keys of the events that were not read
     */
    private record Pass(long from, long next, long compacted, List<SharedEvent> events, List<ByteString> skipped) {
        boolean serves(Sink sink, long compactedNow) {
            return compacted == compactedNow && skipped.stream().noneMatch(sink::wants);
        }

        long replay(long first, Sink sink) {
            for (SharedEvent event : events) {
                if (event.revision() >= first) {
                    sink.accept(event);
                }
            }
            return next;
        }
    }

    private final RevisionLog log;
    private final WatchOptions options;
    private final long keptBytesMax;
    private @Nullable Pass longPass;
    private @Nullable Pass lastPass;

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
        if (longPass != null && longPass.from == from && longPass.serves(sink, compacted)) {
            return longPass.replay(from, sink);
        }
        if (lastPass != null && lastPass.from <= from && from < lastPass.next && lastPass.serves(sink, compacted)) {
            return lastPass.replay(from, sink);
        }
        Keeping keeping = new Keeping(sink, from == wholeFrom);
        long next = held == null
                ? log.read(from, options.passEventsMax(), options.passBytesMax(), keeping)
                : held.read(from, options.passEventsMax(), options.passBytesMax(), keeping);
        if (keeping.roomBytes >= 0) {
            Pass pass = new Pass(from, next, compacted, keeping.events, keeping.skipped);
            if (pass.events.size() + pass.skipped.size() <= options.passEventsMax()) {
                lastPass = pass;
            } else if (pass.skipped.isEmpty()) {
                longPass = pass;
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
        private final List<ByteString> skipped = new ArrayList<>();

        /** What the pass may still add; negative if it is too large to be kept. */
        private long roomBytes = keptBytesMax;

        Keeping(Sink sink, boolean whole) {
            this.sink = sink;
            this.whole = whole;
        }

        @Override
        public boolean wants(ByteString key) {
            if (whole || sink.wants(key)) {
                return true;
            }
            roomBytes -= KEY_OVERHEAD_BYTES + key.size();
            if (roomBytes >= 0) {
                skipped.add(key);
            }
            return false;
        }

        @Override
        public void skip(long revision) {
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
        longPass = null;
        lastPass = null;
    }
}
