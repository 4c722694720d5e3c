package dev.cairn.member.apply;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.proto.cairnpb.RevisionTimesResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Remembers when the revisions were written, so that a person can name a state by its time. Thread-safe.
 *
 * <p>The time of applying stands for that of writing only while the member is known to be up to date. Otherwise a
 * revision may have been written at any time since that was last confirmed.
 *
 * <p><b>Bound.</b> When the spans reach their limit, neighbours are joined, up to a width that grows with the square
 * root of their age. Under a write in each millisecond, that is a few seconds after an hour.
 */
public final class RevisionTimes {
    private static final int SPANS = 4096;

    /** Confirmations come ten times a second. */
    static final long CONFIRMED_MILLIS = 1500;

    private record Span(long revision, long fromMillis, long toMillis) {}

    private final LongSupplier wallMillis;
    private final LongSupplier compacted;

    @GuardedBy("spans")
    private final List<Span> spans = new ArrayList<>();

    private volatile long confirmedMillis;
    private volatile boolean isInDoubt = true;

    public RevisionTimes(long revision, LongSupplier compacted, LongSupplier wallMillis) {
        this.compacted = compacted;
        this.wallMillis = wallMillis;
        spans.add(new Span(revision, 0, wallMillis.getAsLong()));
    }

    /** The member has applied all that was committed at this time. */
    public void confirm(long millis) {
        confirmedMillis = millis;
        isInDoubt = false;
    }

    /** The member may have missed writes since this time. The same thread as for {@link #confirm}. */
    public void doubt(long millis) {
        isInDoubt = true;
        confirmedMillis = Math.min(confirmedMillis, millis);
    }

    /** The store has this revision. Apply loop, after each entry. */
    public void applied(long revision) {
        synchronized (spans) {
            Span last = spans.getLast();
            if (revision <= last.revision()) {
                return;
            }
            // A clock that is set back must not reorder the spans.
            long now = Math.max(last.toMillis(), wallMillis.getAsLong());
            long confirmed = confirmedMillis;
            long from = !isInDoubt && now - confirmed <= CONFIRMED_MILLIS ? now : confirmed;
            if (from == last.fromMillis()) {
                spans.removeLast();
            } else if (spans.size() == SPANS) {
                thin(now);
            }
            spans.add(new Span(revision, from, now));
        }
    }

    @GuardedBy("spans")
    private void thin(long nowMillis) {
        long gone = compacted.getAsLong();
        int outdated =
                (int) spans.stream().takeWhile(span -> span.revision() < gone).count();
        if (outdated > 1) {
            // The first span stands for all earlier revisions.
            Span newest = spans.get(outdated - 1);
            spans.subList(0, outdated).clear();
            spans.addFirst(new Span(newest.revision(), 0, newest.toMillis()));
        }
        for (double factor = 0.125; spans.size() > SPANS * 3 / 4; factor *= 1.5) {
            int kept = 0;
            for (Span next : spans.subList(1, spans.size())) {
                long from = Math.min(spans.get(kept).fromMillis(), next.fromMillis());
                if (next.toMillis() - from <= factor * Math.sqrt(nowMillis - next.toMillis() + 1.0)) {
                    spans.set(kept, new Span(next.revision(), from, next.toMillis()));
                } else {
                    spans.set(++kept, next);
                }
            }
            spans.subList(kept + 1, spans.size()).clear();
        }
    }

    public RevisionTimesResponse report() {
        var response = RevisionTimesResponse.newBuilder().setCompleteMillis(confirmedMillis);
        List<Span> copy;
        synchronized (spans) {
            copy = List.copyOf(spans);
        }
        copy.forEach(span -> response.addSpansBuilder()
                .setRevision(span.revision())
                .setFromMillis(span.fromMillis())
                .setToMillis(span.toMillis()));
        return response.build();
    }
}
