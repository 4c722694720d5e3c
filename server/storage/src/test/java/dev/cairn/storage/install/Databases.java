package dev.cairn.storage.install;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.cairn.bbolt.BoltFormat;
import dev.cairn.bbolt.BoltPlan;
import dev.cairn.bbolt.BoltWriter;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Tables;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.format.ChecksummedBackend;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.StoreFailure;
import dev.cairn.mvcc.snapshot.StoreImage;
import dev.cairn.mvcc.snapshot.StoreStreamWriter;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Creates database files in etcd's format for tests. */
final class Databases {
    static final byte[] CONF_STATE = "{\"voters\":[17],\"auto_leave\":false}".getBytes(UTF_8);
    private static final String[] BUCKETS = {
        "alarm", "auth", "authRoles", "authUsers", "cluster", "key", "lease", "members", "members_removed", "meta"
    };

    private Databases() {}

    /** Buckets and pairs, which tests can change. */
    static final class Content {
        final NavigableMap<String, NavigableMap<byte[], byte[]>> buckets = new TreeMap<>();

        Content put(String bucket, byte[] key, byte[] value) {
            buckets.computeIfAbsent(bucket, any -> new TreeMap<>(Arrays::compareUnsigned))
                    .put(key, value);
            return this;
        }

        Content remove(String bucket, String key) {
            buckets.computeIfPresent(bucket, (name, pairs) -> {
                pairs.remove(key.getBytes(UTF_8));
                return pairs;
            });
            return this;
        }

        Content put(String bucket, String key, byte[] value) {
            return put(bucket, key.getBytes(UTF_8), value);
        }

        Content put(String bucket, String key, String value) {
            return put(bucket, key, value.getBytes(UTF_8));
        }

        Content voter(long id) {
            return put(
                    "members",
                    Long.toHexString(id),
                    "{\"id\":" + id + ",\"peerURLs\":[\"http://127.0.0.1:" + id + "\"]}");
        }

        Path write(Path file) throws IOException {
            BoltPlan plan = new BoltPlan(BoltFormat.DEFAULT_PAGE_BYTES);
            buckets.forEach((name, pairs) -> {
                plan.bucket(name.length());
                pairs.forEach((key, value) -> plan.pair(key.length, value.length));
            });
            plan.finish();
            try (FileChannel out = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                BoltWriter writer = new BoltWriter(out, plan);
                for (Map.Entry<String, NavigableMap<byte[], byte[]>> bucket : buckets.entrySet()) {
                    writer.bucket(bucket.getKey().getBytes(UTF_8));
                    for (Map.Entry<byte[], byte[]> pair : bucket.getValue().entrySet()) {
                        writer.pair(ByteBuffer.wrap(pair.getKey()), ByteBuffer.wrap(pair.getValue()));
                    }
                }
                writer.finish();
            }
            return file;
        }
    }

    /** A member with the ID 17 and the keys {@code key-1} and so on, whose applied index is an entry of term 3. */
    static Content member(long appliedIndex, int keys) {
        Content content = new Content();
        for (String bucket : BUCKETS) {
            content.buckets.put(bucket, new TreeMap<>(Arrays::compareUnsigned));
        }
        for (int i = 1; i <= keys; i++) {
            content.put("key", EtcdRevision.encode(1 + i), keyValue("key-" + i, 1 + i, "value-" + i));
        }
        return content.put("members", "11", "{\"id\":17,\"peerURLs\":[\"http://127.0.0.1:1\"],\"name\":\"one\"}")
                .put("cluster", "clusterVersion", "3.7.0")
                .put("meta", "confState", CONF_STATE)
                .put("meta", "consistent_index", number(appliedIndex))
                .put("meta", "term", number(3))
                .put("meta", "storageVersion", "3.7.0");
    }

    /** The store stream that a member with this content sends. */
    static byte[] stream(Content content, Path scratch) throws IOException {
        return stream(content, scratch, txn -> {});
    }

    /** @param change what has happened to the sender's records without its noticing */
    static byte[] stream(Content content, Path scratch, Consumer<WriteTxn> change) throws IOException {
        MemoryBackend.Disk disk = new MemoryBackend.Disk();
        Path file = content.write(scratch.resolve("streamed"));
        DatabaseImport.run(file, StoreOptions.of(disk));
        Files.delete(file);
        try (Backend backend =
                        new ChecksummedBackend(disk.open(Layout.TABLES), Layout.TABLES, new StoreFailure(cause -> {}));
                WriteTxn txn = backend.write()) {
            change.accept(txn);
            txn.commit();
        }
        try (MvccStore store = MvccStore.open(StoreOptions.of(disk));
                StoreImage image = store.image()) {
            ByteBuffer stream = ByteBuffer.allocate(1 << 20);
            new StoreStreamWriter(image).fill(stream);
            return Arrays.copyOf(stream.array(), stream.position());
        }
    }

    static List<Long> memberIds(Tables tables) {
        return new Cluster(new MemberIdentity(1, 17), tables)
                .view().members().stream().map(Member::id).toList();
    }

    static byte[] keyValue(String key, long revision, String value) {
        return KeyValue.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setCreateRevision(revision)
                .setModRevision(revision)
                .setVersion(1)
                .setValue(ByteString.copyFromUtf8(value))
                .build()
                .toByteArray();
    }

    static byte[] number(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }
}
