package dev.cairn.mvcc.compression;

import com.google.protobuf.ByteString;
import java.util.UUID;

/**
 * A Zstandard dictionary. Immutable.
 *
 * @param id a digest of the content, so that it means the same in every store
 */
public record Dictionary(long id, ByteString content) {
    /** Stands for compression without a dictionary. */
    public static final Dictionary NONE = new Dictionary(0, ByteString.EMPTY);

    static Dictionary of(byte[] content) {
        // Never 0, because the bits include the version of the UUID.
        return new Dictionary(UUID.nameUUIDFromBytes(content).getMostSignificantBits(), ByteString.copyFrom(content));
    }
}
