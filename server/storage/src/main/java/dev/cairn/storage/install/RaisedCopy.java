package dev.cairn.storage.install;

import com.google.protobuf.ByteString;
import dev.cairn.files.DiskReserve;
import dev.cairn.mvcc.BucketVisitor;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.snapshot.StoreLoader;
import dev.cairn.mvcc.store.SharedStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A copy of a store that begins at a higher revision, which is also marked as compacted, as after a restore. It takes
 * the place of the store by a rename. Confined to one thread. Holds one batch of the new store in memory.
 */
public final class RaisedCopy implements AutoCloseable {
    private final Path lmdb;
    private final StagingStores staging;
    private @Nullable Path directory;

    /**
     * @param lmdb the directory of the member's store
     * @param stores returns the options of a store that is built in the given directory
     */
    public RaisedCopy(Path lmdb, Function<Path, StoreOptions> stores) {
        this.lmdb = lmdb;
        this.staging = new StagingStores(lmdb, stores);
    }

    /**
     * Flushes the store, and copies it durably.
     *
     * @param revision above all revisions of the store
     */
    public void write(SharedStore store, long revision) throws IOException {
        directory = staging.create();
        try (StoreLoader loader = StoreLoader.open(staging.options(directory))) {
            store.export(new Loading(loader, DiskReserve.before(lmdb, store.sizeInUse())));
            // An empty value is etcd's marker for a revision at which nothing was written.
            loader.revision(EtcdRevision.encode(revision), new byte[0]);
            loader.pair(Table.META, Layout.META_SCHEDULED_COMPACTION.toByteArray(), EtcdRevision.encode(revision));
            loader.finish();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Replaces the store, which must be closed, by the copy that was written. */
    public void install() throws IOException {
        StagingStores.move(Objects.requireNonNull(directory), lmdb);
    }

    /** Deletes the copy unless it was installed. */
    @Override
    public void close() throws IOException {
        staging.removeAll();
    }

    private static final class Loading implements BucketVisitor {
        private final StoreLoader loader;
        private final DiskReserve reserve;

        /** Null in the bucket of revisions. */
        private @Nullable Table table;

        Loading(StoreLoader loader, DiskReserve reserve) {
            this.loader = loader;
            this.reserve = reserve;
        }

        @Override
        public void bucket(String name) {
            table = Arrays.stream(Table.values())
                    .filter(each -> each.bucket().equals(name))
                    .findFirst()
                    .orElse(null);
        }

        @Override
        public void pair(ByteString key, ByteString value) {
            try {
                reserve.take(value.size());
                if (table == null) {
                    loader.revision(key.toByteArray(), value.toByteArray());
                } else {
                    loader.pair(table, key.toByteArray(), value.toByteArray());
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
