package dev.cairn.backup.archive;

import dev.cairn.backup.archive.ArchivedRows.Piece;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.mvcc.MemoryTables;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import dev.cairn.mvcc.accounting.QuotaRows;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.mvcc.snapshot.Settings;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Restores the store of one point in time from a full backup and the segments that lead from it to the target.
 * Immutable; created by {@link #find}, which reads every group needed, so that damage is detected before anything is
 * written.
 *
 * <p><b>Content.</b> Keys, leases, alarms, users, roles, quotas and the cluster's version have the state of the target;
 * {@link #notes} names the exceptions. The members and the compacted revision are those of the full backup, so all
 * history since then is kept.
 *
 * <p><b>Memory.</b> One group, the small tables, and a hash for each row in which segments overlap.
 */
public final class PointInTime {
    /** The TTL of a lease that has keys, but whose grant is missing from the archive. */
    public static final long UNKNOWN_LEASE_SECONDS = 60;

    /**
     * A working archive writes a record every ten seconds, even if nothing changes. A longer silence than this means
     * that the archive or the cluster had stopped.
     */
    public static final Duration SILENCE_MAX = Duration.ofSeconds(15);

    /** A working archive records a change within a second, so a record this close to a time may stand for it. */
    public static final Duration RESOLUTION = Duration.ofSeconds(2);

    /** A new writer creates its first segment within this time after the election, unless its directory fails. */
    private static final Duration TAKE_OVER_MAX = Duration.ofMinutes(1);

    private final Full full;
    private final long revision;
    private final long index;
    private final ArchivedRows rows;
    private final long bytes;
    private final Tables tables;
    private final @Nullable Settings settings;
    private final boolean hasSettings;
    private final Instant time;
    private final List<String> notes = new ArrayList<>();
    private final List<String> damage = new ArrayList<>();

    /** For a target time: the records with the first revision, and the first settings, that are not restored. */
    private final List<LaterRecord> omitted = new ArrayList<>();

    /**
     * A record after the target time.
     *
     * @param takesOver whether it is the first of its writer
     */
    private record LaterRecord(Instant time, boolean takesOver) {}

    /** The first groups of a segment, which the search has used. The file may have grown since. */
    private record Prefix(Segment segment, long groups) {}

    private PointInTime(Search search) throws IOException {
        this.full = search.full;
        this.revision = search.reached;
        this.rows = new ArchivedRows(List.copyOf(search.pieces));
        this.bytes = search.bytes;
        this.settings = search.settings;
        this.hasSettings = search.anySettings;
        this.time = search.lastTime == null ? full.time() : search.lastTime;
        TableReplay replay = replay(search, rows);
        this.tables = replay.finish(settings, notes::add);
        this.index = Math.max(replay.index(), search.index());
        noteSettings(search);
        noteNextRevision(search);
    }

    private static TableReplay replay(Search search, ArchivedRows rows) throws IOException {
        TableReplay replay = new TableReplay(search.full, rows, search.reached);
        int read = 0;
        for (Prefix prefix : search.used) {
            try (SegmentReader reader = SegmentReader.open(prefix.segment())) {
                for (long i = 0; i < prefix.groups(); i++) {
                    Group group = reader.next();
                    if (group == null) {
                        throw new ArchiveException(prefix.segment().file() + " was modified while it was read");
                    }
                    replay.replay(group);
                }
            }
            search.progress.at("restoring leases", ++read, search.used.size());
        }
        return replay;
    }

    private void noteSettings(Search search) {
        if (!search.anySettings && revision > full.revision()) {
            notes.add("An earlier release wrote this archive, so users, roles, quotas and whether authentication is on"
                    + " are those of the full backup of " + full.time() + "; repeat later changes.");
        } else if (settings != null && settings.revision() > revision) {
            notes.add("Users, roles and quotas are those of revision " + settings.revision()
                    + ", because none were recorded for revision " + revision + ".");
        }
        if (search.flawRevision == revision && !search.passedTarget) {
            notes.add("Warning: the archive is damaged after " + time + ", so later changes of users, roles, quotas"
                    + " and leases are missing, even if they were made at revision " + revision + ".");
        }
        search.laterSettings.entrySet().stream()
                .filter(later -> later.getValue().from() <= revision)
                .filter(later -> later.getValue().settings().index() > search.index())
                .filter(later -> differFromRestored(later.getValue().settings()))
                .findFirst()
                .ifPresent(later -> {
                    omitted.add(later.getKey());
                    notes.add("A change of users, roles or quotas that was archived at "
                            + later.getKey().time() + " is not restored; the previous record is from " + time
                            + ". If it was made before --to-time, repeat it or use --to-revision=" + revision + ".");
                });
    }

    /** Compares the rows, because a writer that restarts records the same settings with a higher index. */
    private boolean differFromRestored(Settings other) {
        Set<Settings.Row> restored = new HashSet<>();
        for (Table table : Settings.TABLES) {
            tables.forEach(table, (key, value) -> {
                if (Settings.includes(table, key)) {
                    restored.add(new Settings.Row(table, QuotaRows.suspend(key), value));
                }
            });
        }
        return !restored.equals(other.rows().stream()
                .map(row -> new Settings.Row(row.table(), QuotaRows.suspend(row.key()), row.value()))
                .collect(Collectors.toSet()));
    }

    private void noteNextRevision(Search search) {
        LaterRecord next = search.later.get(revision + 1);
        if (next != null) {
            omitted.add(next);
            notes.add("Revision " + (revision + 1) + " is the first that is not restored. It was archived at "
                    + next.time() + "; the previous record is from " + time + ". If the archive was behind, it may"
                    + " have been written before --to-time; then use --to-revision.");
        }
    }

    /**
     * Nothing records when a change was committed. So a change that was archived at the end of a pause may have been
     * made at any time in that pause.
     */
    private void refuseInPause(Instant target) throws ArchiveException {
        if (Duration.between(time, target).compareTo(RESOLUTION) <= 0) {
            return;
        }
        for (LaterRecord next : omitted) {
            if (next.takesOver() || Duration.between(time, next.time()).compareTo(SILENCE_MAX) > 0) {
                throw new ArchiveException(target + " cannot be restored: the archive paused from " + time + " to "
                        + next.time() + ", so it does not show which changes were made by then; choose one of these"
                        + " times, or --to-revision=" + revision + " or a later revision");
            }
        }
    }

    /** The last time at which the store is known to have had this state, by the writer's clock. */
    public Instant time() {
        return time;
    }

    /** Sentences that tell how the result may differ from the target. */
    public List<String> notes() {
        return List.copyOf(notes);
    }

    /** What would keep the restored cluster from starting or from taking writes. */
    public List<String> obstacles() {
        return StartCheck.obstacles(tables);
    }

    /** The damaged full backups that the search skipped, each with its reason. */
    public List<String> damage() {
        return List.copyOf(damage);
    }

    /** The full backup to start from. */
    public Full full() {
        return full;
    }

    /** The timelines whose files are used. */
    public Set<Long> timelines() {
        Set<Long> used = new HashSet<>(Set.of(full.timeline()));
        rows.pieces().forEach(piece -> used.add(piece.segment().timeline()));
        return used;
    }

    /** The newest revision of the restored store. */
    public long revision() {
        return revision;
    }

    /** For the newest state: the last entry of the log that it is known to include. */
    public long index() {
        return index;
    }

    /** A copy of the small tables. */
    public Tables tables() {
        Tables copy = new MemoryTables();
        for (Table table : Table.values()) {
            tables.forEach(table, (key, value) -> copy.put(table, key, value));
        }
        return copy;
    }

    /** Makes a file of a catalog readable. It may be called more than once for a file. */
    @FunctionalInterface
    public interface Fetcher {
        /** @throws ArchiveException when the file is damaged, so that another attempt would fail too */
        void fetch(Path file) throws IOException;
    }

    /**
     * Finds the full backup and the segments that restore the target. The search starts with the newest full backup
     * before the target. If that backup is damaged, or the archive after it does not reach the target, older ones are
     * tried.
     *
     * @param place where the files are, for messages
     * @param catalog must list every segment between the full backups and the target
     * @param fetcher is asked only for the files that are read
     * @param withoutHash whether to skip the checksum of the full backup
     * @throws ArchiveException when the target cannot be restored. The message says why the first attempt failed.
     */
    public static PointInTime find(
            Path place, Catalog catalog, Fetcher fetcher, Target target, boolean withoutHash, WorkProgress progress)
            throws IOException {
        PointInTime found = search(place, catalog, fetcher, target, withoutHash, progress);
        if (target instanceof Target.AtTime at) {
            found.refuseInPause(at.time());
        }
        return found;
    }

    private static PointInTime search(
            Path place, Catalog catalog, Fetcher fetcher, Target target, boolean withoutHash, WorkProgress progress)
            throws IOException {
        if (catalog.fulls().isEmpty()) {
            throw new ArchiveException(place + " has no full backup");
        }
        NewestState newest = target instanceof Target.Latest ? NewestState.find(catalog, fetcher) : NewestState.NONE;
        ArchiveException reason = null;
        List<String> damage = new ArrayList<>();
        List<Full> passed = new ArrayList<>();
        List<Full> starts = new ArrayList<>(catalog.startsFor(target));
        Collections.reverse(starts);
        for (Full full : starts) {
            try {
                Search search = new Search(full, catalog, fetcher, newest, progress);
                search.find(target);
                try {
                    verify(full, fetcher, withoutHash, progress);
                } catch (ArchiveException e) {
                    damage.add(String.valueOf(e.getMessage()));
                    passed.add(full);
                    throw e;
                }
                PointInTime found = new PointInTime(search);
                if (passed.stream().anyMatch(found::mayLackSettingsOf)) {
                    String older = "users, roles, quotas and whether authentication is on are those of " + found.time;
                    if (target instanceof Target.Latest) {
                        throw new ArchiveException("in an older full backup, " + older + "; accept that with"
                                + " --to-revision=" + found.revision);
                    }
                    found.notes.add("A later backup of this revision is damaged, so " + older + ".");
                }
                found.damage.addAll(damage);
                return found;
            } catch (ArchiveException e) {
                if (reason == null) {
                    reason = e;
                } else if (damage.contains(reason.getMessage())) {
                    // The first backup was damaged. Also tell the operator why the older one did not help.
                    reason = new ArchiveException(reason.getMessage() + "; " + e.getMessage());
                } else {
                    reason.addSuppressed(e);
                }
            }
        }
        Full first = catalog.fulls().getFirst();
        throw reason != null
                ? reason
                : new ArchiveException("the oldest full backup in " + place + " is from " + first.time()
                        + " at revision " + first.revision() + "; earlier states cannot be restored");
    }

    /**
     * Whether this result may have older settings than a damaged full backup of the same revision.
     *
     * <p>Settings change without a new revision. For example, a backup is taken at revision 50 and log index 200, a
     * user is deleted, and a second backup is taken at revision 50 and index 201. If the second backup is damaged, the
     * first one restores the right revision, but brings the user back. The settings are known to be current only if
     * their index is at least that of the damaged backup, or if the archive records settings and reaches that backup's
     * time.
     */
    private boolean mayLackSettingsOf(Full later) {
        long index = settings == null ? full.index() : settings.index();
        boolean archived = hasSettings && !time.plusSeconds(1).isBefore(later.time());
        return later.revision() == revision && (later.index() == 0 || later.index() > index) && !archived;
    }

    private static void verify(Full full, Fetcher fetcher, boolean withoutHash, WorkProgress progress)
            throws IOException {
        fetcher.fetch(full.file());
        try {
            DatabaseFile.open(full.file(), withoutHash, progress).close();
        } catch (FileSystemException e) {
            // An error of the file system is not damage. Another member may be able to read the file.
            throw e;
        } catch (IOException e) {
            throw new ArchiveException(full.file() + " is unusable: " + e.getMessage());
        }
    }

    /** Returns the content of the full backup, continued to the target. */
    public TableSource from(TableSource base) {
        return from(base, tables);
    }

    /** As {@link #from(TableSource)}, with other small tables. */
    public TableSource from(TableSource base, Tables changed) {
        return new PointContent(base, rows, changed, base.bytes() + bytes);
    }

    /** Searches the segments that continue one full backup. */
    private static final class Search {
        private final Full full;
        private final Catalog catalog;
        private final Fetcher fetcher;
        private final WorkProgress progress;
        private final List<Piece> pieces = new ArrayList<>();
        private final List<Prefix> used = new ArrayList<>();
        private @Nullable ArchiveException flaw;
        private final NewestState newest;
        private @Nullable Settings settings;
        private boolean anySettings;
        private @Nullable Instant lastTime;

        /** Hashes of the rows that a later segment may repeat. */
        private final NavigableMap<Revision, Integer> repeatable = new TreeMap<>();

        /**
         * For a target time: when the first revisions after that time were archived, from one group of each segment.
         */
        private final NavigableMap<Long, LaterRecord> later = new TreeMap<>();

        /** For a target time: the first settings that were archived after that time, from one group of each segment. */
        private final NavigableMap<LaterRecord, ArchivedSettings> laterSettings =
                new TreeMap<>(Comparator.comparing(LaterRecord::time));

        /** The revision that had been reached at the last damage, not counting the torn end of a segment. */
        private long flawRevision = -1;

        /** Whether a group from after the target has been read. */
        private boolean passedTarget;

        private long reached;
        private long bytes;
        private @Nullable Instant seenUntil;

        Search(Full full, Catalog catalog, Fetcher fetcher, NewestState newest, WorkProgress progress) {
            this.newest = newest;
            this.full = full;
            this.catalog = catalog;
            this.fetcher = fetcher;
            this.progress = progress;
            this.reached = full.revision();
        }

        void find(Target target) throws IOException {
            List<Segment> segments = catalog.continuing(full);
            int read = 0;
            for (Segment segment : segments) {
                progress.at("reading the archive", read++, segments.size());
                // Skip a segment that starts after a gap.
                boolean enough = target instanceof Target.AtTime at && isThere(target) && !mayTellOf(segment, at);
                if (segment.after() <= reached && !enough) {
                    try {
                        fetcher.fetch(segment.file());
                    } catch (ArchiveException e) {
                        flaw = e;
                        flawRevision = reached;
                        continue;
                    }
                    repeatable.headMap(new Revision(segment.after() + 1, 0)).clear();
                    take(
                            segment,
                            target,
                            read < segments.size() ? segments.get(read).after() : Long.MAX_VALUE);
                }
            }
            progress.at("reading the archive", segments.size(), segments.size());
            if (!isThere(target)) {
                throw missing(target);
            }
            if (target instanceof Target.Latest latest) {
                refuseIfStoreWentBack(latest.now());
            }
        }

        /**
         * Whether a segment matters although the time seems to be reached. A deposed leader may have recorded that
         * nothing was written while its successor took writes. If the successor archived them before the time, they are
         * restored. If it began only afterwards, its first segment has them, and they put the time in doubt.
         */
        private boolean mayTellOf(Segment segment, Target.AtTime target) {
            Duration after = Duration.between(target.time(), Instant.ofEpochMilli(segment.created()));
            if (after.compareTo(Duration.ZERO) <= 0) {
                return true;
            }
            return after.compareTo(TAKE_OVER_MAX) <= 0 && !later.containsKey(reached + 1) && isOfNewWriter(segment);
        }

        private boolean isOfNewWriter(Segment segment) {
            return used.stream().noneMatch(prefix -> prefix.segment().timeline() == segment.timeline());
        }

        /**
         * Refuses to restore the newest state if a full backup of another line has a later time but a lower revision.
         * Either a clock was wrong or the store was put back to an earlier state, so it is unclear which state is the
         * newest.
         */
        private void refuseIfStoreWentBack(Instant now) throws ArchiveException {
            Instant end = lastTime == null || lastTime.isBefore(full.time()) ? full.time() : lastTime;
            for (Full other : catalog.fulls()) {
                boolean sameLine = other.line().isPresent() && other.line().equals(full.line());
                if (!sameLine
                        && other.revision() < reached
                        && other.time().isAfter(end)
                        && !other.time().isAfter(now)) {
                    throw new ArchiveException("the newest state is unclear: revision " + reached + " is from " + end
                            + ", but " + other.file() + " is later; choose with --to-revision or --to-time");
                }
            }
        }

        private boolean isThere(Target target) {
            return switch (target) {
                case Target.AtRevision(long revision) -> reached >= revision;
                case Target.AtTime(Instant time) -> seenUntil != null && !seenUntil.isBefore(time);
                case Target.Latest _ ->
                    reached >= newest.revision() && index() >= newest.index() && newest.flaw() == null;
            };
        }

        /** The log index of the newest settings that the search has found so far. */
        private long index() {
            return settings == null ? full.index() : settings.index();
        }

        /**
         * Advances the search through one segment, as far as the target allows.
         *
         * @param nextAfter the next segment begins after this revision
         */
        private void take(Segment segment, Target target, long nextAfter) throws IOException {
            long before = reached;
            long groups = 0;
            try (SegmentReader reader = SegmentReader.open(segment)) {
                SegmentHeader header = reader.header();
                for (Group group = reader.next(); group != null && header != null; group = reader.next()) {
                    Instant time = Instant.ofEpochMilli(group.time());
                    if (target instanceof Target.AtTime at && time.isAfter(at.time())) {
                        // This group is after the target time, and the segment continues the revisions reached so far.
                        // So nothing that was archived before the target time is missing.
                        seenUntil = time;
                        LaterRecord next = new LaterRecord(
                                time, groups == 0 && segment.timeline() != full.timeline() && isOfNewWriter(segment));
                        group.rows()
                                .forEach(row -> later.putIfAbsent(row.revision().main(), next));
                        group.settings().stream()
                                .filter(each -> each.from() <= reached)
                                .forEach(each -> laterSettings.put(next, each));
                        passedTarget = true;
                        break;
                    }
                    long upTo = target instanceof Target.AtRevision at
                            ? Math.min(at.revision(), group.complete())
                            : group.complete();
                    compare(segment, group, upTo, nextAfter);
                    groups++;
                    measure(group, before, target instanceof Target.AtRevision at ? at.revision() : Long.MAX_VALUE);
                    reached = Math.max(reached, upTo);
                    if (target instanceof Target.AtTime && (seenUntil == null || time.isAfter(seenUntil))) {
                        seenUntil = time;
                    }
                    for (ArchivedSettings each : group.settings()) {
                        anySettings = true;
                        if (each.from() <= reached && each.settings().index() > index()) {
                            settings = each.settings();
                        }
                    }
                    // Read on until the next revision appears, because the settings can change until then.
                    if (target instanceof Target.AtRevision at && group.complete() > at.revision()) {
                        passedTarget = true;
                        break;
                    }
                    if (group.complete() == reached) {
                        lastTime = time;
                    }
                }
                if (reader.flaw() != null) {
                    flaw = reader.flaw();
                    if (!reader.isTorn()) {
                        flawRevision = reached;
                    }
                }
            }
            used.add(new Prefix(segment, groups));
            if (reached > before) {
                pieces.add(new Piece(segment, before, reached));
            }
        }

        /**
         * Checks that overlapping segments have the same rows. They can differ within one timeline, for example after a
         * running machine was cloned, and a restore must not mix the two histories.
         */
        private void compare(Segment segment, Group group, long upTo, long nextAfter) throws ArchiveException {
            for (RevisionTail.Row row : group.rows()) {
                long main = row.revision().main();
                Integer earlier = repeatable.get(row.revision());
                if (earlier != null && main <= upTo && earlier != row.keyValue().hashCode()) {
                    throw new ArchiveException(segment.file() + " has another revision " + main
                            + " than an earlier segment, so the store went back; restore an earlier revision or a"
                            + " full backup");
                }
                if (main > nextAfter) {
                    repeatable.put(row.revision(), row.keyValue().hashCode());
                }
            }
        }

        /** Adds up the lengths of the rows in a range of revisions. */
        private void measure(Group group, long after, long upTo) {
            for (RevisionTail.Row row : group.rows()) {
                if (row.revision().main() > after && row.revision().main() <= upTo) {
                    bytes += EtcdRevision.BYTES + row.keyValue().size();
                }
            }
        }

        private ArchiveException missing(Target target) {
            String end = "the archive after " + full.file().getFileName() + " ends at revision " + reached
                    + (seenUntil == null ? "" : " at " + seenUntil);
            String wanted = target instanceof Target.AtRevision at
                    ? "revision " + at.revision()
                    : target instanceof Target.AtTime at ? String.valueOf(at.time()) : "the newest state";
            String why = catalog.continuing(full).isEmpty() ? "; no revisions were archived after it" : "";
            if (target instanceof Target.Latest) {
                long highest = newest.revision();
                why = (highest > reached ? ", but other backups reach at least revision " + highest : "")
                        + "; choose with --to-revision or --to-time";
            }
            ArchiveException damage = flaw == null ? newest.flaw() : flaw;
            return new ArchiveException(
                    wanted + " cannot be restored: " + end + why + (damage == null ? "" : "; " + damage.getMessage()));
        }
    }
}
