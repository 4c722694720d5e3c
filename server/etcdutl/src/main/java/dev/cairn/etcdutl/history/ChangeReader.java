package dev.cairn.etcdutl.history;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.ArchiveVisitor;
import dev.cairn.backup.destination.Branch;
import dev.cairn.etcdutl.history.ChangeSink.Commit;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads the changes of a range in a period. The backups give what the history lacks, and the times that the cluster
 * does not know. Used once.
 */
public final class ChangeReader implements ArchiveVisitor {
    private final Past past;
    private final HistoryWatch watch;
    private final KeyRange range;
    private final ChangeSink sink;
    private final long lastRevision;
    private final Instant until;
    private Instant since = Instant.MIN;
    private long oldest;

    /** The changes of the newest revision so far. More of them may follow. */
    private @Nullable Commit unfinished;

    private long passedRevision;
    private boolean isOver;

    private String trouble = "";

    /** @param end null for the present */
    public ChangeReader(Past past, HistoryWatch watch, KeyRange range, @Nullable Target end, ChangeSink sink) {
        this.past = past;
        this.watch = watch;
        this.range = range;
        this.sink = sink;
        long newest = past.isForeign() ? Long.MAX_VALUE : past.revision();
        lastRevision = end instanceof Target.AtRevision(long revision) ? Math.min(revision, newest) : newest;
        until = end instanceof Target.AtTime(Instant time) ? time : Instant.MAX;
    }

    /**
     * Returns the oldest revision of the cluster's history.
     *
     * @param start null for the whole history of the cluster
     */
    public long read(@Nullable Target start) throws IOException {
        oldest = past.isForeign() ? 1 : past.oldestRevision(range);
        ClusterBackups backups = past.backups();
        boolean lacksTimes = (start instanceof Target.AtTime || !until.equals(Instant.MAX))
                && past.times().seen().getSpansCount() == 0;
        if (lacksTimes && backups == null) {
            throw new IOException("etcd keeps no times; give revisions, or " + Past.NEEDS_BACKUPS);
        }
        long after = start instanceof Target.AtRevision(long first) ? Math.max(1, first - 1) : oldest;
        Target from = new Target.AtRevision(after);
        if (start instanceof Target.AtTime(Instant time)) {
            since = time;
            var seen = past.times().revisionAt(time.minusMillis(1));
            after = seen.map(KnownTimes.Found::revision).orElse(1L);
            from = seen.isPresent() ? new Target.AtRevision(after) : start;
        }
        boolean historySuffices = from instanceof Target.AtRevision
                && after >= oldest
                && (after >= lastRevision || past.times().timeOf(after + 1) != null);
        if (backups != null && (!historySuffices || past.isForeign())) {
            Branch branch = branch(backups, lacksTimes || after < oldest || past.isForeign());
            after = branch == null ? after : backups.readArchive(branch, from, this);
        }
        if (!past.isForeign()) {
            fromHistory(after, lastRevision);
        }
        finishRevision();
        sink.end();
        return oldest;
    }

    /** @param isNeeded otherwise the backups only add times, and the result is null if they are unusable */
    private @Nullable Branch branch(ClusterBackups backups, boolean isNeeded) throws IOException {
        try {
            return backups.branch(past, range);
        } catch (IOException e) {
            if (isNeeded) {
                throw e;
            }
            trouble = String.valueOf(e.getMessage());
            return null;
        }
    }

    /** Why the backups have not given all times or changes; empty if nothing is wrong with them. */
    public String trouble() {
        return trouble;
    }

    @Override
    public void damage(ArchiveException reason) {
        trouble = String.valueOf(reason.getMessage());
    }

    @Override
    public void gap(long after, long upTo) throws IOException {
        if (past.isForeign()) {
            missing(after, upTo);
        } else {
            fromHistory(after, Math.min(upTo, lastRevision));
        }
    }

    @Override
    public boolean rows(Instant earliest, Instant time, List<RevisionTail.Row> rows) throws IOException {
        for (RevisionTail.Row row : rows) {
            long revision = row.revision().main();
            KeyValue change = KeyValue.parseFrom(row.keyValue());
            if (!change.getKey().isEmpty() && range.contains(change.getKey())) {
                add(
                        change.toBuilder().setModRevision(revision).build(),
                        Objects.requireNonNullElse(past.times().timeOf(revision), new WriteTime(earliest, time)));
            }
            isOver |= revision > lastRevision;
        }
        isOver |= earliest.isAfter(until);
        return !isOver;
    }

    private void fromHistory(long after, long upTo) throws IOException {
        for (long reached = after; !isOver && reached < upTo; ) {
            if (reached < oldest) {
                missing(reached, Math.min(oldest, upTo));
                reached = oldest;
                continue;
            }
            long begin = reached;
            long before = oldest;
            watch.atEndpoint(stub -> {
                dropAfter(Math.max(begin, passedRevision));
                long compacted = HistoryWatch.read(stub, range, Math.max(begin, passedRevision), upTo, change -> {
                    add(change, past.times().timeOf(change.getModRevision()));
                    return !isOver;
                });
                oldest = Math.max(oldest, compacted);
            });
            reached = oldest == before
                    ? upTo
                    : Math.max(begin, unfinished == null ? passedRevision : unfinished.revision());
        }
    }

    private void missing(long after, long upTo) {
        dropAfter(after);
        finishRevision();
        sink.gap(after + 1, upTo);
    }

    /** A source that has failed may have given only a part of its last revision. */
    private void dropAfter(long complete) {
        if (unfinished != null && unfinished.revision() > complete) {
            unfinished = null;
        }
    }

    private void add(KeyValue change, @Nullable WriteTime time) {
        sink.change(change);
        long revision = change.getModRevision();
        if (unfinished != null && unfinished.revision() != revision) {
            finishRevision();
        }
        Commit before =
                Objects.requireNonNullElse(unfinished, new Commit(revision, time, 0, 0, change.getKey(), change));
        int deletions = change.getVersion() == 0 ? 1 : 0;
        unfinished = new Commit(
                revision,
                time,
                before.puts() + 1 - deletions,
                before.deletions() + deletions,
                Bursts.commonPrefix(before.keys(), change.getKey()),
                change);
    }

    private void finishRevision() {
        Commit commit = unfinished;
        unfinished = null;
        if (commit == null) {
            return;
        }
        passedRevision = commit.revision();
        WriteTime time = commit.time();
        boolean isLater = commit.revision() > lastRevision
                || (time != null && time.earliest().isAfter(until));
        isOver |= isLater;
        if (!isLater && (time == null || !time.latest().isBefore(since))) {
            sink.commit(commit);
        }
    }
}
