package dev.cairn.mvcc.view;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.HeldHistory;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.RevisionLog;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.format.KeyValues;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.format.Version;
import dev.cairn.mvcc.overlay.ChangeList;
import dev.cairn.mvcc.overlay.OverlayGeneration;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the history in revision order: old revisions from the table {@code rev}, recent ones from the overlay's change
 * lists. Thread-safe.
 */
public final class HistoryReader {
    private static final long NO_REVISION = -1;

    /** The key-value of an event that is skipped. Any other has a key, and so is not empty. */
    private static final ByteString NOT_READ = ByteString.EMPTY;

    private final StoreState state;
    private final CompactionPins pins;
    private final StoreLimits limits;

    public HistoryReader(StoreState state, CompactionPins pins) {
        this.state = state;
        this.pins = pins;
        this.limits = state.limits();
    }

    /**
     * As {@link RevisionLog#read}. The sink runs after the view is closed, so it may use the store itself. A revision
     * with very many events is passed on in pieces.
     */
    public long read(long from, int maxEvents, long maxBytes, RevisionLog.EventSink sink) throws KvException {
        return read(null, from, maxEvents, maxBytes, sink);
    }

    /** @param held null if only what is not compacted may be read */
    private long read(@Nullable Hold held, long from, int maxEvents, long maxBytes, RevisionLog.EventSink sink)
            throws KvException {
        long current = state.current();
        Piece piece = new Piece(current, maxEvents, maxBytes, NO_REVISION, sink::wants);
        CompactionPins.Pin pin = null;
        try {
            Revision start = new Revision(Math.max(0, from), 0);
            while (true) {
                try (ReadView view = state.open()) {
                    if (held != null) {
                        held.check();
                    }
                    collect(view, start, piece);
                    if (held == null && piece.splitAt != null && pin == null) {
                        // From now on the whole revision is kept, if it is still there now.
                        pin = pins.pin(HistoryHolder.RESPONSE);
                        pin.releaseBefore(piece.lastMain);
                    } else if (pin != null && pin.isBroken()) {
                        throw new KvException(KvException.Reason.COMPACTED);
                    }
                    if (held == null && start.main() == from && start.sub() == 0 && from < state.compacted()) {
                        throw new KvException(KvException.Reason.COMPACTED);
                    }
                }
                piece.passTo(sink);
                Revision splitAt = piece.splitAt;
                if (splitAt == null) {
                    return Math.max(from, piece.next);
                }
                if (pin != null) {
                    pin.renew();
                }
                start = splitAt;
                piece = new Piece(current, 0, 0, splitAt.main(), sink::wants);
            }
        } finally {
            if (pin != null) {
                pin.close();
            }
        }
    }

    private void collect(ReadView view, Revision start, Piece piece) {
        OverlayGeneration active = view.overlay().active();
        OverlayGeneration frozen = view.overlay().frozen();
        Revision firstFrozen = frozen == null ? null : frozen.changes().firstRevision();
        Revision firstRecent =
                firstFrozen != null ? firstFrozen : active.changes().firstRevision();
        boolean more = true;
        if (firstRecent == null || start.compareTo(firstRecent) < 0) {
            more = collectStored(view, start, firstRecent, piece);
        }
        if (more && frozen != null) {
            more = collectRecent(view, frozen, start, piece);
        }
        if (more) {
            collectRecent(view, active, start, piece);
        }
    }

    private boolean collectStored(ReadView view, Revision start, @Nullable Revision end, Piece piece) {
        try (Cursor cursor = view.txn().cursor(Layout.REV)) {
            boolean found = cursor.seek(Layout.revisionKey(start));
            while (found) {
                Revision at = Layout.revisionAt(cursor.key(), 0);
                if (end != null && at.compareTo(end) >= 0) {
                    return true;
                }
                if (!piece.takes(at)) {
                    return false;
                }
                // The mark of a bumped revision has no event.
                if (RevisionRecord.keyValueBytes(cursor.value()) > 0) {
                    piece.add(event(view, at, cursor.value(), piece.wanted));
                }
                found = cursor.next();
            }
            return true;
        }
    }

    private boolean collectRecent(ReadView view, OverlayGeneration generation, Revision start, Piece piece) {
        ChangeList.Cursor changes = generation.changes().from(start);
        for (Version version = changes.next(); version != null; version = changes.next()) {
            if (!piece.takes(version.revision())) {
                return false;
            }
            Event event = version.event();
            Revision previous = event.previous();
            boolean sameRevision =
                    previous != null && previous.main() == event.revision().main();
            piece.add(
                    sameRevision
                            ? new Event(
                                    event.delete(),
                                    event.key(),
                                    event.revision(),
                                    event.keyValue(),
                                    beforeRevision(view, event.revision(), previous))
                            : event);
        }
        return true;
    }

    private Event event(ReadView view, Revision at, ByteBuffer encoded, Predicate<ByteString> wanted) {
        RevisionRecord record = RevisionRecord.decode(at, encoded);
        ByteString key = record.fields().key();
        if (!wanted.test(key)) {
            return new Event(record.tombstone(), key, at, NOT_READ, null);
        }
        ByteString eventKeyValue =
                record.tombstone() ? KeyValues.deleteEvent(key, at.main()) : view.keyValueOf(encoded);
        Revision previous = record.previousTombstone() ? null : beforeRevision(view, at, record.previous());
        return new Event(record.tombstone(), key, at, eventKeyValue, previous);
    }

    /**
     * The key's version before a main revision that may have changed it more than once; null when the key did not exist
     * then, or when a compaction at this revision or a later one has removed the changes that lead there.
     */
    private @Nullable Revision beforeRevision(ReadView view, Revision at, @Nullable Revision previous) {
        Revision before = previous;
        while (before != null && before.main() == at.main()) {
            ByteBuffer record = view.record(before);
            if (record == null) {
                if (at.main() <= state.compacted()) {
                    return null;
                }
                throw view.damaged("a key refers to revision " + before + ", which is missing");
            }
            before = RevisionRecord.isPreviousTombstone(record) ? null : RevisionRecord.previousOf(record);
        }
        return before;
    }

    /** The events collected so far: whole revisions, except for one that is split because it is too long. */
    private final class Piece {
        private final long current;
        private final int maxEvents;
        private final long maxBytes;
        private final Predicate<ByteString> wanted;
        private final List<Event> events = new ArrayList<>();
        private long bytes;
        private long lastMain;

        // The first revision that is not in the piece.
        private long next;

        /** Whether the piece has only the rest of one revision, and ends at its limits even within that. */
        private boolean within;

        /** Where the next piece continues within a revision; usually null. */
        private @Nullable Revision splitAt;

        /** @param continuedMain the main revision whose first events were in the previous piece */
        Piece(long current, int maxEvents, long maxBytes, long continuedMain, Predicate<ByteString> wanted) {
            this.wanted = wanted;
            this.current = current;
            this.maxEvents = maxEvents;
            this.maxBytes = maxBytes;
            this.lastMain = continuedMain;
            this.next = current + 1;
        }

        /** Whether the event at this revision still belongs to the piece. */
        boolean takes(Revision at) {
            if (at.main() > current) {
                return false;
            }
            boolean full = events.size() >= maxEvents || bytes >= maxBytes;
            if (within) {
                return !full && at.main() == lastMain;
            }
            if (full && at.main() != lastMain) {
                next = at.main();
                return false;
            }
            if (events.size() >= Math.max(maxEvents, limits.historyEventsAtOnce())
                    || bytes >= Math.max(maxBytes, limits.historyBytesAtOnce())) {
                splitAt = at;
                return false;
            }
            return true;
        }

        void passTo(RevisionLog.EventSink sink) {
            for (Event event : events) {
                if (event.keyValue().equals(NOT_READ)) {
                    sink.skip(event.revision().main());
                } else {
                    sink.accept(event);
                }
            }
        }

        void add(Event event) {
            events.add(event);
            bytes += event.keyValue().size();
            lastMain = event.revision().main();
        }
    }

    public @Nullable ByteString keyValueAt(Revision revision) {
        if (revision.main() > state.current()) {
            return null;
        }
        try (ReadView view = state.open()) {
            return keyValueAt(view, revision);
        }
    }

    /** The length of {@link #keyValueAt}; 0 when there is none. */
    public int keyValueBytesAt(Revision revision) {
        if (revision.main() > state.current()) {
            return 0;
        }
        try (ReadView view = state.open()) {
            Version version = recent(view, revision);
            if (version != null) {
                return version.keyValue().size();
            }
            ByteBuffer record = view.record(revision);
            return record == null ? 0 : RevisionRecord.keyValueBytes(record);
        }
    }

    /** As {@link RevisionLog#hold}. */
    public HeldHistory hold(long revision, HistoryHolder holder) throws KvException {
        // In this order: a compaction that does not respect the pin has raised the compacted revision before.
        Hold hold = new Hold(revision, holder);
        return hold.unless(revision < state.compacted());
    }

    private final class Hold implements HeldHistory {
        private final CompactionPins.Pin pin;
        private volatile boolean closed;

        Hold(long revision, HistoryHolder holder) {
            pin = pins.pin(holder, revision - 1);
            pin.releaseBefore(revision);
        }

        /** Returns this new hold, or closes it if it came too late. */
        Hold unless(boolean late) throws KvException {
            if (late) {
                close();
                throw new KvException(KvException.Reason.COMPACTED);
            }
            return this;
        }

        /** Call after a view was opened: it then has all of the held history. */
        void check() throws KvException {
            if (isLost()) {
                throw new KvException(KvException.Reason.COMPACTED);
            }
        }

        @Override
        public long read(long from, int maxEvents, long maxBytes, RevisionLog.EventSink sink) throws KvException {
            return HistoryReader.this.read(this, from, maxEvents, maxBytes, sink);
        }

        @Override
        public List<Event> readWithin(Revision from, int maxEvents, long maxBytes) throws KvException {
            Piece piece = new Piece(state.current(), maxEvents, maxBytes, from.main(), key -> true);
            piece.within = true;
            try (ReadView view = state.open()) {
                check();
                collect(view, from, piece);
            }
            return piece.events;
        }

        @Override
        public HeldHistory hold(long revision) throws KvException {
            Hold other = new Hold(revision, HistoryHolder.RESPONSE);
            return other.unless(isLost());
        }

        @Override
        public void renew() {
            pin.renew();
        }

        @Override
        public boolean isLost() {
            return closed || pin.isBroken();
        }

        @Override
        public void close() {
            closed = true;
            pin.close();
        }
    }

    /**
     * The key-value that was written at a revision visible in the view; null when it was compacted away or does not
     * exist.
     */
    public static @Nullable ByteString keyValueAt(ReadView view, Revision revision) {
        Version version = recent(view, revision);
        if (version != null) {
            return version.keyValue();
        }
        ByteBuffer record = view.record(revision);
        return record == null ? null : view.keyValueOf(record);
    }

    /** The overlay's version at a revision visible in the view; null when the overlay does not hold it. */
    public static @Nullable Version recent(ReadView view, Revision revision) {
        Version version = find(view.overlay().active(), revision);
        OverlayGeneration frozen = view.overlay().frozen();
        return version == null && frozen != null ? find(frozen, revision) : version;
    }

    private static @Nullable Version find(OverlayGeneration generation, Revision revision) {
        if (!generation.changes().mayHold(revision)) {
            return null;
        }
        Version version = generation.changes().from(revision).next();
        return version != null && version.revision().equals(revision) ? version : null;
    }
}
