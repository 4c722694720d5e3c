package dev.cairn.mvcc.format;

import dev.cairn.mvcc.InvalidContentException;
import dev.cairn.mvcc.Revision;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * A revision in etcd's encoding, which is used for the keys of its bucket {@code key} and for the compacted revisions
 * in its bucket {@code meta}. The byte order of the encoded revisions is the order of the revisions. Immutable.
 *
 * <pre>
 * main 8, big-endian | '_' | sub 8, big-endian          a key was put
 * main 8, big-endian | '_' | sub 8, big-endian | 't'    a tombstone: a key was deleted
 * </pre>
 *
 * <p>Neither number is ever negative.
 */
public record EtcdRevision(Revision revision, boolean tombstone) {
    /** The encoded length of a revision that is not a tombstone. */
    public static final int BYTES = Long.BYTES + 1 + Long.BYTES;

    /** The encoded length of a tombstone. */
    public static final int TOMBSTONE_BYTES = BYTES + 1;

    private static final byte SEPARATOR = '_';
    private static final int SUB_AT = Long.BYTES + 1;
    private static final byte TOMBSTONE_MARK = 't';

    /** The maximum number of bytes of an invalid revision that an error message shows. */
    private static final int PRINTED_BYTES_MAX = 2 * BYTES;

    /** Encodes a revision. */
    public static byte[] encode(Revision revision, boolean tombstone) {
        ByteBuffer buffer = ByteBuffer.allocate(tombstone ? TOMBSTONE_BYTES : BYTES);
        buffer.putLong(revision.main()).put(SEPARATOR).putLong(revision.sub());
        if (tombstone) {
            buffer.put(TOMBSTONE_MARK);
        }
        return buffer.array();
    }

    /**
     * Encodes a main revision, for the record of a compaction or for the mark of a revision at which nothing was
     * written.
     */
    public static byte[] encode(long main) {
        return encode(new Revision(main, 0), false);
    }

    /**
     * Decodes a revision.
     *
     * @param place describes the bytes in the error message, which shows them in hexadecimal after it
     * @throws InvalidContentException when the bytes are not an encoded revision
     */
    public static EtcdRevision decode(String place, byte[] form) throws InvalidContentException {
        boolean tombstone = form.length == TOMBSTONE_BYTES;
        if (form.length != BYTES && !tombstone) {
            throw refusal(
                    place,
                    form,
                    "invalid length " + form.length + " (expected " + BYTES + ", or " + TOMBSTONE_BYTES
                            + " for a tombstone)");
        }
        if (form[Long.BYTES] != SEPARATOR) {
            throw refusal(place, form, "missing separator");
        }
        if (tombstone && form[BYTES] != TOMBSTONE_MARK) {
            throw refusal(place, form, "invalid tombstone mark");
        }
        ByteBuffer buffer = ByteBuffer.wrap(form);
        Revision revision = new Revision(buffer.getLong(0), buffer.getLong(SUB_AT));
        if (revision.main() < 0 || revision.sub() < 0) {
            throw refusal(place, form, "negative revision " + revision);
        }
        return new EtcdRevision(revision, tombstone);
    }

    /**
     * Decodes the main revision of a recorded compaction.
     *
     * @param place as for {@link #decode}
     * @throws InvalidContentException when the bytes are not an encoded revision, or are that of a tombstone
     */
    public static long decodeCompaction(String place, byte[] form) throws InvalidContentException {
        EtcdRevision decoded = decode(place, form);
        if (decoded.tombstone()) {
            throw refusal(place, form, "unexpected tombstone");
        }
        return decoded.main();
    }

    /** The main revision, which counts the transactions of the store that changed something. */
    public long main() {
        return revision.main();
    }

    private static InvalidContentException refusal(String place, byte[] form, String problem) {
        String hex = HexFormat.of().formatHex(form, 0, Math.min(form.length, PRINTED_BYTES_MAX));
        return new InvalidContentException(place + " " + hex + " is not a revision", problem);
    }
}
