package dev.cairn.etcdutl.history;

import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.Target;
import dev.cairn.etcdutl.history.ChangeSink.Commit;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * The newest change of each key after a revision. A transaction cannot guard against all of them: to a comparison, a
 * key that was created and deleted again is like one that nobody has touched.
 */
final class LaterWrites implements AutoCloseable {
    private final Spool sorted;
    private final Spool.Reader reader;
    private @Nullable KeyValue next;

    LaterWrites(Past past, HistoryWatch watch, KeyRange range, long revision) throws IOException {
        sorted = new Spool(past.scratch());
        try (NewestVersions versions = new NewestVersions(past.scratch(), NewestVersions.RUN_BYTES)) {
            if (revision < past.revision()) {
                new ChangeReader(past, watch, range, null, collector(versions))
                        .read(new Target.AtRevision(revision + 1));
            }
            versions.writeTo(sorted, /* withDeletions= */ true);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        reader = sorted.read();
        next = reader.next();
    }

    private static ChangeSink collector(NewestVersions versions) {
        return new ChangeSink() {
            @Override
            public void change(KeyValue change) {
                try {
                    versions.add(change);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }

            @Override
            public void commit(Commit commit) {}

            @Override
            public void gap(long first, long last) {
                throw new UncheckedIOException(new IOException("revisions " + first + " to " + last
                        + " are compacted, and not in the archive, so the writes after --planned-at are unknown"));
            }

            @Override
            public void end() {}
        };
    }

    /** Null if the key has not changed. The keys must be asked for in their order. */
    @Nullable
    KeyValue of(ByteString key) throws IOException {
        while (next != null && KeyRange.KEY_ORDER.compare(next.getKey(), key) < 0) {
            next = reader.next();
        }
        return next != null && next.getKey().equals(key) ? next : null;
    }

    @Override
    public void close() throws IOException {
        sorted.close();
    }
}
