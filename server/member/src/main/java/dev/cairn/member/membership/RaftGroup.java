package dev.cairn.member.membership;

import com.google.protobuf.ByteString;
import dev.cairn.member.request.Completion;
import dev.cairn.raft.RaftStatus;
import dev.cairn.raft.message.ConfChangeType;

/** The interface to the Raft group for changes of its members and its leader. Thread-safe; never blocks. */
public interface RaftGroup {
    /**
     * Proposes a change of one member. Completes with the members after the change once it is applied here and the core
     * accepts the next one. Fails with the error of a {@link Cluster.Refusal}, TOO_MANY_REQUESTS, TIMEOUT or STOPPED.
     */
    void change(ConfChangeType type, long memberId, ByteString context, Completion<Cluster.View> completion);

    /**
     * Reads the status of the core after everything committed before this call has been applied. Fails with
     * TIMEOUT_WAITING_FOR_APPLY, TOO_MANY_REQUESTS or STOPPED.
     */
    void status(Completion<RaftStatus> completion);

    /**
     * Transfers leadership. Completes with the new leader's ID. Fails with TIMEOUT_LEADER_TRANSFER, TOO_MANY_REQUESTS
     * or STOPPED.
     */
    void transferLeadership(long toMember, Completion<Long> completion);
}
