package dev.cairn.etcdutl;

import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.snapshot.NewestRevision;
import dev.cairn.storage.snapshot.RevisionBump;
import dev.cairn.storage.snapshot.TableSource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;

/** A snapshot that is restored above its own revisions and that of the date. Used once, by one thread. */
final class RaisedSnapshot implements RestoredDirectory.Source {
    private final RestoredDirectory.Source snapshot;
    private long revision;
    private long startRevision;

    /** @param lowest the lowest revision at which the new cluster may begin */
    RaisedSnapshot(RestoredDirectory.Source snapshot, long lowest) {
        this.snapshot = snapshot;
        this.startRevision = lowest;
    }

    @Override
    public TableSource open(Path scratch) throws IOException {
        TableSource content = snapshot.open(scratch);
        revision = NewestRevision.of(content).revision();
        startRevision = Math.max(startRevision, RevisionBump.ofUndated(revision, Instant.now()));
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
