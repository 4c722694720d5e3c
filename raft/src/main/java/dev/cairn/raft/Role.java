package dev.cairn.raft;

import dev.cairn.raft.message.Message;

/**
 * The behaviour of a node in one role, and the data that only this role needs.
 *
 * <p>Confined to the machine, which passes itself to each call. Only the machine performs transitions: a role calls one
 * of its methods to change the role, and then returns. A role object is used until the next transition.
 */
sealed interface Role permits FollowerRole, CampaigningRole, LeaderRole {
    /** The name of the role. */
    RaftRole kind();

    /** Handles a message that each role treats differently. It is of the current term, or local. */
    StepOutcome step(RaftMachine machine, Message message);

    /** Advances the timers by one tick. */
    void tick(RaftMachine machine);
}
