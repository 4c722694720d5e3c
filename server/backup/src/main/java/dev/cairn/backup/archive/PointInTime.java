package dev.cairn.backup.archive;

import dev.cairn.backup.AddedPairs;
import dev.cairn.backup.AddedPairs.Preference;
import dev.cairn.backup.TableSource;
import dev.cairn.backup.WorkProgress;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.format.KeyValueFields;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.proto.leasepb.Lease;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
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

    /** Makes a file of a catalog readable. It may be called more than once for a file. */
    @FunctionalInterface
    public interface Fetcher {
        void fetch(Path file) throws IOException;
    }

    /** Finds the way to the target in a local directory. */
    public static PointInTime find(BackupDirectory directory, Target target, WorkProgress progress) throws IOException {
        return find(directory.path(), directory.catalog(), file -> {}, target, progress);
    }

    /**
     * Finds the backup and segments for the target, starting from the newest possible full backup. If the archive after
     * it does not reach a target revision, older backups are tried, also those of other lines.
     *
     * @param place where the files are, for messages
     * @param fetcher is asked only for the files that are read, and for the full backup of the result
     * @throws ArchiveException when the target cannot be restored, with the reason for the newest full backup before it
     */
    public static PointInTime find(Path place, Catalog catalog, Fetcher fetcher, Target target, WorkProgress progress)
            throws IOException {
        if (catalog.fulls().isEmpty()) {
            throw new ArchiveException(place + " has no full backup");
        }
        ArchiveException reason = null;
        for (Full full : starts(catalog, target)) {
            try {
                PointInTime found = new Search(full, catalog, fetcher, progress).find(target);
                fetcher.fetch(full.file());
                return found;
            } catch (ArchiveException e) {
                if (reason == null) {
                    reason = e;
                } else {
                    reason.addSuppressed(e);
                }
            }
        }
        Full first = catalog.fulls().get(0);
        throw reason != null
                ? reason
                : new ArchiveException("the oldest full backup in " + place + " is from " + first.time()
                        + " at revision " + first.revision() + "; earlier states cannot be restored");
    }

    /** The full backups to try, in this order. */
    private static List<Full> starts(Catalog catalog, Target target) {
        if (target instanceof Target.AtRevision at) {
            List<Full> fulls = new ArrayList<>(catalog.fulls());
            fulls.removeIf(full -> full.revision() > at.revision());
            Collections.reverse(fulls);
            return fulls;
        }
        // For a time, another backup is no alternative: its archive may lack revisions that were written by then.
        return catalog.startFor(target instanceof Target.AtTime at ? at.time() : Instant.MAX).stream()
                .toList();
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
        private final Catalog catalog;
        private final Fetcher fetcher;
        private final WorkProgress progress;
        private final List<Piece> pieces = new ArrayList<>();
        private final NavigableMap<byte[], byte[]> leases = AddedPairs.none();
        private final Set<Long> referenced = new HashSet<>();
        private @Nullable ArchiveException flaw;
        private boolean endsInDamage;
        private long reached;
        private long bytes;
        private @Nullable Instant seenUntil;

        Search(Full full, Catalog catalog, Fetcher fetcher, WorkProgress progress) {
            this.full = full;
            this.catalog = catalog;
            this.fetcher = fetcher;
            this.progress = progress;
            this.reached = full.revision();
        }

        PointInTime find(Target target) throws IOException {
            List<Segment> segments = catalog.continuing(full);
            int read = 0;
            for (Segment segment : segments) {
                progress.at("reading the archive", read++, segments.size());
                // A segment that starts after a gap is useless. For a target time, all that began before it are read: a
                // member that was no longer the leader may have recorded that nothing was written.
                boolean enough = target instanceof Target.AtTime at
                        ? isThere(target)
                                && Instant.ofEpochMilli(segment.created()).isAfter(at.time())
                        : target instanceof Target.AtRevision && isThere(target);
                if (segment.after() <= reached && !enough) {
                    fetcher.fetch(segment.file());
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
            if (target instanceof Target.AtTime at) {
                return seenUntil != null && !seenUntil.isBefore(at.time());
            }
            return !endsInDamage && reached >= highestNamed();
        }

        /** The highest revision that the name of a usable file shows. */
        private long highestNamed() {
            return LongStream.concat(
                            catalog.fulls().stream().mapToLong(Full::revision),
                            catalog.segments().stream()
                                    .filter(catalog::hasFullFor)
                                    .mapToLong(Segment::after))
                    .max()
                    .orElseThrow();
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
                endsInDamage = reader.flaw() != null && !reader.isTorn();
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
                    : target instanceof Target.AtTime at ? String.valueOf(at.time()) : "the newest state";
            String why = full.line().isEmpty() ? "; no revisions were archived after it" : "";
            if (target instanceof Target.Latest) {
                long highest = highestNamed();
                why = (highest > reached ? ", but other backups reach at least revision " + highest : "")
                        + "; choose with --to-revision or --to-time";
            }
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
                for (int i = 0; i < pieces.size(); i++) {
                    copy(pieces.get(i), i == 0 ? null : pieces.get(i - 1).segment());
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

        private void copy(Piece piece, @Nullable Segment previous) throws IOException {
            try (SegmentReader reader = SegmentReader.open(piece.segment())) {
                long complete = piece.after();
                boolean first = true;
                for (Group group = reader.next(); group != null; group = reader.next()) {
                    for (RevisionTail.Row row : group.rows()) {
                        long main = row.revision().main();
                        if (main > piece.after() && main <= piece.upTo()) {
                            if (first && row.revision().sub() > 0) {
                                copyBeginning(row.revision(), piece.segment(), previous);
                            }
                            first = false;
                            copy(row);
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

        /** Earlier releases could begin a segment within a revision. Its first rows then end the previous segment. */
        private void copyBeginning(Revision rest, Segment segment, @Nullable Segment previous) throws IOException {
            long copied = 0;
            if (previous != null) {
                try (SegmentReader reader = SegmentReader.open(previous)) {
                    for (Group group = reader.next(); group != null; group = reader.next()) {
                        for (RevisionTail.Row row : group.rows()) {
                            if (row.revision().main() == rest.main()
                                    && row.revision().sub() < rest.sub()) {
                                copy(row);
                                copied++;
                            }
                        }
                    }
                }
            }
            if (copied < rest.sub()) {
                throw new ArchiveException(segment.file() + " lacks the beginning of revision " + rest.main());
            }
        }

        private void copy(RevisionTail.Row row) throws IOException {
            out.pair(
                    EtcdRevision.encode(row.revision(), row.tombstone()),
                    row.keyValue().toByteArray());
        }
    }
}
