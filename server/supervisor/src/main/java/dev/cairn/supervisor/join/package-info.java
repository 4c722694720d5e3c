/**
 * What a member with {@code --auto-join} asks its peers before it starts.
 * {@link dev.cairn.supervisor.join.PresenceRules} says when it may bootstrap a cluster, and why that is safe.
 */
@NullMarked
package dev.cairn.supervisor.join;

import org.jspecify.annotations.NullMarked;
