package dev.cairn.storage.directory;

import dev.cairn.member.restore.PendingRaise;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.storage.snapshot.NewestRevision;
import dev.cairn.storage.snapshot.TableSource;
import java.io.IOException;
import java.nio.file.Path;

/** A snapshot that is restored above its own revisions. Used once, by one thread. */
public final class RaisedSnapshot implements RestoredDirectory.Source {
    /** Chooses the revision at which the new cluster begins. */
    @FunctionalInterface
    public interface Start {
        long above(long newest) throws IOException;
    }

    private final RestoredDirectory.Source snapshot;
    private final Start start;
    private final boolean provisional;
    private long revision;
    private long startRevision;

    public RaisedSnapshot(RestoredDirectory.Source snapshot, Start start) {
        this(snapshot, start, false);
    }

    /** For one of several members. All get the same revision, and their first leader raises it by the date. */
    public static RaisedSnapshot provisional(RestoredDirectory.Source snapshot) {
        return new RaisedSnapshot(snapshot, newest -> newest + RevisionBump.MARGIN, true);
    }

    private RaisedSnapshot(RestoredDirectory.Source snapshot, Start start, boolean provisional) {
        this.provisional = provisional;
        this.snapshot = snapshot;
        this.start = start;
    }

    @Override
    public TableSource open(Path scratch) throws IOException {
        TableSource content = snapshot.open(scratch);
        revision = NewestRevision.of(content).revision();
        startRevision = start.above(revision);
        if (startRevision <= revision) {
            throw new IOException("the first revision must be above " + revision + ", the newest of the snapshot");
        }
        return content;
    }

    @Override
    public long revisionBump(long asked) {
        return startRevision - revision;
    }

    @Override
    public void addTo(Path log) throws IOException {
        if (provisional) {
            PendingRaise.of(startRevision).store(log);
        }
    }

    /** Only after {@link #open}. */
    public long startRevision() {
        return startRevision;
    }

    @Override
    public void close() throws IOException {
        snapshot.close();
    }
}
