package dev.cairn.watch;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.HeldHistory;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.RevisionLog;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * The events of one revision for one watcher, when they are too large to be kept in memory until they are sent. They
 * were measured before, because a message starts with its length, and are read again part by part while they are sent.
 *
 * <p>The revision is held until the last part was sent, so that a compaction does not break off the message.
 * Thread-safe.
 */
final class LongRevision {
    /** The memory that a waiting part takes. */
    private static final int PART_COST_BYTES = 96;

    /**
     * The stretch of the revision from which one part is made.
     *
     * @param scanned the number of its events
     * @param events the number of those that the watcher wants
     * @param bytes their encoded size
     */
    record Span(Revision from, Revision to, int scanned, int events, int bytes) {}

    private final RevisionLog log;
    private final Function<SharedEvent, ByteString> encoder;
    private final Watcher watcher;
    private final Event first;
    private final List<ResponsePart> parts = new ArrayList<>();
    private volatile HeldHistory held;

    /**
     * @param first the first event that the watcher wants
     * @param held belongs to this object from now on
     */
    LongRevision(
            RevisionLog log,
            Function<SharedEvent, ByteString> encoder,
            Watcher watcher,
            Event first,
            List<Span> spans,
            HeldHistory held) {
        this.log = log;
        this.encoder = encoder;
        this.watcher = watcher;
        this.first = first;
        this.held = held;
        Span last = spans.getLast();
        for (Span span : spans) {
            Runnable afterSending = span.equals(last) ? this::release : () -> {};
            parts.add(new ResponsePart(span.events(), span.bytes(), () -> read(span), afterSending));
        }
    }

    /** Holds the revision again if the hold was lost. Returns false if it is compacted. Stream's executor. */
    boolean keep() {
        try {
            if (held.isLost()) {
                held.close();
                held = log.hold(first.revision().main(), HistoryHolder.RESPONSE);
            }
            held.renew();
            return true;
        } catch (KvException e) {
            return false;
        }
    }

    private ByteString read(Span span) {
        List<Event> found = find(span);
        // A compaction at this very revision removes those of its events that later ones replace.
        boolean complete =
                found.size() == span.scanned() && found.getLast().revision().equals(span.to());
        if (!complete) {
            release();
            throw new IllegalStateException("events were compacted while they were sent");
        }
        return ByteString.copyFrom(found.stream()
                .map(SharedEvent::new)
                .filter(watcher::matches)
                .map(encoder)
                .toList());
    }

    private List<Event> find(Span span) {
        while (keep()) {
            try {
                return held.readWithin(span.from(), span.scanned(), Long.MAX_VALUE);
            } catch (KvException e) {
                // The hold was lost just now. The store that has replaced this one may have the revision too.
            }
        }
        return List.of();
    }

    /** Lets compactions remove the revision. */
    void release() {
        held.close();
    }

    boolean isHeld() {
        return !held.isLost();
    }

    Event first() {
        return first;
    }

    List<ResponsePart> parts() {
        return parts;
    }

    /** The memory that this object takes, in bytes. */
    int cost() {
        return parts.size() * PART_COST_BYTES;
    }
}
