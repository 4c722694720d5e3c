package dev.cairn.mvcc.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.mvcc.InvalidContentException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.TableRef;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The tables of the backend and the encoding of the keys that contain revisions. Each value is followed by a checksum,
 * which {@link ChecksummedBackend} adds and removes. All integers are big-endian, so that byte order is numeric order.
 *
 * <pre>
 * table  key                              value
 * rev    main 8 | sub 4                   {@link RevisionRecord}: what was written at this revision
 * idx    user key, in chunks              {@link KeyState}: the newest version of the key
 * hist   key id 12 | main 8 | sub 4       tombstone 1: a superseded milestone among the key's versions
 * long   node id 8 | chunk                the chunks of long keys, see {@link KeyTable}
 * store  name                             data of this store alone: its format, its hash, counters
 * alarm, auth, authRoles, ...             etcd's buckets, see {@link Table}
 * </pre>
 *
 * <p>A key's id is the revision at which its entry in {@code idx} was created. A key that was compacted away and
 * written again has a new id. {@code idx} and {@code hist} can be computed from {@code rev}; they exist for speed.
 *
 * <p><b>Chains and milestones.</b> The record of a version names the previous version, so the versions of a key form a
 * chain that begins at its entry in {@code idx}. Every {@value #STEPS}th version is a milestone, and superseded
 * milestones are listed in {@code hist}. So any version is found in a few steps from the next later milestone, while
 * few writes touch {@code hist}. A version's <i>step</i> is its position in the chain modulo {@value #STEPS}; the first
 * has step 1, milestones have step 0.
 *
 * <p><b>Formats.</b> In format 1 every version is a milestone and no step is recorded, which reads as 0. So a store of
 * format 1 is also a valid store of format 2. The reverse does not hold, so every flush records the format that it has
 * written. Format 3 has a short form of {@link KeyState}, and the tables {@code idx} and {@code hist} may be behind
 * {@code rev}, see {@link #STORE_INDEXED}. In format 4 values may be compressed, see {@link RevisionRecord} and
 * {@link DictionaryTable}.
 */
public final class Layout {
    public static final TableRef REV = new TableRef(0, "rev");
    public static final TableRef IDX = new TableRef(1, "idx");
    public static final TableRef HIST = new TableRef(2, "hist");
    public static final TableRef LONG = new TableRef(3, "long");
    public static final TableRef STORE = new TableRef(4, "store");

    /** All tables, in the order of their ordinals. */
    public static final List<TableRef> TABLES;

    /** The tables of the key index, which etcd keeps in memory. */
    public static final List<TableRef> INDEX_TABLES = List.of(IDX, HIST, LONG);

    /** All other tables. */
    public static final List<TableRef> DATA_TABLES;

    private static final Map<Table, TableRef> BUCKETS = new EnumMap<>(Table.class);

    static {
        List<TableRef> all = new ArrayList<>(List.of(REV, IDX, HIST, LONG, STORE));
        for (Table table : Table.values()) {
            TableRef bucket = new TableRef(all.size(), table.bucket());
            BUCKETS.put(table, bucket);
            all.add(bucket);
        }
        TABLES = List.copyOf(all);
        all.removeAll(INDEX_TABLES);
        DATA_TABLES = List.copyOf(all);
    }

    public static final int REVISION_BYTES = Long.BYTES + Integer.BYTES;
    public static final int HIST_KEY_BYTES = 2 * REVISION_BYTES;

    public static final byte[] STORE_FORMAT = {'f', 'o', 'r', 'm', 'a', 't'};
    public static final byte[] STORE_KEYS = {'k', 'e', 'y', 's'};

    /** The applied index, 8 bytes, and the {@code ContentHash} at that index, 8 bytes. */
    public static final byte[] STORE_HASH = "hash".getBytes(StandardCharsets.US_ASCII);

    /** What the member knows about the terms of the applied entries. The store does not interpret it. */
    public static final byte[] STORE_LINEAGE = "lineage".getBytes(StandardCharsets.US_ASCII);

    /** The number of flushes, see {@code KeyCounts}; absent before the first. */
    public static final byte[] STORE_FLUSHES = {'f', 'l', 'u', 's', 'h', 'e', 's'};

    /**
     * Present only while a log entry is partly in the backend: the first main revision that {@code PartialEntryCleanup}
     * removes after a crash.
     */
    public static final byte[] STORE_UNFINISHED = {'u', 'n', 'f', 'i', 'n', 'i', 's', 'h', 'e', 'd'};

    /**
     * The main revision up to which {@code idx} and {@code hist} are complete, see {@code BufferedIndex}. Absent if
     * they are complete altogether.
     */
    public static final byte[] STORE_INDEXED = {'i', 'n', 'd', 'e', 'x', 'e', 'd'};

    /** See {@link DictionaryTable}; absent until a value is compressed. */
    static final byte[] STORE_DICTIONARIES = "dictionaries".getBytes(StandardCharsets.US_ASCII);

    /** See {@link RevisionTable}; absent until a record has padding. */
    static final byte[] STORE_PADDING = "padding".getBytes(StandardCharsets.US_ASCII);

    private static final byte[] STORE_DICTIONARY = "dictionary/".getBytes(StandardCharsets.US_ASCII);

    /** Prefix of the records that {@code PartialEntryCleanup} needs while a log entry is only partly in the backend. */
    public static final byte[] STORE_REPLACED = {'r', 'e', 'p', 'l', 'a', 'c', 'e', 'd', '/'};

    /**
     * The current format. The record of the format must not change in any future format, so that every version can
     * detect a store that it cannot read.
     */
    public static final long FORMAT = 4;

    /** The oldest format that can be read. */
    public static final long OLDEST_FORMAT = 1;

    /** The distance from one milestone to the next. Steps must fit into four bits. */
    public static final int STEPS = 16;

    private static final int STEP_SHIFT = 4;

    public static final ByteString META_CONSISTENT_INDEX = ByteString.copyFromUtf8("consistent_index");
    public static final ByteString META_TERM = ByteString.copyFromUtf8("term");
    public static final ByteString META_CONF_STATE = ByteString.copyFromUtf8("confState");
    public static final ByteString META_SCHEDULED_COMPACTION = ByteString.copyFromUtf8("scheduledCompactRev");
    public static final ByteString META_FINISHED_COMPACTION = ByteString.copyFromUtf8("finishedCompactRev");
    public static final ByteString META_STORAGE_VERSION = ByteString.copyFromUtf8("storageVersion");

    private Layout() {}

    public static TableRef bucket(Table table) {
        return Objects.requireNonNull(BUCKETS.get(table));
    }

    public static byte[] revisionKey(long main, long sub) {
        byte[] key = new byte[REVISION_BYTES];
        putRevision(ByteBuffer.wrap(key), main, sub);
        return key;
    }

    public static byte[] revisionKey(Revision revision) {
        return revisionKey(revision.main(), revision.sub());
    }

    static void putRevision(ByteBuffer to, long main, long sub) {
        to.putLong(main).putInt(Math.toIntExact(sub));
    }

    public static void putRevision(ByteBuffer to, Revision revision) {
        putRevision(to, revision.main(), revision.sub());
    }

    public static Revision revisionAt(ByteBuffer from, int offset) {
        return new Revision(from.getLong(offset), from.getInt(offset + Long.BYTES));
    }

    public static byte[] dictionaryKey(long id) {
        return ByteBuffer.allocate(STORE_DICTIONARY.length + Long.BYTES)
                .put(STORE_DICTIONARY)
                .putLong(id)
                .array();
    }

    public static byte[] replacedKey(Revision revision) {
        byte[] key = Arrays.copyOf(STORE_REPLACED, STORE_REPLACED.length + REVISION_BYTES);
        putRevision(ByteBuffer.wrap(key, STORE_REPLACED.length, REVISION_BYTES), revision);
        return key;
    }

    public static byte[] histKey(Revision keyId, long main, long sub) {
        byte[] key = new byte[HIST_KEY_BYTES];
        ByteBuffer buffer = ByteBuffer.wrap(key);
        putRevision(buffer, keyId);
        putRevision(buffer, main, sub);
        return key;
    }

    public static byte[] histKey(Revision keyId, Revision revision) {
        return histKey(keyId, revision.main(), revision.sub());
    }

    public static int nextStep(int step) {
        return (step + 1) % STEPS;
    }

    /**
     * The first byte of an entry of {@code idx} and of a record of {@code rev}: the step in the upper half, flags in
     * the lower.
     */
    static byte head(int step, int flags) {
        return (byte) (step << STEP_SHIFT | flags);
    }

    public static int stepOf(ByteBuffer encoded) {
        return (encoded.get(0) & 0xff) >> STEP_SHIFT;
    }

    public static boolean isMilestone(int step) {
        return step == 0;
    }

    /** Whether a version is a milestone, given the step of the version after it. */
    public static boolean isAfterMilestone(int step) {
        return step == 1;
    }

    /** Encodes a compacted revision for {@code meta}. */
    public static ByteString compaction(long main) {
        return UnsafeByteOperations.unsafeWrap(EtcdRevision.encode(main));
    }

    /** Decodes a compacted revision from {@code meta}. */
    public static long compactionOf(ByteString value) {
        try {
            return EtcdRevision.decodeCompaction("recorded compaction", value.toByteArray());
        } catch (InvalidContentException e) {
            throw new IllegalStateException(e);
        }
    }

    public static byte[] longBytes(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }
}
