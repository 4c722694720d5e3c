package dev.cairn.member.access;

import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequestOrBuilder;

/**
 * Refuses further users, roles and permissions once their account of the heap is full; unlike keys, all of them are
 * held there. The limit is checked before a request is proposed, not when it is applied, because the members' heaps may
 * differ. Requests in flight can exceed it by their own size. Thread-safe.
 */
public record AuthMemory(Proposer next, MemoryAccount account) implements Proposer {
    /** A bcrypt hash in base64. A password can always be changed, but a client may send any text as its hash. */
    private static final int HASH_CHARS_MAX = 80;

    @Override
    public void propose(InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        if (grows(request) && account.room() <= 0) {
            completion.fail(EtcdError.TOO_MANY_USERS);
        } else {
            next.propose(request, completion);
        }
    }

    private static boolean grows(InternalRaftRequestOrBuilder request) {
        return request.hasAuthUserAdd()
                || request.hasAuthUserGrantRole()
                || request.hasAuthRoleAdd()
                || request.hasAuthRoleGrantPermission()
                || request.hasAuthUserChangePassword()
                        && request.getAuthUserChangePassword()
                                        .getHashedPassword()
                                        .length()
                                > HASH_CHARS_MAX;
    }
}
