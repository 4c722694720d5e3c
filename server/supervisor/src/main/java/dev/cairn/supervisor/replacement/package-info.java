/**
 * What a running member does in a repair or a join, by ordinary changes of the membership. With
 * {@link dev.cairn.supervisor.replacement.ReplacementMachine}, a peer removes the old ID and adds a learner. With
 * {@link dev.cairn.supervisor.replacement.SelfPromotion}, the learner becomes a voter.
 */
@NullMarked
package dev.cairn.supervisor.replacement;

import org.jspecify.annotations.NullMarked;
