package dev.cairn.client;

import java.nio.ByteBuffer;

public final class KeyValue {
    public KeyValue(String key, ByteBuffer value, long createRevision, long modRevision, long version, long lease) { throw new Error(); }
    public String key() { throw new Error(); }
    public String value() { throw new Error(); }
    public byte[] bytes() { throw new Error(); }
    public long createRevision() { throw new Error(); }
    public long modRevision() { throw new Error(); }
    public long version() { throw new Error(); }
    public long lease() { throw new Error(); }
    public boolean equals(Object other) { throw new Error(); }
    public int hashCode() { throw new Error(); }
    public String toString() { throw new Error(); }
    public int valueSize() { throw new Error(); }
}
