package dev.cairn.storage.snapshot;

import dev.cairn.bbolt.BoltBucket;
import dev.cairn.bbolt.BoltCursor;
import dev.cairn.mvcc.format.EtcdRevision;
import java.io.IOException;

/**
 * The last revision among the keys of a snapshot.
 *
 * @param revision 0 if there are no keys
 * @param isBump whether the revision has the empty value with which a bump is marked
 */
public record NewestRevision(long revision, boolean isBump) {
    /** Reads the whole content, unless that is a file, in which it can search. */
    public static NewestRevision of(TableSource snapshot) throws IOException {
        if (snapshot instanceof DatabaseFile file) {
            return of(file.revisions());
        }
        var visitor = new TableSource.Visitor() {
            NewestRevision newest = new NewestRevision(0, false);
            private boolean inKeys;

            @Override
            public void bucket(String name) {
                inKeys = name.equals("key");
            }

            @Override
            public void pair(byte[] key, byte[] value) throws IOException {
                if (inKeys) {
                    newest = of(key, value);
                }
            }
        };
        snapshot.visit(visitor);
        return visitor.newest;
    }

    static NewestRevision of(BoltBucket revisions) throws IOException {
        BoltCursor cursor = revisions.cursor();
        return cursor.last() ? of(cursor.key(), cursor.value()) : new NewestRevision(0, false);
    }

    private static NewestRevision of(byte[] key, byte[] value) throws IOException {
        return new NewestRevision(EtcdRevision.decode("bucket key, key", key).main(), value.length == 0);
    }
}
