package dev.cairn.mvcc.format;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.compression.CompressedKeyValue;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The record of one revision in the table {@code rev}. Immutable.
 *
 * <pre>
 * step and flags 1 | key id 12, unless it is this revision | predecessor 12, if there is one | key-value
 * </pre>
 *
 * <p>The key-value is an encoded {@code mvccpb.KeyValue} or a {@link CompressedKeyValue}. {@link RevisionReader}
 * returns it with its value.
 *
 * <p>The predecessors form the chain in which older versions are found (see {@link Layout}). Together with the key id,
 * they allow compaction to clean up {@code hist} without reading {@code idx}.
 *
 * @param id the id of the key
 * @param step the position in the chain, modulo {@link Layout#STEPS}
 * @param tombstone whether the key was deleted at this revision; the key-value then contains only the key
 * @param previous the revision of the previous version, which compaction may have removed since
 * @param previousTombstone whether the previous version was a tombstone
 * @param fields the key-value without its value
 * @param keyValueBytes the length of the encoded {@code mvccpb.KeyValue}
 */
public record RevisionRecord(
        Revision id,
        int step,
        boolean tombstone,
        @Nullable Revision previous,
        boolean previousTombstone,
        KeyValueFields fields,
        int keyValueBytes) {
    private static final int FLAG_TOMBSTONE = 1;
    private static final int FLAG_OTHER_ID = 2;
    public static final int FLAG_PREVIOUS = 4;
    private static final int FLAG_PREVIOUS_TOMBSTONE = 8;

    /** The length of the uncompressed record of a version. */
    public static int bytes(Version version) {
        return headBytes(version) + version.keyValue().size();
    }

    /** The length of what precedes the key-value. */
    static int headBytes(Version version) {
        return 1
                + (version.state().id().equals(version.revision()) ? 0 : Layout.REVISION_BYTES)
                + (version.previous() == null ? 0 : Layout.REVISION_BYTES);
    }

    public static void encode(Version version, ByteBuffer to) {
        encodeHead(version, to);
        version.keyValue().copyTo(to);
    }

    static void encodeHead(Version version, ByteBuffer to) {
        boolean otherId = !version.state().id().equals(version.revision());
        Revision previous = version.previous();
        int flags = (version.tombstone() ? FLAG_TOMBSTONE : 0)
                | (otherId ? FLAG_OTHER_ID : 0)
                | (previous != null ? FLAG_PREVIOUS : 0)
                | (version.previousTombstone() ? FLAG_PREVIOUS_TOMBSTONE : 0);
        to.put(Layout.head(version.state().step(), flags));
        if (otherId) {
            Layout.putRevision(to, version.state().id());
        }
        if (previous != null) {
            Layout.putRevision(to, previous);
        }
    }

    public static RevisionRecord decode(Revision revision, ByteBuffer from) {
        return new RevisionRecord(
                idOf(revision, from),
                Layout.stepOf(from),
                isTombstone(from),
                previousOf(from),
                isPreviousTombstone(from),
                fieldsOf(from),
                keyValueBytes(from));
    }

    /** The state of the key at the revision of this record, without the checksum, which no read needs. */
    public KeyState state(Revision revision) {
        return state(revision, 0);
    }

    /** As {@link #state(Revision)}, but as the index stores it. */
    public KeyState indexEntry(Revision revision, ByteBuffer encoded) {
        return state(revision, KeyState.checksumOf(stored(encoded)));
    }

    private KeyState state(Revision revision, int checksum) {
        if (tombstone) {
            return KeyState.tombstone(id, revision, step);
        }

        return new KeyState(
                id, revision, step, false, fields.create(), fields.version(), fields.lease(), keyValueBytes, checksum);
    }

    public static Revision idOf(Revision revision, ByteBuffer encoded) {
        return (encoded.get(0) & FLAG_OTHER_ID) == 0 ? revision : Layout.revisionAt(encoded, 1);
    }

    public static @Nullable Revision previousOf(ByteBuffer encoded) {
        int flags = encoded.get(0);
        if ((flags & FLAG_PREVIOUS) == 0) {
            return null;
        }
        return Layout.revisionAt(encoded, 1 + ((flags & FLAG_OTHER_ID) == 0 ? 0 : Layout.REVISION_BYTES));
    }

    public static boolean isPreviousTombstone(ByteBuffer encoded) {
        return (encoded.get(0) & FLAG_PREVIOUS_TOMBSTONE) != 0;
    }

    public static boolean isTombstone(ByteBuffer encoded) {
        return (encoded.get(0) & FLAG_TOMBSTONE) != 0;
    }

    /** The key; the record must have one. */
    public static ByteString keyOf(ByteBuffer encoded) {
        return KeyValues.keyOf(CompressedKeyValue.fields(stored(encoded)));
    }

    public static KeyValueFields fieldsOf(ByteBuffer encoded) {
        try {
            return KeyValueFields.decode(CompressedKeyValue.fields(stored(encoded)));
        } catch (IOException e) {
            throw new IllegalStateException("failed to decode a stored key-value", e);
        }
    }

    /** The length of the uncompressed key-value; 0 for the mark of a revision that has no changes. */
    public static int keyValueBytes(ByteBuffer encoded) {
        return CompressedKeyValue.length(stored(encoded));
    }

    /** The key-value as it is stored, which may be compressed, without copying. */
    public static ByteBuffer stored(ByteBuffer encoded) {
        int flags = encoded.get(0);
        int at = 1
                + ((flags & FLAG_OTHER_ID) != 0 ? Layout.REVISION_BYTES : 0)
                + ((flags & FLAG_PREVIOUS) != 0 ? Layout.REVISION_BYTES : 0);
        return encoded.duplicate().position(at);
    }
}
