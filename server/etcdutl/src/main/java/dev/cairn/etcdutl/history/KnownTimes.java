package dev.cairn.etcdutl.history;

import dev.cairn.proto.cairnpb.RevisionTimesResponse;
import dev.cairn.proto.cairnpb.RevisionTimesResponse.Span;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * When the revisions were written, as a member of Cairn has seen it. Immutable.
 *
 * @param seen empty if no such member has responded
 * @param revision that of the cluster, when the command began
 */
public record KnownTimes(RevisionTimesResponse seen, long revision) {
    /** Beyond this, a span says too little about its revisions. */
    private static final long SPAN_MILLIS_MAX = 60_000;

    /** @param doubt a sentence if later revisions may also have been written by then; otherwise empty */
    record Found(long revision, String doubt) {}

    /** The last revision that was written by this time; empty if the member does not know. */
    Optional<Found> revisionAt(Instant time) {
        long millis = time.toEpochMilli();
        List<Span> spans = seen.getSpansList();
        int known = (int)
                spans.stream().takeWhile(span -> span.getToMillis() <= millis).count();
        if (known == 0) {
            return Optional.empty();
        }
        long reached = spans.get(known - 1).getRevision();
        if (known == spans.size()) {
            return millis <= seen.getCompleteMillis() || reached >= revision
                    ? Optional.of(new Found(reached, ""))
                    : Optional.empty();
        }
        Span next = spans.get(known);
        if (next.getFromMillis() > millis) {
            return Optional.of(new Found(reached, ""));
        }
        return isTelling(next)
                ? Optional.of(new Found(
                        reached,
                        "Revisions " + (reached + 1) + " to " + next.getRevision() + " were written between "
                                + TypedTime.text(Instant.ofEpochMilli(next.getFromMillis())) + " and "
                                + TypedTime.text(Instant.ofEpochMilli(next.getToMillis()))
                                + ", and count as later. To keep some of them, use --to-revision."))
                : Optional.empty();
    }

    /** Null if the member knows nothing of that. */
    @Nullable
    WriteTime timeOf(long written) {
        int found = Collections.binarySearch(
                seen.getSpansList(),
                Span.newBuilder().setRevision(written).build(),
                Comparator.comparingLong(Span::getRevision));
        int index = found >= 0 ? found : -found - 1;
        if (index == seen.getSpansCount() || !isTelling(seen.getSpans(index))) {
            return null;
        }
        Span span = seen.getSpans(index);
        return new WriteTime(Instant.ofEpochMilli(span.getFromMillis()), Instant.ofEpochMilli(span.getToMillis()));
    }

    private static boolean isTelling(Span span) {
        return span.getToMillis() - span.getFromMillis() <= SPAN_MILLIS_MAX;
    }
}
