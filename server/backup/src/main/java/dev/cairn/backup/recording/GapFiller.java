package dev.cairn.backup.recording;

import dev.cairn.backup.archive.Gap;
import dev.cairn.backup.destination.Destination;
import dev.cairn.backup.destination.DirectoryIndex;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.Timeline;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.telemetry.metrics.BackupMetrics;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Archives revisions again that a destination lacks and the store still has, one gap at a time. The segments go to the
 * directory, from where they are uploaded like any others.
 *
 * <p>The thread that uploads segments calls {@link #request}, and the archive's thread does the work. Only the former
 * sets the request, and only the latter clears it, after its last write. So if the filler was idle before a listing,
 * that listing shows all that it has written, and no gap is filled twice.
 */
public final class GapFiller {
    private static final Logger LOG = LoggerFactory.getLogger(GapFiller.class);

    private final BackupHost host;
    private final DirectoryIndex local;
    private final BackupMetrics metrics;
    private final AtomicLong finished = new AtomicLong();
    private volatile @Nullable Gap requested;
    private volatile @Nullable Recorder recorder;

    GapFiller(BackupHost host, DirectoryIndex local, BackupMetrics metrics) {
        this.host = host;
        this.local = local;
        this.metrics = metrics;
    }

    /** Any thread. */
    public boolean isIdle() {
        return requested == null;
    }

    /** @param gap from a listing before which the filler was idle */
    public void request(Gap gap) {
        requested = gap;
    }

    /** How many requests have ended, whether or not their gaps were filled. Any thread. */
    public long finished() {
        return finished.get();
    }

    /** The segment that is being written; null while there is none. Any thread. */
    @Nullable
    public Path openFile() {
        Recorder open = recorder;
        return open == null ? null : open.openFile();
    }

    /** Archives the next part of the requested gap, if there is one. */
    void work(Timeline timeline) throws IOException {
        Gap gap = requested;
        if (gap == null) {
            return;
        }
        Recorder open = recorder == null ? begin(gap, timeline) : recorder;
        if (open == null || open.record(() -> true) != Recorder.Outcome.OPEN) {
            cancel();
        }
    }

    /** Archives as much of a gap as one round does. For a member that stops, after its archive has been closed. */
    public void fillNow(Gap gap, Timeline timeline) throws IOException {
        try {
            Recorder open = begin(gap, timeline);
            if (open != null) {
                host.store().flusher().flush();
                open.record(() -> true);
            }
        } finally {
            cancel();
        }
    }

    /** Returns null if the store or the timeline has none of the revisions. */
    private @Nullable Recorder begin(Gap gap, Timeline timeline) throws IOException {
        if (gap.after() >= Math.min(gap.last(), host.timelines().end(timeline).revision())) {
            return null;
        }
        Destination destination = local.prepare(timeline.id());
        RevisionTail tail = host.store().tail(gap.after());
        if (tail != null) {
            recorder = new Recorder(host, local, destination, timeline, tail, gap, metrics);
            LOG.atInfo()
                    .setMessage("archiving revisions that the backups lack")
                    .addKeyValue("first-revision", gap.after() + 1)
                    .addKeyValue("last-revision", gap.last())
                    .log();
        }
        return recorder;
    }

    /** Drops the request, and lets compactions continue. */
    void cancel() {
        Recorder open = recorder;
        if (open != null) {
            open.close();
            recorder = null;
        }
        if (requested != null) {
            requested = null;
            finished.incrementAndGet();
        }
    }
}
