package dev.cairn.member.membership;

import dev.cairn.proto.EtcdError;
import org.jspecify.annotations.Nullable;

/** Receives each configuration change as it is applied. Called on the apply loop; must not block. */
public interface ChangeListener {
    /**
     * @param changeId the ID with which the change was proposed
     * @param members the members after the change
     * @param refusal why the change had no effect; null when it took effect
     */
    void applied(long changeId, Cluster.View members, @Nullable EtcdError refusal);

    /** This member has been removed from the cluster. It can never take part again and must stop. */
    void removedSelf();
}
