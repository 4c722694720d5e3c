package dev.cairn.member.restore;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.cairn.member.entry.EntryFields;
import dev.cairn.mvcc.store.StoreReads;
import dev.cairn.mvcc.store.StoreWrites;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.raft.message.Entry;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry by which the first leader of a restored cluster raises its revision to that of the date. It is the first
 * proposal of the term. A member serves only after its own publication is applied, so no client sees the provisional
 * revision. Thread-safe.
 *
 * <p>The entry names both revisions, and does nothing unless the store is at the first. So a second one is harmless.
 * A member that is forced writes such an entry into its own log, with the target alone.
 *
 * @param mayCommit whether a quorum can apply such an entry. If not, the cluster keeps its revision, as etcd does
 */
public record RevisionRaise(
        PendingRaise pending, StoreReads store, BooleanSupplier mayCommit, LongSupplier wallClockMillis) {
    private static final Logger LOG = LoggerFactory.getLogger(RevisionRaise.class);

    /** What a new leader proposes first; usually nothing. */
    public Optional<ByteString> entry() {
        if (store.currentRevision() != pending.restored()) {
            return Optional.empty();
        }
        if (!mayCommit.getAsBoolean()) {
            LOG.warn("not raising the revision after the restore, because members run etcd or an earlier build");
            return Optional.empty();
        }
        long target;
        try {
            target = RevisionBump.ofUndated(pending.seen(), Instant.ofEpochMilli(wallClockMillis.getAsLong()));
        } catch (IOException e) {
            LOG.warn("not raising the revision after the restore: {}", e.getMessage());
            return Optional.empty();
        }
        return Optional.of(encode(List.of(pending.restored(), target)));
    }

    /** The entry that raises any lower revision to this one. */
    public static ByteString to(long target) {
        return encode(List.of(target));
    }

    private static ByteString encode(List<Long> revisions) {
        UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
        revisions.forEach(field::addVarint);
        return EntryFields.set(InternalRaftRequest.newBuilder(), EntryFields.REVISION_RAISE, field)
                .build()
                .toByteString();
    }

    /** A revision that a store at this one does not exceed by these entries. Only a raise makes more than one. */
    public static long highestAfter(long revision, List<Entry> entries) {
        long highest = revision;
        for (Entry entry : entries) {
            highest = EntryFields.isRaise(entry)
                    ? Math.max(highest, revisionsOf(entry).getLast())
                    : highest + 1;
        }
        return highest;
    }

    private static List<Long> revisionsOf(Entry raise) {
        return revisionsOf(Objects.requireNonNull(EntryFields.parseIfHas(raise.data(), _ -> true)));
    }

    private static List<Long> revisionsOf(InternalRaftRequest request) {
        return request.getUnknownFields().getField(EntryFields.REVISION_RAISE).getVarintList();
    }

    /** Returns false for any other request. Called on the apply loop. */
    public static boolean apply(InternalRaftRequest request, StoreWrites store) {
        List<Long> revisions = revisionsOf(request);
        if (revisions.isEmpty()) {
            return false;
        }
        long current = store.currentRevision();
        if ((revisions.size() == 1 || current == revisions.getFirst()) && revisions.getLast() > current) {
            store.raiseRevision(revisions.getLast());
            LOG.atInfo()
                    .setMessage("raised the revision, and marked it as compacted")
                    .addKeyValue("first-revision", revisions.getLast())
                    .log();
        }
        return true;
    }
}
