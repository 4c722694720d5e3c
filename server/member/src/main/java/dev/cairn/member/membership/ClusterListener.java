package dev.cairn.member.membership;

import org.jspecify.annotations.Nullable;

/**
 * Receives changes of the cluster. Called on the apply loop, and once at start with the current state; must not block.
 */
public interface ClusterListener {
    /** A member has been added or removed. */
    default void member(long id, boolean present) {}

    /** The members or their URLs may have changed. */
    default void members(Cluster.View now) {}

    /**
     * The cluster version has changed.
     *
     * @param before null when there was none
     */
    default void version(@Nullable String before, String now) {}
}
