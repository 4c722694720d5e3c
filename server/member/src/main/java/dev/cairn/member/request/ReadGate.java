package dev.cairn.member.request;

/** Delays linearizable reads until they may be answered from this member's store. Thread-safe; never blocks. */
public interface ReadGate {
    /**
     * Completes with an applied index once the store holds everything that any member acknowledged before this call.
     * Where that is known already, it completes at once on the calling thread; otherwise on the caller's event loop, or
     * on a reader thread if the caller is on none. Fails with TIMEOUT, LEADER_CHANGED, TOO_MANY_REQUESTS or STOPPED,
     * possibly on the Raft loop.
     */
    void await(Completion<Long> completion);
}
