package dev.cairn.mvcc;

import com.google.protobuf.ByteString;

/**
 * The newest version of a key that names a lease. Immutable.
 *
 * @param keyValueBytes the length of the encoded key-value; 0 if it is not known
 */
public record LeasedKey(ByteString key, Revision revision, int keyValueBytes) {
    /** A key of which nothing else is known. */
    public static LeasedKey of(ByteString key) {
        return new LeasedKey(key, Revision.FIRST, 0);
    }
}
