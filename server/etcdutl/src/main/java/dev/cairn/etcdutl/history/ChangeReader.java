package dev.cairn.etcdutl.history;

import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.ArchiveVisitor;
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

    /** @param end null for the present */
    public ChangeReader(Past past, HistoryWatch watch, KeyRange range, @Nullable Target end, ChangeSink sink) {
        this.past = past;
        this.watch = watch;
        this.range = range;
        this.sink = sink;
        lastRevision =
                end instanceof Target.AtRevision(long revision) ? Math.min(revision, past.revision()) : past.revision();
        until = end instanceof Target.AtTime(Instant time) ? time : Instant.MAX;
    }

    /**
     * Returns the oldest revision of the cluster's history.
     *
     * @param start null for the whole history of the cluster
     */
    public long read(@Nullable Target start) throws IOException {
        oldest = past.oldestRevision(range);
        ClusterBackups backups = past.backups();
        if ((start instanceof Target.AtTime || !until.equals(Instant.MAX))
                && backups == null
                && past.times().seen().getSpansCount() == 0) {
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
        if (backups != null && backups.isForeign()) {
            backups.readArchive(start instanceof Target.AtTime ? start : from, this);
        } else {
            fromHistory(backups == null || historySuffices ? after : backups.readArchive(from, this), lastRevision);
        }
        finishRevision();
        sink.end();
        return oldest;
    }

    @Override
    public void gap(long after, long upTo) throws IOException {
        ClusterBackups backups = past.backups();
        if (backups != null && backups.isForeign()) {
            missing(after, upTo);
        } else {
            fromHistory(after, Math.min(upTo, lastRevision));
        }
    }

    @Override
    public boolean rows(Instant time, List<RevisionTail.Row> rows) throws IOException {
        for (RevisionTail.Row row : rows) {
            long revision = row.revision().main();
            KeyValue change = KeyValue.parseFrom(row.keyValue());
            if (!change.getKey().isEmpty() && range.contains(change.getKey())) {
                add(
                        change.toBuilder().setModRevision(revision).build(),
                        Objects.requireNonNullElse(past.times().timeOf(revision), time));
            }
            isOver |= revision > lastRevision;
        }
        // The archive is a little later than the writes.
        isOver |= time.minusSeconds(2).isAfter(until);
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

    private void add(KeyValue change, @Nullable Instant time) {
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
        Instant time = commit.time();
        isOver |= commit.revision() > lastRevision || (time != null && time.isAfter(until));
        boolean isInPeriod =
                commit.revision() <= lastRevision && (time == null || !(time.isBefore(since) || time.isAfter(until)));
        if (isInPeriod) {
            sink.commit(commit);
        }
    }
}
