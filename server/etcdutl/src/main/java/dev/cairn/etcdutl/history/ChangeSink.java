package dev.cairn.etcdutl.history;

import com.google.protobuf.ByteString;
import dev.cairn.proto.mvccpb.KeyValue;
import org.jspecify.annotations.Nullable;

/** Receives the changes of a period, in their order. */
public interface ChangeSink {
    /**
     * The changes of one revision.
     *
     * @param time null if that is unknown
     * @param keys the longest prefix of all its keys
     * @param last the last of its changes, with the version 0 for a deletion
     */
    record Commit(long revision, @Nullable WriteTime time, long puts, long deletions, ByteString keys, KeyValue last) {}

    /** One change, before its commit. After a failed source, it may be repeated. */
    default void change(KeyValue change) {}

    void commit(Commit commit);

    /** Neither the history nor the backups have the revisions from the first to the last. */
    void gap(long first, long last);

    /** The period has ended. */
    void end();
}
