package dev.cairn.mvcc.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.mvcc.BucketVisitor;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.compaction.CombinedCrc;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.format.KeyTable;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.SmallTables;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/** Presents the backend's content in the form of etcd's database. */
public final class EtcdView {
    static final String KEY_BUCKET = "key";

    /** Entries that may differ between members with the same data. They are not part of the digest. */
    private static final Set<ByteString> META_NOT_HASHED =
            Set.of(Layout.META_CONSISTENT_INDEX, Layout.META_TERM, Layout.META_STORAGE_VERSION);

    private EtcdView() {}

    /** Visits all buckets; names and keys in byte order. */
    public static void visit(ReadView view, BucketVisitor visitor) {
        visit(
                view.txn(),
                visitor,
                () -> visitRevisions(view, (at, record) -> {
                    byte[] key = EtcdRevision.encode(at, RevisionRecord.isTombstone(record));
                    visitor.pair(UnsafeByteOperations.unsafeWrap(key), view.keyValueOf(record));
                }));
    }

    /** As {@link #visit}, without the pairs of the bucket with the revisions. */
    static void visitTables(ReadTxn txn, BucketVisitor visitor) {
        visit(txn, visitor, () -> {});
    }

    private static void visit(ReadTxn txn, BucketVisitor visitor, Runnable revisions) {
        TreeMap<String, Runnable> buckets = new TreeMap<>();
        for (Table table : Table.values()) {
            buckets.put(table.bucket(), () -> visitTable(txn, table, visitor));
        }
        buckets.put(KEY_BUCKET, revisions);
        buckets.forEach((name, content) -> {
            visitor.bucket(name);
            content.run();
        });
    }

    private static void visitTable(ReadTxn txn, Table table, BucketVisitor visitor) {
        try (KeyTable.Scan scan = SmallTables.stored(table).scan(txn, ByteString.EMPTY)) {
            for (; !scan.atEnd(); scan.next()) {
                visitor.pair(scan.key(), ByteString.copyFrom(scan.value()));
            }
        }
    }

    private static void visitRevisions(ReadView view, BiConsumer<Revision, ByteBuffer> visitor) {
        try (Cursor cursor = view.txn().cursor(Layout.REV)) {
            for (boolean found = cursor.first(); found; found = cursor.next()) {
                visitor.accept(Layout.revisionAt(cursor.key(), 0), cursor.value());
            }
        }
    }

    /** The digest of {@code Maintenance.Hash}: CRC-32C over each bucket's name and pairs. */
    public static int hash(ReadView view) {
        CombinedCrc crc = new CombinedCrc();
        BucketVisitor tables = new BucketVisitor() {
            private boolean inMeta;

            @Override
            public void bucket(String name) {
                inMeta = name.equals(Table.META.bucket());
                crc.update(name.getBytes(StandardCharsets.UTF_8));
            }

            @Override
            public void pair(ByteString key, ByteString value) {
                if (!inMeta || !META_NOT_HASHED.contains(key)) {
                    crc.update(key.asReadOnlyByteBuffer());
                    crc.update(value.asReadOnlyByteBuffer());
                }
            }
        };
        visit(
                view.txn(),
                tables,
                () -> visitRevisions(view, (revision, record) -> {
                    crc.update(revision, record);
                    view.scanned();
                }));
        return crc.value();
    }
}
