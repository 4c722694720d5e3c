package dev.cairn.mvcc.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.mvcc.InvalidContentException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.compression.CompressedKeyValue;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.KeyValueFields;
import dev.cairn.mvcc.format.Layout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * One pair of etcd's bucket {@code key}, validated without regard to other pairs. Immutable.
 *
 * @param key empty for the mark that {@code etcdutl snapshot restore --bump-revision} leaves: a revision at which
 *     nothing was written
 * @param keyValue as in the bucket, or compressed
 */
public record ImportedRevision(
        Revision revision,
        boolean tombstone,
        ByteString key,
        long create,
        long version,
        long lease,
        ByteString keyValue) {
    private static final String PLACE = "bucket " + EtcdView.KEY_BUCKET + ", key";

    /** Decodes a pair. Takes ownership of the arrays. */
    public static ImportedRevision decode(byte[] key, byte[] keyValue) throws InvalidContentException {
        return decode(key, ByteBuffer.wrap(keyValue), keyValue);
    }

    /** As {@link #decode}, for a key-value as a store has it, which may be compressed. */
    static ImportedRevision decodeStored(byte[] key, byte[] stored) throws InvalidContentException {
        return decode(key, CompressedKeyValue.fields(ByteBuffer.wrap(stored)), stored);
    }

    private static ImportedRevision decode(byte[] key, ByteBuffer fields, byte[] keyValue)
            throws InvalidContentException {
        EtcdRevision place = EtcdRevision.decode(PLACE, key);
        Revision revision = place.revision();
        if (revision.sub() > Integer.MAX_VALUE) {
            throw invalid(key, "too many changes in one transaction");
        }
        ByteString value = UnsafeByteOperations.unsafeWrap(keyValue);
        if (keyValue.length == 0 && !place.tombstone()) {
            return new ImportedRevision(revision, false, ByteString.EMPTY, 0, 0, 0, value);
        }
        return decode(key, revision, place.tombstone(), fields, value);
    }

    private static ImportedRevision decode(
            byte[] place, Revision revision, boolean tombstone, ByteBuffer encodedFields, ByteString value)
            throws InvalidContentException {
        KeyValueFields fields;
        try {
            fields = KeyValueFields.decode(encodedFields);
        } catch (IOException e) {
            throw new InvalidContentException(place(place), "invalid key-value: " + e.getMessage(), e);
        }
        if (fields.key().isEmpty()) {
            throw invalid(place, "key-value has no key");
        }
        // The digest needs the key of a record as its first field.
        if (encodedFields.get(0) != KeyValueFields.KEY_TAG) {
            throw invalid(place, "key-value does not begin with its key");
        }
        if (tombstone) {
            return new ImportedRevision(revision, true, fields.key(), 0, 0, 0, value);
        }
        long create = fields.create();
        long mod = fields.mod();
        long version = fields.version();
        if (mod != revision.main() || create < 0 || create > mod || version < 1) {
            throw invalid(
                    place,
                    "key-value has mod revision " + mod + ", create revision " + create + " and version " + version
                            + " at revision " + revision);
        }
        return new ImportedRevision(revision, false, fields.key(), create, version, fields.lease(), value);
    }

    /** The same revision with its key-value in compressed form. */
    ImportedRevision compressedTo(ByteString compressed) {
        return new ImportedRevision(revision, tombstone, key, create, version, lease, compressed);
    }

    /** @param before the key's previous version; null when there is none */
    KeyState state(@Nullable KeyState before) {
        Revision id = before == null ? revision : before.id();
        int step = Layout.nextStep(before == null ? 0 : before.step());
        ByteBuffer stored = keyValue.asReadOnlyByteBuffer();
        return tombstone
                ? KeyState.tombstone(id, revision, step)
                : new KeyState(
                        id,
                        revision,
                        step,
                        false,
                        create,
                        version,
                        lease,
                        CompressedKeyValue.length(stored),
                        KeyState.checksumOf(stored));
    }

    public static String place(byte[] key) {
        return PLACE + " " + HexFormat.of().formatHex(key);
    }

    private static InvalidContentException invalid(byte[] key, String problem) {
        return new InvalidContentException(place(key), problem);
    }
}
