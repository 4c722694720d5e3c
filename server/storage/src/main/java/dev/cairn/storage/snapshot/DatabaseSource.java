package dev.cairn.storage.snapshot;

import com.google.protobuf.ByteString;
import dev.cairn.bbolt.BoltFormat;
import dev.cairn.bbolt.BoltPlan;
import dev.cairn.bbolt.BoltWriter;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.accounting.QuotaRows;
import dev.cairn.mvcc.snapshot.PendingBytes;
import dev.cairn.mvcc.snapshot.StoreImage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Generates the bytes of an etcd database file from an image of the store, on demand. Confined to one thread at a time.
 *
 * <p>The image is read twice: first for the lengths ({@link #plan}, until it returns true), which determine the length
 * of the file, and then for the content ({@link #fill}). Holds one piece of the image and its encoded form in memory.
 */
final class DatabaseSource implements AutoCloseable {
    private final StoreImage image;
    private final List<StoreImage.Bucket> buckets;
    private final long bootstrapId;
    private final BoltPlan plan = new BoltPlan(BoltFormat.DEFAULT_PAGE_BYTES);
    private final PendingBytes pending = new PendingBytes(this::write);
    private int bucket;
    private boolean insideRevisions;
    private boolean planned;
    private @Nullable BoltWriter writer;

    /**
     * A database that leaves the cluster. Its quotas are suspended, because servers that ignore them may run on it.
     *
     * @param storageVersion the etcd version of the storage schema, such as {@code 3.7.0}. Empty while the cluster has
     *     none; the file then contains no version, as in etcd.
     * @param bootstrapId the bootstrap ID of the cluster, which becomes the label of the file; 0 for none
     */
    static DatabaseSource forBackup(StoreImage image, String storageVersion, long bootstrapId) {
        List<StoreImage.Bucket> buckets = image.buckets().stream()
                .map(at -> at.name().equals(Table.CLUSTER.bucket()) ? withSuspendedQuotas(at) : at)
                .toList();
        return new DatabaseSource(image, buckets, storageVersion, bootstrapId);
    }

    /** A database for another member of the same cluster. Its quotas stay in force. */
    static DatabaseSource forMember(StoreImage image, String storageVersion) {
        return new DatabaseSource(image, image.buckets(), storageVersion, 0);
    }

    private DatabaseSource(StoreImage image, List<StoreImage.Bucket> content, String storageVersion, long bootstrapId) {
        this.bootstrapId = bootstrapId;
        this.image = image;
        this.buckets = content.stream()
                .map(at -> at.name().equals("meta") && !storageVersion.isEmpty()
                        ? withStorageVersion(at, storageVersion)
                        : at)
                .toList();
    }

    private static StoreImage.Bucket withSuspendedQuotas(StoreImage.Bucket cluster) {
        TreeMap<ByteString, ByteBuffer> pairs = new TreeMap<>(KeyRange.KEY_ORDER);
        for (StoreImage.Pair pair : cluster.pairs()) {
            pairs.putIfAbsent(QuotaRows.suspend(ByteString.copyFrom(pair.key().duplicate())), pair.value());
        }
        return new StoreImage.Bucket(
                cluster.name(),
                false,
                pairs.entrySet().stream()
                        .map(pair -> new StoreImage.Pair(
                                ByteBuffer.wrap(pair.getKey().toByteArray()), pair.getValue()))
                        .toList());
    }

    /** Adds the storage version. etcd's tools detect the schema by this pair, which the store itself does not need. */
    private static StoreImage.Bucket withStorageVersion(StoreImage.Bucket meta, String version) {
        TreeMap<ByteBuffer, ByteBuffer> pairs = new TreeMap<>();
        meta.pairs().forEach(pair -> pairs.put(pair.key(), pair.value()));
        pairs.putIfAbsent(
                ByteBuffer.wrap("storageVersion".getBytes(StandardCharsets.US_ASCII)),
                ByteBuffer.wrap(version.getBytes(StandardCharsets.US_ASCII)));
        // The names are ASCII, so buffers sort in the same order as their unsigned bytes.
        return new StoreImage.Bucket(
                meta.name(),
                false,
                pairs.entrySet().stream()
                        .map(pair -> new StoreImage.Pair(pair.getKey(), pair.getValue()))
                        .toList());
    }

    /** Receives the names of buckets and the pairs. */
    private interface Target {
        void bucket(byte[] name) throws IOException;

        void pair(ByteBuffer key, ByteBuffer value) throws IOException;

        /** Takes the next piece of the revisions. Returns false if there is none. */
        boolean revisions();
    }

    /** Measures the next piece of the image. Returns true when all of it has been measured. */
    boolean plan() {
        if (planned) {
            return true;
        }
        boolean more = step(new Target() {
            @Override
            public void bucket(byte[] name) {
                plan.bucket(name.length);
            }

            @Override
            public void pair(ByteBuffer key, ByteBuffer value) {
                plan.pair(key.remaining(), value.remaining());
            }

            @Override
            public boolean revisions() {
                return image.nextLengths(plan::pair);
            }
        });
        if (!more) {
            plan.finish();
            planned = true;
            image.rewind();
            bucket = 0;
        }
        return planned;
    }

    /** The length of the file. */
    long bytes() {
        return plan.bytes();
    }

    /** Fills the buffer with the next bytes. The buffer is not filled completely only at the end of the file. */
    void fill(ByteBuffer to) {
        pending.fill(to);
    }

    private boolean write() {
        try {
            BoltWriter open = writer;
            if (open == null) {
                open = new BoltWriter(pending, plan, bootstrapId);
                writer = open;
            }
            BoltWriter out = open;
            boolean more = step(new Target() {
                @Override
                public void bucket(byte[] name) throws IOException {
                    out.bucket(name);
                }

                @Override
                public void pair(ByteBuffer key, ByteBuffer value) throws IOException {
                    out.pair(key, value);
                }

                @Override
                public boolean revisions() {
                    return image.next(unchecked(this));
                }
            });
            image.release();
            if (!more) {
                out.finish();
            }
            return more;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Processes one small table or one piece of the revisions. Returns false at the end. */
    private boolean step(Target target) {
        if (bucket == buckets.size()) {
            return false;
        }
        try {
            StoreImage.Bucket at = buckets.get(bucket);
            if (!insideRevisions) {
                target.bucket(at.name().getBytes(StandardCharsets.UTF_8));
                for (StoreImage.Pair pair : at.pairs()) {
                    target.pair(pair.key(), pair.value());
                }
            }
            insideRevisions = at.revisions() && target.revisions();
            if (!insideRevisions) {
                bucket++;
            }
            return true;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Consumer<StoreImage.Pair> unchecked(Target target) {
        return pair -> {
            try {
                target.pair(pair.key(), pair.value());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        };
    }

    @Override
    public void close() {
        image.close();
    }
}
