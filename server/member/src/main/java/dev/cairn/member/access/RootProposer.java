package dev.cairn.member.access;

import dev.cairn.auth.AuthSnapshot;
import dev.cairn.auth.AuthStore;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;

/** Proposes requests as root that the member itself issues, such as the revocation of expired leases. Thread-safe. */
public final class RootProposer implements Proposer {
    private final Proposer proposer;
    private final AuthStore store;

    public RootProposer(Proposer proposer, AuthStore store) {
        this.proposer = proposer;
        this.store = store;
    }

    @Override
    public void propose(InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        AuthSnapshot now = store.snapshot();
        if (now.isEnabled()) {
            request.getHeaderBuilder().setUsername(AuthSnapshot.ROOT).setAuthRevision(now.revision());
        }
        proposer.propose(request, completion);
    }
}
