package dev.cairn.etcdutl.history;

import com.google.protobuf.ByteString;
import dev.cairn.proto.mvccpb.KeyValue;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Receives the changes of a period, in their order. */
public interface ChangeSink {
    /**
     * The changes of one revision.
     *
     * @param time by which it was written; null if that is unknown
     * @param keys the longest prefix of all its keys
     * @param last the last of its changes, with the version 0 for a deletion
     */
    record Commit(long revision, @Nullable Instant time, long puts, long deletions, ByteString keys, KeyValue last) {}

    void commit(Commit commit);

    /** Neither the history nor the backups have the revisions from the first to the last. */
    void gap(long first, long last);

    /** The period has ended. */
    void end();
}
