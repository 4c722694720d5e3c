package dev.cairn.etcdutl;

import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.snapshot.NewestRevision;
import dev.cairn.storage.snapshot.TableSource;
import java.io.IOException;
import java.nio.file.Path;

/** A snapshot that is restored above its own revisions. Used once, by one thread. */
final class RaisedSnapshot implements RestoredDirectory.Source {
    /** Chooses the revision at which the new cluster begins. */
    @FunctionalInterface
    interface Start {
        long above(long newest) throws IOException;
    }

    private final RestoredDirectory.Source snapshot;
    private final Start start;
    private long revision;
    private long startRevision;

    RaisedSnapshot(RestoredDirectory.Source snapshot, Start start) {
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

    /** Only after {@link #open}. */
    long startRevision() {
        return startRevision;
    }

    @Override
    public void close() throws IOException {
        snapshot.close();
    }
}
