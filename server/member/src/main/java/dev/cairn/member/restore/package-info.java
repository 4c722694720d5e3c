/**
 * Keeps a restored cluster from using a revision twice. {@link dev.cairn.member.restore.RevisionBump} computes where it
 * begins. Members that are restored one by one cannot agree on a number that depends on the time. So they get the same
 * data and a {@link dev.cairn.member.restore.PendingRaise}, and their first leader proposes the number
 * ({@link dev.cairn.member.restore.RevisionRaise}).
 */
@NullMarked
package dev.cairn.member.restore;

import org.jspecify.annotations.NullMarked;
