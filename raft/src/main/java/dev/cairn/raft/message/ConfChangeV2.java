package dev.cairn.raft.message;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * A membership change of any number of nodes. A change without nodes leaves the joint configuration.
 *
 * @param context application data; the core does not interpret it
 */
public record ConfChangeV2(ConfChangeTransition transition, List<ConfChangeSingle> changes, ByteString context) {
    /** The change that leaves a joint configuration. Its encoding is empty. */
    public static final ConfChangeV2 LEAVE_JOINT =
            new ConfChangeV2(ConfChangeTransition.AUTO, List.of(), ByteString.EMPTY);

    public ConfChangeV2 {
        changes = List.copyOf(changes);
    }

    /** Whether this change leaves a joint configuration. */
    public boolean leavesJoint() {
        return transition == ConfChangeTransition.AUTO && changes.isEmpty();
    }

    /** Whether this change enters a joint configuration, because it requests one or changes more than one node. */
    public boolean entersJoint() {
        return transition != ConfChangeTransition.AUTO || changes.size() > 1;
    }

    /** Whether the joint configuration that this change enters is left automatically. */
    public boolean leavesJointByItself() {
        return transition != ConfChangeTransition.JOINT_EXPLICIT;
    }
}
