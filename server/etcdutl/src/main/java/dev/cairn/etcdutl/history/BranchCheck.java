package dev.cairn.etcdutl.history;

import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.ArchiveVisitor;
import dev.cairn.backup.destination.Branch;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Keys;
import dev.cairn.client.Query;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether a branch of the backups has the history of the running cluster. A restore may keep the cluster's ID and
 * use revisions again, so only the content shows that: the newest changes that both have must be equal. Used once.
 */
final class BranchCheck implements ArchiveVisitor {
    private static final int SAMPLES = 8;

    private final Past past;
    private final KeyRange range;
    private final long oldest;

    /** The newest changes. The user may have no right to read those outside the range. */
    private final Deque<KeyValue> inside = new ArrayDeque<>();

    private final Deque<KeyValue> outside = new ArrayDeque<>();

    private @Nullable ArchiveException damage;

    BranchCheck(Past past, KeyRange range) {
        this.past = past;
        this.range = range;
        oldest = past.oldestRevision(range);
    }

    boolean agrees(BranchChoice choice, Branch branch) throws IOException {
        // The end of the archive nearly always suffices.
        long recent = Math.clamp(branch.files().highestRevision(), oldest, past.revision());
        for (long first : new long[] {recent, oldest}) {
            choice.readArchive(branch, new Target.AtRevision(Math.max(1, first - 1)), this);
            boolean hasEvidence = false;
            for (Deque<KeyValue> samples : List.of(inside, outside)) {
                for (KeyValue change = samples.poll(); change != null; change = samples.poll()) {
                    try {
                        if (!hasHappened(change)) {
                            return false;
                        }
                        hasEvidence = true;
                    } catch (EtcdException e) {
                        if (e.reason() != EtcdException.Reason.DENIED && e.reason() != EtcdException.Reason.COMPACTED) {
                            throw e;
                        }
                    }
                }
            }
            if (hasEvidence) {
                return true;
            }
        }
        return false;
    }

    /** Of a deletion at the oldest revision, the history shows only that the key is gone. */
    private boolean hasHappened(KeyValue change) {
        long revision = change.getModRevision();
        KeyValue found = read(change.getKey(), revision);
        return change.getVersion() > 0
                ? found.equals(change)
                : found.getVersion() == 0
                        && (revision == oldest
                                || read(change.getKey(), revision - 1).getVersion() > 0);
    }

    private KeyValue read(ByteString key, long revision) {
        return past.client()
                .get(Query.key(Keys.of(key.toByteArray())).atRevision(revision))
                .first()
                .map(Past::row)
                .orElse(KeyValue.getDefaultInstance());
    }

    @Override
    public boolean rows(Instant earliest, Instant time, List<RevisionTail.Row> rows) throws IOException {
        for (RevisionTail.Row row : rows) {
            if (row.revision().main() > past.revision()) {
                return false;
            }
            KeyValue change = KeyValue.parseFrom(row.keyValue());
            if (!change.getKey().isEmpty()) {
                Deque<KeyValue> samples = range.contains(change.getKey()) ? inside : outside;
                samples.add(
                        change.toBuilder().setModRevision(row.revision().main()).build());
                if (samples.size() > SAMPLES) {
                    samples.remove();
                }
            }
        }
        return true;
    }

    @Override
    public void gap(long after, long upTo) {}

    @Override
    public void damage(ArchiveException reason) {
        if (damage == null) {
            damage = reason;
        }
    }

    /** The first damage that may have hidden the evidence; null if there was none. */
    @Nullable
    ArchiveException damage() {
        return damage;
    }
}
