package dev.cairn.rpc;

import com.google.protobuf.MessageLite;
import dev.cairn.auth.AuthInfo;
import dev.cairn.member.access.Access;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.Proposer;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;

/**
 * Adds the caller's identity to each request, so that its permissions can be checked when it is applied. Requests
 * proposed on a thread that is not processing a call have no user, and are refused where a user is required.
 * Thread-safe.
 */
public final class CallerProposer implements Proposer {
    private final Proposer proposer;
    private final Access access;

    public CallerProposer(Proposer proposer, Access access) {
        this.proposer = proposer;
        this.access = access;
    }

    @Override
    public void propose(InternalRaftRequest.Builder request, Completion<MessageLite> completion) {
        Caller caller = access.isOn() ? Caller.currentOrNull() : null;
        if (caller == null) {
            proposer.propose(request, completion);
            return;
        }
        access.identify(caller.credentials(), completion.after(who -> {
            if (!who.equals(AuthInfo.NONE)) {
                request.getHeaderBuilder().setUsername(who.username()).setAuthRevision(who.revision());
            }
            proposer.propose(request, completion);
        }));
    }
}
