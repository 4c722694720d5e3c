package dev.cairn.backup.archive;

import dev.cairn.backup.AddedPairs;
import dev.cairn.backup.AddedPairs.Preference;
import dev.cairn.backup.TableSource;
import dev.cairn.backup.WorkProgress;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.format.KeyValueFields;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.proto.leasepb.Lease;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Restores the store of one point in time from a full backup and the segments that lead from it to the target.
 * Immutable; created by {@link #find}, which reads every group needed, so that damage is detected before anything is
 * written.
 *
 * <p><b>Content.</b> Keys, with their history since the full backup, have the state of the target. Quotas, users,
 * roles, alarms and members have the state of the full backup. The leases are those of the full backup and those to
 * which archived keys are attached, with the TTL with which they were granted. A lease that ended before it could be
 * archived gets a TTL of {@link #UNKNOWN_LEASE_SECONDS}. So no key remains for ever without its lease, and leases that
 * ended after the backup end again.
 *
 * <p><b>Memory.</b> One group, and the leases.
 */
public final class PointInTime {
    /** The TTL of a lease that ended before it could be archived. */
    public static final long UNKNOWN_LEASE_SECONDS = 60;

    private static final String KEY = "key";
    private static final String LEASE = "lease";

    private final Full full;
    private final long revision;
    private final List<Piece> pieces;
    private final long bytes;
    private final NavigableMap<byte[], byte[]> leases;
    private final Set<Long> referenced;

    /** The part of a segment with the revisions after {@code after}, up to and including {@code upTo}. */
    private record Piece(Segment segment, long after, long upTo) {}

    private PointInTime(
            Full full,
            long revision,
            List<Piece> pieces,
            long bytes,
            NavigableMap<byte[], byte[]> leases,
            Set<Long> referenced) {
        this.full = full;
        this.revision = revision;
        this.pieces = List.copyOf(pieces);
        this.bytes = bytes;
        this.leases = leases;
        this.referenced = referenced;
    }

    /** The full backup to start from. */
    public Full full() {
        return full;
    }

    /** The newest revision of the restored store. */
    public long revision() {
        return revision;
    }

    /**
     * Finds the backup and segments for the target, starting from the newest possible full backup. If the archive after
     * it does not reach a target revision, older backups are tried, also those of other lines.
     *
     * @throws ArchiveException when the target cannot be restored, with the reason for the newest full backup before it
     */
    public static PointInTime find(BackupDirectory directory, Target target, WorkProgress progress) throws IOException {
        List<Full> fulls = new ArrayList<>(directory.fulls());
        if (fulls.isEmpty()) {
            throw new ArchiveException(directory.path() + " has no full backup");
        }
        fulls.removeIf(full -> isBehind(full, target));
        if (fulls.isEmpty()) {
            Full first = directory.fulls().get(0);
            throw new ArchiveException("the oldest full backup in " + directory.path() + " is from " + first.time()
                    + " at revision " + first.revision() + "; earlier states cannot be restored");
        }
        fulls.sort(
                Comparator.comparing(Full::time).thenComparing(Full::revision).reversed());
        List<Segment> segments = directory.segments();
        ArchiveException reason = null;
        for (Full full : fulls) {
            try {
                return new Search(full, segments, progress).find(target);
            } catch (ArchiveException e) {
                if (reason == null) {
                    reason = e;
                } else {
                    reason.addSuppressed(e);
                }
                // For a target time, an older backup is no alternative: revisions written after the newer one may be
                // missing from the archive of the older.
                if (target instanceof Target.AtTime) {
                    break;
                }
            }
        }
        throw reason == null ? new ArchiveException(directory.path() + " has no full backup") : reason;
    }

    private static boolean isBehind(Full full, Target target) {
        if (target instanceof Target.AtRevision at) {
            return full.revision() > at.revision();
        }
        return target instanceof Target.AtTime at && full.time().isAfter(at.time());
    }

    /** Returns the content of the full backup, continued to the target. */
    public TableSource from(TableSource base) {
        return new TableSource() {
            @Override
            public void visit(Visitor visitor) throws IOException {
                Merger merger = new Merger(visitor);
                base.visit(merger);
                merger.finish();
            }

            @Override
            public long bytes() {
                return base.bytes() + bytes;
            }
        };
    }

    /** Searches the segments that continue one full backup. */
    private static final class Search {
        private final Full full;
        private final List<Segment> segments;
        private final WorkProgress progress;
        private final List<Piece> pieces = new ArrayList<>();
        private final NavigableMap<byte[], byte[]> leases = AddedPairs.none();
        private final Set<Long> referenced = new HashSet<>();
        private @Nullable ArchiveException flaw;
        private long reached;
        private long bytes;
        private @Nullable Instant seenUntil;

        Search(Full full, List<Segment> all, WorkProgress progress) {
            this.full = full;
            this.progress = progress;
            this.reached = full.revision();
            this.segments = all.stream()
                    .filter(segment -> full.line().isPresent()
                            && segment.line() == full.line().getAsLong())
                    .sorted(Comparator.comparing(Segment::after).thenComparing(Segment::created))
                    .toList();
        }

        PointInTime find(Target target) throws IOException {
            int read = 0;
            for (Segment segment : segments) {
                progress.at("reading the archive", read++, segments.size());
                // A segment that starts after a gap is useless. For a target time, all others are read: a member that
                // was no longer the leader may have recorded that nothing was written.
                boolean enough = target instanceof Target.AtRevision && isThere(target);
                if (segment.after() <= reached && !enough) {
                    take(segment, target);
                }
            }
            progress.at("reading the archive", segments.size(), segments.size());
            if (!isThere(target)) {
                throw missing(target);
            }
            return new PointInTime(full, reached, pieces, bytes, leases, referenced);
        }

        private boolean isThere(Target target) {
            if (target instanceof Target.AtRevision at) {
                return reached >= at.revision();
            }
            Instant until = seenUntil;
            return target instanceof Target.AtTime at && until != null && !until.isBefore(at.time());
        }

        private void take(Segment segment, Target target) throws IOException {
            long before = reached;
            try (SegmentReader reader = SegmentReader.open(segment)) {
                SegmentHeader header = reader.header();
                for (Group group = reader.next(); group != null && header != null; group = reader.next()) {
                    Instant time = Instant.ofEpochMilli(group.time());
                    if (target instanceof Target.AtTime at && time.isAfter(at.time())) {
                        // Because the segment continues the revisions reached so far, this group shows that none before
                        // its time is missing.
                        seenUntil = time;
                        break;
                    }
                    long upTo = target instanceof Target.AtRevision at
                            ? Math.min(at.revision(), group.complete())
                            : group.complete();
                    note(group, before);
                    reached = Math.max(reached, upTo);
                    if (target instanceof Target.AtTime && (seenUntil == null || time.isAfter(seenUntil))) {
                        seenUntil = time;
                    }
                    if (target instanceof Target.AtRevision && isThere(target)) {
                        break;
                    }
                }
                if (reader.flaw() != null) {
                    flaw = reader.flaw();
                }
            }
            if (reached > before) {
                pieces.add(new Piece(segment, before, reached));
            }
        }

        /**
         * Collects the leases of a group. The last group may contain leases from after the target. They do no harm:
         * they have no keys, and end.
         */
        private void note(Group group, long behind) throws ArchiveException {
            for (Group.LeaseRow lease : group.leases()) {
                leases.put(
                        ByteBuffer.allocate(Long.BYTES).putLong(lease.id()).array(),
                        lease.value().toByteArray());
            }
            for (RevisionTail.Row row : group.rows()) {
                if (row.revision().main() > behind) {
                    bytes += EtcdRevision.BYTES + row.keyValue().size();
                    long lease = row.tombstone() ? 0 : leaseOf(row);
                    if (lease != 0) {
                        referenced.add(lease);
                    }
                }
            }
        }

        private static long leaseOf(RevisionTail.Row row) throws ArchiveException {
            try {
                return KeyValueFields.decode(row.keyValue()).lease();
            } catch (IOException e) {
                throw new ArchiveException("invalid key-value in archive: " + e.getMessage());
            }
        }

        private ArchiveException missing(Target target) {
            String end = "the archive after " + full.file().getFileName() + " ends at revision " + reached
                    + (seenUntil == null ? "" : " at " + seenUntil);
            String wanted = target instanceof Target.AtRevision at
                    ? "revision " + at.revision()
                    : target instanceof Target.AtTime at ? String.valueOf(at.time()) : "";
            String why = full.line().isEmpty() ? "; no revisions were archived after it" : "";
            ArchiveException damage = flaw;
            return new ArchiveException(
                    wanted + " cannot be restored: " + end + why + (damage == null ? "" : "; " + damage.getMessage()));
        }
    }

    /** Merges the archived revisions and leases into the content of the full backup. */
    private final class Merger implements TableSource.Visitor {
        private final TableSource.Visitor out;
        private @Nullable String open;
        private boolean leasesSeen;

        /** The pairs to merge into the current bucket. */
        private AddedPairs added;

        Merger(TableSource.Visitor out) {
            this.out = out;
            this.added = nothing();
        }

        @Override
        public void bucket(String name) throws IOException {
            close();
            open = name;
            leasesSeen |= name.equals(LEASE);
            added = name.equals(LEASE) ? archivedLeases() : nothing();
            out.bucket(name);
        }

        private AddedPairs nothing() {
            return new AddedPairs(AddedPairs.none(), Preference.PRESENT, out);
        }

        private AddedPairs archivedLeases() {
            NavigableMap<byte[], byte[]> all = new TreeMap<>(leases);
            referenced.forEach(id -> all.computeIfAbsent(
                    ByteBuffer.allocate(Long.BYTES).putLong(id).array(), key -> unknown(id)));
            // The full backup has the lease as it was granted. Archived rows add nothing to it.
            return new AddedPairs(all, Preference.PRESENT, out);
        }

        private byte[] unknown(long id) {
            return Lease.newBuilder()
                    .setID(id)
                    .setTTL(UNKNOWN_LEASE_SECONDS)
                    .build()
                    .toByteArray();
        }

        @Override
        public void pair(byte[] key, byte[] value) throws IOException {
            added.pair(key, value);
        }

        /** Ends the current bucket: the full backup has no more pairs for it. */
        private void close() throws IOException {
            if (KEY.equals(open)) {
                for (Piece piece : pieces) {
                    copy(piece);
                }
            }
            added.finish();
        }

        /** Ends the pass: the full backup has no more buckets. */
        void finish() throws IOException {
            close();
            if (!leasesSeen) {
                throw new ArchiveException(full.file() + " has no bucket " + LEASE);
            }
        }

        private void copy(Piece piece) throws IOException {
            try (SegmentReader reader = SegmentReader.open(piece.segment())) {
                long complete = piece.after();
                for (Group group = reader.next(); group != null; group = reader.next()) {
                    for (RevisionTail.Row row : group.rows()) {
                        long main = row.revision().main();
                        if (main > piece.after() && main <= piece.upTo()) {
                            out.pair(
                                    EtcdRevision.encode(row.revision(), row.tombstone()),
                                    row.keyValue().toByteArray());
                        }
                    }
                    complete = group.complete();
                    if (complete >= piece.upTo()) {
                        return;
                    }
                }
                throw new ArchiveException(piece.segment().file() + " was modified while it was read");
            }
        }
    }
}
