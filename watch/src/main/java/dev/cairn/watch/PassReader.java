package dev.cairn.watch;

import dev.cairn.mvcc.HeldHistory;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.RevisionLog;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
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

    /** What the current pass may still add; negative if it is too large to be kept. */
    private long roomBytes;

    PassReader(RevisionLog log, WatchOptions options, long hubBudgetBytes) {
        this.keptBytesMax = hubBudgetBytes / KEPT_FRACTION;
        this.log = log;
        this.options = options;
    }

    /** Like {@link RevisionLog#read}, with the limits of a pass, and through the hold if there is one. */
    long read(long from, @Nullable HeldHistory held, Consumer<SharedEvent> sink) throws KvException {
        long compacted = log.compactedRevision();
        if (kept != null && kept.from == from && kept.compacted == compacted) {
            kept.events.forEach(sink);
            return kept.next;
        }
        List<SharedEvent> events = new ArrayList<>();
        roomBytes = keptBytesMax;
        RevisionLog.EventSink keeping = event -> {
            SharedEvent shared = new SharedEvent(event);
            roomBytes -= shared.cost();
            if (roomBytes >= 0) {
                events.add(shared);
            }
            sink.accept(shared);
        };
        long next = held == null
                ? log.read(from, options.passEventsMax(), options.passBytesMax(), keeping)
                : held.read(from, options.passEventsMax(), options.passBytesMax(), keeping);
        if (roomBytes >= 0 && events.size() > options.passEventsMax()) {
            kept = new Pass(from, next, compacted, events);
        }
        return next;
    }

    /** Releases the kept events. */
    void clear() {
        kept = null;
    }
}
