package dev.cairn.mvcc.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.cairn.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/**
 * Encodes {@code mvccpb.KeyValue} in the canonical form: fields in ascending order, zeros and empty bytes omitted. All
 * members must produce the same bytes, because their hashes are computed over them.
 */
public final class KeyValues {
    private KeyValues() {}

    public static ByteString encode(ByteString key, long create, long mod, long version, ByteString value, long lease) {
        return UnsafeByteOperations.unsafeWrap(toArray(key, create, mod, version, value, lease));
    }

    public static byte[] toArray(ByteString key, long create, long mod, long version, ByteString value, long lease) {
        byte[] encoded = new byte[size(key, create, mod, version, value, lease)];
        CodedOutputStream out = CodedOutputStream.newInstance(encoded);
        try {
            write(out, key, create, mod, version, value, lease);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        out.checkNoSpaceLeft();
        return encoded;
    }

    private static int size(ByteString key, long create, long mod, long version, ByteString value, long lease) {
        return bytesSize(KeyValue.KEY_FIELD_NUMBER, key)
                + numbersSize(create, mod, version)
                + bytesSize(KeyValue.VALUE_FIELD_NUMBER, value)
                + longSize(KeyValue.LEASE_FIELD_NUMBER, lease);
    }

    private static void write(
            CodedOutputStream out, ByteString key, long create, long mod, long version, ByteString value, long lease)
            throws IOException {
        writeBytes(out, KeyValue.KEY_FIELD_NUMBER, key);
        writeNumbers(out, create, mod, version);
        writeBytes(out, KeyValue.VALUE_FIELD_NUMBER, value);
        writeLong(out, KeyValue.LEASE_FIELD_NUMBER, lease);
    }

    /** The length of the value of a key-value with this encoded length. */
    public static int valueBytes(int encodedBytes, ByteString key, long create, long mod, long version, long lease) {
        int withLength = encodedBytes
                - size(key, create, mod, version, ByteString.EMPTY, lease)
                - CodedOutputStream.computeTagSize(KeyValue.VALUE_FIELD_NUMBER);
        int value = Math.max(0, withLength - 1);
        while (value > 0 && value + CodedOutputStream.computeUInt32SizeNoTag(value) > withLength) {
            value--;
        }
        return value;
    }

    /** A tombstone as it is stored: only the key. */
    public static ByteString tombstone(ByteString key) {
        return encode(key, 0, 0, 0, ByteString.EMPTY, 0);
    }

    /** A deletion as watchers see it: the key and the revision of the deletion. */
    public static ByteString deleteEvent(ByteString key, long mod) {
        return encode(key, 0, mod, 0, ByteString.EMPTY, 0);
    }

    public static KeyValue decode(ByteString encoded) {
        try {
            return KeyValue.parseFrom(encoded);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("failed to decode a stored key-value of " + encoded.size() + " bytes", e);
        }
    }

    /** The key of an encoded key-value, which must not be empty. The buffer's position does not change. */
    public static ByteString keyOf(ByteBuffer encoded) {
        CodedInputStream in = CodedInputStream.newInstance(encoded.duplicate());
        try {
            if (WireFormat.getTagFieldNumber(in.readTag()) != KeyValue.KEY_FIELD_NUMBER) {
                throw new IllegalStateException("a stored key-value has no key");
            }
            return in.readBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The value of an encoded key-value, without copying it. The buffer's position does not change. */
    public static ByteBuffer valueOf(ByteBuffer encoded) {
        CodedInputStream in = CodedInputStream.newInstance(encoded.duplicate());
        in.enableAliasing(true);
        try {
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                if (WireFormat.getTagFieldNumber(tag) == KeyValue.VALUE_FIELD_NUMBER) {
                    return in.readByteBuffer();
                }
                in.skipField(tag);
            }
            return ByteBuffer.allocate(0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static int bytesSize(int field, ByteString bytes) {
        return bytes.isEmpty() ? 0 : CodedOutputStream.computeBytesSize(field, bytes);
    }

    private static int numbersSize(long create, long mod, long version) {
        return longSize(KeyValue.CREATE_REVISION_FIELD_NUMBER, create)
                + longSize(KeyValue.MOD_REVISION_FIELD_NUMBER, mod)
                + longSize(KeyValue.VERSION_FIELD_NUMBER, version);
    }

    private static void writeNumbers(CodedOutputStream out, long create, long mod, long version) throws IOException {
        writeLong(out, KeyValue.CREATE_REVISION_FIELD_NUMBER, create);
        writeLong(out, KeyValue.MOD_REVISION_FIELD_NUMBER, mod);
        writeLong(out, KeyValue.VERSION_FIELD_NUMBER, version);
    }

    private static int longSize(int field, long number) {
        return number == 0 ? 0 : CodedOutputStream.computeInt64Size(field, number);
    }

    private static void writeBytes(CodedOutputStream out, int field, ByteString bytes) throws IOException {
        if (!bytes.isEmpty()) {
            out.writeBytes(field, bytes);
        }
    }

    private static void writeLong(CodedOutputStream out, int field, long number) throws IOException {
        if (number != 0) {
            out.writeInt64(field, number);
        }
    }
}
