package dev.cairn.rpc;

import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.telemetry.tracing.CallTrace;
import dev.cairn.telemetry.tracing.Tracing;

/** Records in a call's trace when its request is proposed and when it is applied. Thread-safe. */
public final class TracedProposer implements Proposer {
    private final Proposer proposer;

    private TracedProposer(Proposer proposer) {
        this.proposer = proposer;
    }

    /** Returns the proposer itself if tracing is off. */
    public static Proposer of(Tracing tracing, Proposer proposer) {
        return tracing.isOn() ? new TracedProposer(proposer) : proposer;
    }

    @Override
    public void propose(InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        CallTrace trace = CallTrace.current();
        if (trace == null) {
            proposer.propose(request, completion);
            return;
        }
        long lease = request.getLeaseGrant().getID();
        CallTrace.Mark sent = trace.proposed(lease);
        proposer.propose(request, new Completion<>() {
            @Override
            public void complete(StoreResponse value) {
                trace.applied();
                completion.complete(value);
            }

            @Override
            public void fail(EtcdError error) {
                switch (error) {
                    // The request never reached the log.
                    case TOO_MANY_REQUESTS,
                            REQUEST_TOO_LARGE,
                            INVALID_AUTH_TOKEN,
                            USER_EMPTY,
                            AUTH_OLD_REVISION,
                            PERMISSION_DENIED -> trace.notProposed(sent, error.name(), error.message());
                    case TIMEOUT,
                            TIMEOUT_LEADER_FAILURE,
                            TIMEOUT_CONNECTION_LOST,
                            DEADLINE_EXCEEDED,
                            REQUEST_CANCELED,
                            PROPOSAL_DROPPED,
                            STOPPED -> trace.notApplied(error.name(), error.message());
                    // The request was applied and returned an error.
                    default -> trace.applied();
                }
                completion.fail(error);
            }

            @Override
            public boolean isAbandoned() {
                return completion.isAbandoned();
            }
        });
    }
}
