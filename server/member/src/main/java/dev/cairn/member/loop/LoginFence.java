package dev.cairn.member.loop;

import com.google.protobuf.ByteString;
import dev.cairn.member.entry.EntryFields;
import dev.cairn.proto.etcdserverpb.AuthStatusRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.Message;
import java.util.List;

/**
 * Keeps a request out of the leader's log if a login has ended in an entry that its proposer had not applied when it
 * checked the caller. A request for the status of authentication takes its place, which changes nothing and tells the
 * proposer to check again. So no member applies anything differently from etcd. Confined to the Raft loop.
 */
public final class LoginFence {
    private static final long NOT_APPENDED = Long.MAX_VALUE;

    /** No later entry of the log changes a password or deletes a user. */
    private long lastEndIndex = NOT_APPENDED;

    LoginFence() {}

    /** This member has become the leader. Any entry before its first one may have ended a login. */
    void elected() {
        lastEndIndex = NOT_APPENDED;
    }

    /** Returns what the leader appends for a proposal. Call it in the order of the log. */
    ByteString admit(ByteString proposal) {
        InternalRaftRequest request = EntryFields.parseIfHas(proposal, LoginFence::concernsLogins);
        if (request == null) {
            return proposal;
        }
        List<Long> checkedAt = request.getUnknownFields()
                .getField(EntryFields.LOGIN_CHECKED_AT)
                .getVarintList();
        if (!checkedAt.isEmpty() && checkedAt.getFirst() < lastEndIndex) {
            return InternalRaftRequest.newBuilder()
                    .setHeader(request.getHeader())
                    .setAuthStatus(AuthStatusRequest.getDefaultInstance())
                    .build()
                    .toByteString();
        }
        if (request.hasAuthUserChangePassword() || request.hasAuthUserDelete()) {
            lastEndIndex = NOT_APPENDED;
        }
        return proposal;
    }

    /** As {@link #admit(ByteString)}, for the normal entries that another member has forwarded. */
    Message admit(Message proposal) {
        List<Entry> admitted = proposal.entries().stream()
                .map(entry -> new Entry(entry.term(), entry.index(), entry.type(), admit(entry.data())))
                .toList();
        return proposal.toBuilder().entries(admitted).build();
    }

    /** The leader has appended all that was admitted, up to this index. */
    void appended(long index) {
        if (lastEndIndex == NOT_APPENDED) {
            lastEndIndex = index;
        }
    }

    private static boolean concernsLogins(int field) {
        return field == InternalRaftRequest.AUTH_USER_CHANGE_PASSWORD_FIELD_NUMBER
                || field == InternalRaftRequest.AUTH_USER_DELETE_FIELD_NUMBER
                || field == EntryFields.LOGIN_CHECKED_AT;
    }
}
