package dev.cairn.member.guard;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.Checksums;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.proto.historypb.TermSpan;
import dev.cairn.proto.historypb.TermSpans;
import dev.cairn.raft.message.Entry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The terms of the entries that a member has applied, in at most {@value #SPANS_MAX} spans. Two members can tell from
 * their lineages that they have applied different entries, however far apart their indexes are. Not thread-safe.
 *
 * <p>Raft takes entries with the same index and term for equal. That fails when old copies of a majority elect a
 * leader, because they use a term for the second time:
 *
 * <pre>
 * index                  .. 50 | 51  52  53 .. 70 | 71 .. 90
 * the member that stayed  term 2 | term 3, puts A   |
 * the old copies          term 2 | term 3, puts B .............
 * </pre>
 *
 * So a span also has the checksum of its first entry with data, here entry 52, which contains a unique request ID.
 * Term 1 has no such sample, because each initial member writes those entries by itself. A restored store is at term 1
 * and has applied nothing, so its sample is the hash of its state.
 */
final class Lineage {
    /** A report with this many spans still fits into an HTTP header. */
    static final int SPANS_MAX = 64;

    private static final long BOOTSTRAP_TERM = 1;

    private final List<TermSpan.Builder> spans = new ArrayList<>();

    /**
     * @param stored the result of {@link #encode} when it last changed; may be empty
     * @param stateHash the hash of the state at the applied index
     */
    Lineage(ByteString stored, AppliedState applied, long stateHash) {
        // A store that is restored from a copy of the file starts a new log, so the spans of the old one do not apply.
        List<TermSpan> known = decode(stored);
        if (known.stream().allMatch(span -> span.getLast() <= applied.index() && span.getTerm() <= applied.term())) {
            known.forEach(span -> spans.add(span.toBuilder()));
        }
        boolean isRestored = spans.isEmpty() && applied.term() == BOOTSTRAP_TERM;
        if (applied.term() > 0) {
            extendTo(applied.index(), applied.term());
        }
        if (isRestored) {
            newest().setSampleIndex(applied.index()).setSampleChecksum(Long.hashCode(stateHash));
        }
    }

    private static List<TermSpan> decode(ByteString stored) {
        try {
            return TermSpans.parseFrom(stored).getSpansList();
        } catch (InvalidProtocolBufferException e) {
            throw new DamagedStoreException("its record of the applied terms is malformed: " + e.getMessage());
        }
    }

    /** Adds the next entry. Returns whether the lineage must be stored again. */
    boolean add(Entry entry) {
        boolean isNewTerm = extendTo(entry.index(), entry.term());
        TermSpan.Builder span = newest();
        if (span.getSampleIndex() != 0
                || entry.term() <= BOOTSTRAP_TERM
                || entry.data().isEmpty()) {
            return isNewTerm;
        }
        span.setSampleIndex(entry.index()).setSampleChecksum(Checksums.crc32c(entry.data()));
        return true;
    }

    /** Adds an entry that may follow a gap, as that of a snapshot does. Returns whether it begins a span. */
    boolean extendTo(long index, long term) {
        if (!spans.isEmpty() && newest().getTerm() == term) {
            newest().setLast(index);
            return false;
        }
        if (spans.size() == SPANS_MAX) {
            // A storm of elections must not displace the long terms, in which most copies of a directory were taken.
            int shortest = IntStream.range(1, SPANS_MAX / 2)
                    .boxed()
                    .min(Comparator.comparingLong(
                            i -> spans.get(i).getLast() - spans.get(i).getFirst()))
                    .orElseThrow();
            spans.remove(shortest);
        }
        spans.add(TermSpan.newBuilder().setTerm(term).setFirst(index).setLast(index));
        return true;
    }

    /** Whether the applied entry at this index is known to have another term. */
    boolean contradicts(long index, long term) {
        return spans.stream()
                .anyMatch(span -> span.getFirst() <= index && index <= span.getLast() && span.getTerm() != term);
    }

    /** Whether another entry than this one is known to be applied at its index. */
    boolean contradicts(Entry entry) {
        return contradicts(entry.index(), entry.term())
                || spans.stream()
                        .anyMatch(span -> span.getTerm() > BOOTSTRAP_TERM
                                && span.getSampleIndex() == entry.index()
                                && span.getSampleChecksum() != Checksums.crc32c(entry.data()));
    }

    private TermSpan.Builder newest() {
        return spans.getLast();
    }

    TermSpans encode() {
        TermSpans.Builder all = TermSpans.newBuilder();
        spans.forEach(all::addSpans);
        return all.build();
    }

    /** The lowest index at which the lineages prove that different entries were applied; 0 if there is none. */
    static long forkIndex(TermSpans ours, TermSpans theirs) {
        int i = 0;
        int j = 0;
        while (i < ours.getSpansCount() && j < theirs.getSpansCount()) {
            TermSpan our = ours.getSpans(i);
            TermSpan their = theirs.getSpans(j);
            long first = Math.max(our.getFirst(), their.getFirst());
            if (first <= Math.min(our.getLast(), their.getLast())) {
                if (our.getTerm() != their.getTerm()) {
                    return first;
                }
                if (our.getSampleIndex() == their.getSampleIndex()
                        && our.getSampleChecksum() != their.getSampleChecksum()) {
                    return our.getSampleIndex();
                }
            }
            if (our.getLast() < their.getLast()) {
                i++;
            } else {
                j++;
            }
        }
        return 0;
    }
}
