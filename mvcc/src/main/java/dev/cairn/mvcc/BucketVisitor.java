package dev.cairn.mvcc;

import com.google.protobuf.ByteString;

/** Receives the content of etcd's buckets. */
public interface BucketVisitor {
    /** Starts a bucket; its pairs follow. Also called for empty buckets. */
    void bucket(String name);

    void pair(ByteString key, ByteString value);
}
