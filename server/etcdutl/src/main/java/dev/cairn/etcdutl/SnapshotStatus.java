package dev.cairn.etcdutl;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.bbolt.BoltBucket;
import dev.cairn.bbolt.BoltCursor;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.storage.snapshot.DatabaseFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.zip.CRC32C;

/**
 * What etcd's tool reports about a snapshot file, or about the database of a stopped etcd. Immutable.
 *
 * @param hash CRC-32C over the names, keys and values of all buckets, in their order
 * @param revision the newest revision
 * @param keys the number of keys that exist at that revision
 * @param bytes the size of the file's pages; in a snapshot a checksum follows them
 * @param version the storage version; empty if the file has none
 */
record SnapshotStatus(int hash, long revision, int keys, long bytes, String version) {
    private static final String KEY_BUCKET = "key";

    /** Reads the whole file. */
    static SnapshotStatus of(Path path) throws IOException {
        try (BoltFile file = DatabaseFile.openPages(path)) {
            file.check();
            Reading reading = new Reading(path);
            BoltCursor buckets = file.root().cursor();
            while (buckets.next()) {
                if (!buckets.isBucket()) {
                    throw new IOException("nil bucket: \"" + new String(buckets.key(), StandardCharsets.UTF_8) + "\"");
                }
                reading.bucket(buckets.key(), buckets.bucket());
            }
            BoltBucket meta = file.root().bucket("meta");
            byte[] version = meta == null ? null : meta.get("storageVersion".getBytes(StandardCharsets.US_ASCII));
            return new SnapshotStatus(
                    (int) reading.hash.getValue(),
                    reading.revision,
                    reading.living.size(),
                    file.sizeBytes(),
                    version == null ? "" : new String(version, StandardCharsets.UTF_8));
        }
    }

    private static final class Reading {
        final CRC32C hash = new CRC32C();
        final Set<ByteString> living = new HashSet<>();
        long revision;
        private final Path path;
        private final String place;

        Reading(Path path) {
            this.path = path;
            this.place = path + ": bucket " + KEY_BUCKET + ", key";
        }

        void bucket(byte[] name, BoltBucket bucket) throws IOException {
            hash.update(name);
            boolean revisions = new String(name, StandardCharsets.UTF_8).equals(KEY_BUCKET);
            BoltCursor pairs = bucket.cursor();
            while (pairs.next()) {
                if (pairs.isBucket()) {
                    throw new IOException(path + " has nested buckets: it is not an etcd database");
                }
                byte[] value = pairs.value();
                hash.update(pairs.key());
                hash.update(value);
                if (revisions) {
                    revision(pairs.key(), value);
                }
            }
        }

        private void revision(byte[] key, byte[] value) throws IOException {
            EtcdRevision written = EtcdRevision.decode(place, key);
            revision = written.main();
            try {
                ByteString name = KeyValue.parseFrom(value).getKey();
                if (written.tombstone()) {
                    living.remove(name);
                } else {
                    living.add(name);
                }
            } catch (InvalidProtocolBufferException e) {
                throw new IOException(path + " has an invalid key-value at revision " + revision + ": " + e, e);
            }
        }
    }
}
