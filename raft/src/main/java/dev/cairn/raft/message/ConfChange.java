package dev.cairn.raft.message;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * A membership change of one node, in the form that etcd proposes.
 *
 * @param id identifies the proposal for the application; the core ignores it
 * @param context application data; the core does not interpret it
 */
public record ConfChange(long id, ConfChangeType type, long nodeId, ByteString context) {
    /** The same change as a {@link ConfChangeV2}. */
    public ConfChangeV2 asV2() {
        return new ConfChangeV2(ConfChangeTransition.AUTO, List.of(new ConfChangeSingle(type, nodeId)), context);
    }
}
