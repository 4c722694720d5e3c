/**
 * The replacement of a member whose files are damaged or lost, and the admission of a new one, by ordinary membership
 * changes.
 *
 * <p>Read first the tables of {@link dev.cairn.member.repair.SupervisorMachine}, which starts the member and decides on
 * a repair, and of {@link dev.cairn.member.repair.ReplacementMachine}, with which a peer removes the old ID and adds a
 * learner. {@link dev.cairn.member.repair.Supervisor} and {@link dev.cairn.member.repair.Replacements} run them. With
 * {@link dev.cairn.member.repair.SelfPromotion}, the learner becomes a voter.
 *
 * <p>With {@code --auto-join}, {@link dev.cairn.member.repair.JoinMachine} leads an empty member into the same path.
 * {@link dev.cairn.member.repair.PresenceRules} says when it may bootstrap a cluster instead, and why that is safe.
 *
 * <p>Every step follows from the applied membership and from the member's {@code repair.json}. So either side may crash
 * at any point, and any peer can continue what another has begun.
 *
 * <p>The package has no threads, sockets or clocks of its own, so that the simulation can run it.
 */
@NullMarked
package dev.cairn.member.repair;

import org.jspecify.annotations.NullMarked;
