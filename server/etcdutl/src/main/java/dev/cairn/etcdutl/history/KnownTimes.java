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
 */
public record KnownTimes(RevisionTimesResponse seen) {
    /** A member confirms several times a second that it is up to date. */
    private static final long CONFIRMED_MILLIS = 2000;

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
        long revision = spans.get(known - 1).getRevision();
        if (known == spans.size()) {
            return millis - seen.getCompleteMillis() <= CONFIRMED_MILLIS
                    ? Optional.of(new Found(revision, ""))
                    : Optional.empty();
        }
        Span next = spans.get(known);
        if (next.getFromMillis() > millis) {
            return Optional.of(new Found(revision, ""));
        }
        return isTelling(next)
                ? Optional.of(new Found(
                        revision,
                        "Revisions " + (revision + 1) + " to " + next.getRevision() + " were written between "
                                + TypedTime.text(Instant.ofEpochMilli(next.getFromMillis())) + " and "
                                + TypedTime.text(Instant.ofEpochMilli(next.getToMillis()))
                                + ", and count as later. To keep some of them, use --to-revision."))
                : Optional.empty();
    }

    /** The time by which the revision was written; null if the member does not know. */
    @Nullable
    Instant timeOf(long revision) {
        int found = Collections.binarySearch(
                seen.getSpansList(),
                Span.newBuilder().setRevision(revision).build(),
                Comparator.comparingLong(Span::getRevision));
        int index = found >= 0 ? found : -found - 1;
        return index < seen.getSpansCount() && isTelling(seen.getSpans(index))
                ? Instant.ofEpochMilli(seen.getSpans(index).getToMillis())
                : null;
    }

    private static boolean isTelling(Span span) {
        return span.getToMillis() - span.getFromMillis() <= SPAN_MILLIS_MAX;
    }
}
