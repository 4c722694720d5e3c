package dev.cairn.mvcc.snapshot;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.BucketVisitor;
import dev.cairn.mvcc.InvalidContentException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.store.MvccStore;

/** Copies stores as a snapshot does, without the database file in between. */
public final class StoreCopies {
    private StoreCopies() {}

    /** Builds what a member builds from a snapshot of the store. */
    public static StoreReplacement copy(MvccStore from, StoreOptions into) throws InvalidContentException {
        try (StoreLoader loader = StoreLoader.open(into)) {
            load(from, loader);
            loader.finish();
        }
        return StoreReplacement.open(into);
    }

    /** Loads the content that a database file of the store would have. */
    static void load(MvccStore from, StoreLoader into) throws InvalidContentException {
        InvalidContentException[] refused = new InvalidContentException[1];
        from.export(new BucketVisitor() {
            private String bucket = "";

            @Override
            public void bucket(String name) {
                bucket = name;
            }

            @Override
            public void pair(ByteString key, ByteString value) {
                try {
                    if (bucket.equals(EtcdView.KEY_BUCKET)) {
                        into.revision(key.toByteArray(), value.toByteArray());
                    }
                    for (Table table : Table.values()) {
                        if (bucket.equals(table.bucket())) {
                            into.pair(table, key.toByteArray(), value.toByteArray());
                        }
                    }
                } catch (InvalidContentException e) {
                    refused[0] = e;
                }
            }
        });
        if (refused[0] != null) {
            throw refused[0];
        }
    }
}
