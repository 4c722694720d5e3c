package dev.cairn.admin.accounting;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.accounting.SpaceScan;
import java.util.Arrays;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;

/** Sums the history of a scan in equal spans of revisions, to choose a compaction. Confined to one thread. */
final class HistoryByRevision implements SpaceScan.Visitor {
    private static final int SPANS = 4096;

    /** About what a version takes in the store beside its key and value. */
    private static final long VERSION_BYTES = 40;

    private final long compacted;
    private final long last;
    private final long spanRevisions;
    private final BooleanSupplier cancelled;
    private final long[] bytes = new long[SPANS];

    /** Counts what a compaction up to {@code last} would remove. */
    HistoryByRevision(long compacted, long last, BooleanSupplier cancelled) {
        this.compacted = compacted;
        this.last = last;
        this.cancelled = cancelled;
        spanRevisions = Math.ceilDiv(last - compacted, SPANS);
    }

    @Override
    public void live(ByteString key, long liveBytes, boolean leased) {}

    @Override
    public void history(ByteString key, long revision, long versionBytes) {
        if (revision > compacted && revision <= last) {
            bytes[(int) ((revision - compacted - 1) / spanRevisions)] += versionBytes + VERSION_BYTES;
        }
    }

    @Override
    public void afterStep() {
        if (cancelled.getAsBoolean()) {
            throw new CancellationException();
        }
    }

    long totalBytes() {
        return Arrays.stream(bytes).sum();
    }

    /** The end of the first span up to which a compaction frees so much, or all that it can. */
    long revisionThatFrees(long wantedBytes) {
        long left = Math.min(wantedBytes, totalBytes());
        int spans = 0;
        while (left > 0) {
            left -= bytes[spans++];
        }
        return Math.min(last, compacted + spans * spanRevisions);
    }
}
