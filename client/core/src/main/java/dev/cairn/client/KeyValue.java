package dev.cairn.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One version of a key. Immutable. */
public final class KeyValue {
    private final String key;
    private final byte[] value;
    private final long createRevision;
    private final long modRevision;
    private final long version;
    private final long lease;

    /** Copies the value from its buffer. */
    public KeyValue(String key, ByteBuffer value, long createRevision, long modRevision, long version, long lease) {
        this.key = key;
        this.value = new byte[value.remaining()];
        value.get(value.position(), this.value);
        this.createRevision = createRevision;
        this.modRevision = modRevision;
        this.version = version;
        this.lease = lease;
    }

    /** Returns the key. {@link Keys} says how bytes appear that are not UTF-8. */
    public String key() {
        return key;
    }

    /** Returns the value as text. */
    public String value() {
        return new String(value, UTF_8);
    }

    /** Returns a copy of the value. */
    public byte[] bytes() {
        return value.clone();
    }

    /** Returns the length of the value in bytes. */
    public int valueSize() {
        return value.length;
    }

    /** Returns the revision at which the key was created. */
    public long createRevision() {
        return createRevision;
    }

    /** Returns the revision of this version. */
    public long modRevision() {
        return modRevision;
    }

    /** Returns the number of writes since the key was created, from 1. */
    public long version() {
        return version;
    }

    /** Returns the ID of the key's lease, or 0 if it has none. */
    public long lease() {
        return lease;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof KeyValue that
                && key.equals(that.key)
                && Arrays.equals(value, that.value)
                && createRevision == that.createRevision
                && modRevision == that.modRevision
                && version == that.version
                && lease == that.lease;
    }

    @Override
    public int hashCode() {
        return Objects.hash(key, modRevision);
    }

    /** Omits the value, which may be a secret. */
    @Override
    public String toString() {
        return key + "@" + modRevision;
    }
}
