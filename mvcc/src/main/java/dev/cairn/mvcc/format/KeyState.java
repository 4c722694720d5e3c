package dev.cairn.mvcc.format;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.LeasedKey;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.compression.CompressedKeyValue;
import java.nio.ByteBuffer;

/**
 * One version of a key, without its value. The newest version of each key is stored in the table {@code idx} in this
 * form. Immutable.
 *
 * <pre>
 * step and flags 1 | fields 1 | mod main 6 | [mod sub 4] | [id main 6] | [id sub 4] | [create 6] | [lease 8]
 *     | version, varint | length, varint | checksum 4
 * </pre>
 *
 * <p>A field in brackets is there only if its bit in {@code fields} is set. Otherwise it has the value that most keys
 * have: 0, the revision of this version for the id, or the main revision of the id for {@code create}. A tombstone ends
 * after its id. Revisions from 2<sup>48</sup> on need the long form:
 *
 * <pre>
 * step and flags 1 | mod main 8 | mod sub 4 | id main 8 | id sub 4 | create 8 | version 8 | lease 8 | length 4
 *     | checksum 4
 * </pre>
 *
 * <p>Stores of formats 1 and 2 have the long form only, some of them without the length. An entry of any format
 * may end before its checksum. A missing field reads as 0.
 *
 * @param id the revision at which the key's entry was created
 * @param revision the revision of this version
 * @param step its position in the chain of versions, modulo {@link Layout#STEPS}
 * @param tombstone whether the key is deleted in this version; then the fields below are 0
 * @param create the revision at which the key was created; a put after a deletion creates it anew
 * @param version the number of puts since the key was created, including the first
 * @param lease the lease that the key is attached to, or 0
 * @param keyValueBytes the length of the encoded key-value, so that a range can be measured without reading its values;
 *     0 if unknown
 * @param checksum see {@link #checksumOf}; 0 if unknown. With it, a write updates the hash of the store without reading
 *     the value that it replaces
 */
public record KeyState(
        Revision id,
        Revision revision,
        int step,
        boolean tombstone,
        long create,
        long version,
        long lease,
        int keyValueBytes,
        int checksum) {
    private static final int TOMBSTONE = 1;
    private static final int SHORT = 2;

    // The bits of the optional fields of the short form, in the order of the fields.
    private static final int HAS_MOD_SUB = 1;
    private static final int HAS_ID = 2;
    private static final int HAS_ID_SUB = 4;
    private static final int HAS_CREATE = 8;
    private static final int HAS_LEASE = 16;

    private static final int FIELDS_AT = 1;
    private static final int SHORT_MAIN_AT = 2;
    private static final int SHORT_MAIN_BYTES = 6;
    private static final long SHORT_MAIN_MAX = (1L << 8 * SHORT_MAIN_BYTES) - 1;

    // The long form.
    private static final int MOD_AT = 1;
    private static final int ID_AT = MOD_AT + Layout.REVISION_BYTES;
    private static final int CREATE_AT = ID_AT + Layout.REVISION_BYTES;
    private static final int VERSION_AT = CREATE_AT + Long.BYTES;
    private static final int LEASE_AT = VERSION_AT + Long.BYTES;
    private static final int LENGTH_AT = LEASE_AT + Long.BYTES;
    static final int LONG_BYTES = LENGTH_AT + Integer.BYTES;

    /** The length of the long form without {@code keyValueBytes}. */
    static final int LONG_BYTES_WITHOUT_LENGTH = LENGTH_AT;

    /** The state of a deleted key. */
    public static KeyState tombstone(Revision id, Revision revision, int step) {
        return new KeyState(id, revision, step, true, 0, 0, 0, 0, 0);
    }

    /** The CRC-32C of an encoded key-value, which may be compressed, but 1 in place of 0. */
    public static int checksumOf(ByteBuffer keyValue) {
        int crc = CompressedKeyValue.isCompressed(keyValue)
                ? CompressedKeyValue.checksum(keyValue)
                : CompressedKeyValue.crc(keyValue);
        return crc == 0 ? 1 : crc;
    }

    /** This version as its lease knows it. */
    public LeasedKey leased(ByteString key) {
        return new LeasedKey(key, revision, keyValueBytes);
    }

    /**
     * The main revision since which the key has been live, or deleted, without interruption. An imported key may lack
     * the revision of its creation, like a tombstone.
     */
    public long createdOrDeleted() {
        return create == 0 ? revision.main() : create;
    }

    private boolean isShort() {
        return Math.max(revision.main(), Math.max(id.main(), create)) <= SHORT_MAIN_MAX;
    }

    private int fields() {
        boolean hasId = !id.equals(revision);
        return (revision.sub() != 0 ? HAS_MOD_SUB : 0)
                | (hasId ? HAS_ID : 0)
                | (hasId && id.sub() != 0 ? HAS_ID_SUB : 0)
                | (!tombstone && create != id.main() ? HAS_CREATE : 0)
                | (lease != 0 ? HAS_LEASE : 0);
    }

    /** The length of the encoded state. */
    public int bytes() {
        int checksumBytes = checksum == 0 ? 0 : Integer.BYTES;
        if (!isShort()) {
            return LONG_BYTES + checksumBytes;
        }
        int fixed = versionAt(fields());
        return tombstone ? fixed : fixed + Varint.bytes(version) + Varint.bytes(keyValueBytes) + checksumBytes;
    }

    /** Encodes the state into a buffer of {@link #bytes} bytes. */
    public void encode(ByteBuffer to) {
        encodeFields(to);
        if (checksum != 0) {
            to.putInt(checksum);
        }
    }

    private void encodeFields(ByteBuffer to) {
        int flags = tombstone ? TOMBSTONE : 0;
        if (!isShort()) {
            to.put(Layout.head(step, flags));
            Layout.putRevision(to, revision);
            Layout.putRevision(to, id);
            to.putLong(create).putLong(version).putLong(lease).putInt(keyValueBytes);
            return;
        }
        int fields = fields();
        to.put(Layout.head(step, flags | SHORT)).put((byte) fields);
        putShortMain(to, revision.main());
        if ((fields & HAS_MOD_SUB) != 0) {
            to.putInt(Math.toIntExact(revision.sub()));
        }
        if ((fields & HAS_ID) != 0) {
            putShortMain(to, id.main());
        }
        if ((fields & HAS_ID_SUB) != 0) {
            to.putInt(Math.toIntExact(id.sub()));
        }
        if ((fields & HAS_CREATE) != 0) {
            putShortMain(to, create);
        }
        if ((fields & HAS_LEASE) != 0) {
            to.putLong(lease);
        }
        if (!tombstone) {
            Varint.put(to, version);
            Varint.put(to, keyValueBytes);
        }
    }

    private static void putShortMain(ByteBuffer to, long main) {
        to.putShort((short) (main >>> Integer.SIZE)).putInt((int) main);
    }

    private static long shortMain(ByteBuffer from, int at) {
        return (from.getShort(at) & 0xffffL) << Integer.SIZE | from.getInt(at + Short.BYTES) & 0xffffffffL;
    }

    public static KeyState decode(ByteBuffer from) {
        return new KeyState(
                idAt(from),
                revisionAt(from),
                Layout.stepOf(from),
                isTombstone(from),
                createAt(from),
                versionAt(from),
                leaseAt(from),
                keyValueBytesAt(from),
                checksumAt(from));
    }

    // For scans, which read one field of many entries.

    public static boolean isTombstone(ByteBuffer encoded) {
        return (encoded.get(0) & TOMBSTONE) != 0;
    }

    private static boolean isShort(ByteBuffer encoded) {
        return (encoded.get(0) & SHORT) != 0;
    }

    /** Whether the entry is long enough for its fields. */
    public static boolean isComplete(ByteBuffer encoded) {
        int length = encoded.remaining();
        if (length <= FIELDS_AT) {
            return false;
        }
        if (!isShort(encoded)) {
            return length >= LONG_BYTES_WITHOUT_LENGTH;
        }
        return length >= versionAt(encoded.get(FIELDS_AT)) + (isTombstone(encoded) ? 0 : 2);
    }

    // Where the fields of the short form are, given the bits of the fields before them.

    private static int idAt(int fields) {
        return SHORT_MAIN_AT + SHORT_MAIN_BYTES + ((fields & HAS_MOD_SUB) != 0 ? Integer.BYTES : 0);
    }

    private static int createAt(int fields) {
        return idAt(fields)
                + ((fields & HAS_ID) != 0 ? SHORT_MAIN_BYTES : 0)
                + ((fields & HAS_ID_SUB) != 0 ? Integer.BYTES : 0);
    }

    private static int leaseAt(int fields) {
        return createAt(fields) + ((fields & HAS_CREATE) != 0 ? SHORT_MAIN_BYTES : 0);
    }

    private static int versionAt(int fields) {
        return leaseAt(fields) + ((fields & HAS_LEASE) != 0 ? Long.BYTES : 0);
    }

    public static long mainAt(ByteBuffer encoded) {
        return isShort(encoded) ? shortMain(encoded, SHORT_MAIN_AT) : encoded.getLong(MOD_AT);
    }

    public static long createdOrDeletedAt(ByteBuffer encoded) {
        long create = createAt(encoded);
        return create == 0 ? mainAt(encoded) : create;
    }

    public static Revision revisionAt(ByteBuffer encoded) {
        if (!isShort(encoded)) {
            return Layout.revisionAt(encoded, MOD_AT);
        }
        boolean hasSub = (encoded.get(FIELDS_AT) & HAS_MOD_SUB) != 0;
        return new Revision(
                shortMain(encoded, SHORT_MAIN_AT), hasSub ? encoded.getInt(SHORT_MAIN_AT + SHORT_MAIN_BYTES) : 0);
    }

    public static long idMainAt(ByteBuffer encoded) {
        if (!isShort(encoded)) {
            return encoded.getLong(ID_AT);
        }
        int fields = encoded.get(FIELDS_AT);
        return shortMain(encoded, (fields & HAS_ID) != 0 ? idAt(fields) : SHORT_MAIN_AT);
    }

    public static Revision idAt(ByteBuffer encoded) {
        if (!isShort(encoded)) {
            return Layout.revisionAt(encoded, ID_AT);
        }
        int fields = encoded.get(FIELDS_AT);
        if ((fields & HAS_ID) == 0) {
            return revisionAt(encoded);
        }
        int at = idAt(fields);
        return new Revision(
                shortMain(encoded, at), (fields & HAS_ID_SUB) != 0 ? encoded.getInt(at + SHORT_MAIN_BYTES) : 0);
    }

    public static long leaseAt(ByteBuffer encoded) {
        if (!isShort(encoded)) {
            return encoded.getLong(LEASE_AT);
        }
        int fields = encoded.get(FIELDS_AT);
        return (fields & HAS_LEASE) != 0 ? encoded.getLong(leaseAt(fields)) : 0;
    }

    public static long versionAt(ByteBuffer encoded) {
        if (!isShort(encoded)) {
            return encoded.getLong(VERSION_AT);
        }
        return isTombstone(encoded) ? 0 : Varint.at(encoded, versionAt(encoded.get(FIELDS_AT)));
    }

    public static int keyValueBytesAt(ByteBuffer encoded) {
        if (!isShort(encoded)) {
            return encoded.remaining() < LONG_BYTES ? 0 : encoded.getInt(LENGTH_AT);
        }
        if (isTombstone(encoded)) {
            return 0;
        }
        int at = versionAt(encoded.get(FIELDS_AT));
        return (int) Varint.at(encoded, at + Varint.bytes(Varint.at(encoded, at)));
    }

    public static int checksumAt(ByteBuffer encoded) {
        if (isTombstone(encoded)) {
            return 0;
        }
        int at = LONG_BYTES;
        if (isShort(encoded)) {
            at = versionAt(encoded.get(FIELDS_AT));
            at += Varint.bytes(Varint.at(encoded, at));
            at += Varint.bytes(Varint.at(encoded, at));
        }
        return encoded.remaining() < at + Integer.BYTES ? 0 : encoded.getInt(at);
    }

    public static long createAt(ByteBuffer encoded) {
        if (!isShort(encoded)) {
            return encoded.getLong(CREATE_AT);
        }
        if (isTombstone(encoded)) {
            return 0;
        }
        int fields = encoded.get(FIELDS_AT);
        return (fields & HAS_CREATE) != 0 ? shortMain(encoded, createAt(fields)) : idMainAt(encoded);
    }
}
