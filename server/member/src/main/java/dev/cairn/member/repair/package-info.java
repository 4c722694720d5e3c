/**
 * The replacement of a member whose files are damaged or lost, by ordinary membership changes.
 *
 * <p>Read first: {@link dev.cairn.member.repair.Repair}, which the member runs instead of starting; {@link
 * dev.cairn.member.repair.Replacements}, with which a peer removes the old ID and adds a learner; and {@link
 * dev.cairn.member.repair.SelfPromotion}, with which that learner becomes a voter.
 *
 * <p>Every step follows from the applied membership and from one file of the member, so each side may crash anywhere,
 * and any peer continues what another has begun.
 *
 * <p>The package has no threads, sockets or clocks of its own, so the simulation runs it. It does not know what counts
 * as damage.
 */
@NullMarked
package dev.cairn.member.repair;

import org.jspecify.annotations.NullMarked;
