package dev.cairn.member.guard;

import dev.cairn.member.membership.Cluster;
import dev.cairn.mvcc.accounting.PrefixQuotas;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies the rules for messages in the table of {@link PeerAdmission}. Each message from or to a peer passes it on the
 * Raft loop. The methods that take no message are thread-safe, except for {@link #leads}.
 */
public final class MessageFilter {
    private final DivergenceGuard divergence;
    private final PermissionFence permissions;
    private final EntryFence entries;
    private final ElectionFence elections;

    /** No entry that this member knows to be committed was committed in a later term. */
    private long leaderTerm;

    /**
     * @param hasRestrictedUser whether authentication is enabled, and a user lacks the role root; must not block
     * @param termAtStart the term in the files
     */
    public MessageFilter(
            Cluster cluster,
            DivergenceGuard divergence,
            PrefixQuotas quotas,
            BooleanSupplier hasRestrictedUser,
            long termAtStart) {
        this.divergence = divergence;
        permissions = new PermissionFence(hasRestrictedUser);
        entries = new EntryFence(cluster, quotas, divergence.own()::lastDoubtfulGrant);
        elections = new ElectionFence(divergence);
        leaderTerm = termAtStart;
    }

    /** What Raft may see of a received message; null if nothing. */
    public @Nullable Message incoming(Message message) {
        if (isFenced(message.from())) {
            return null;
        }
        if (message.type() == MessageType.APP && message.term() >= leaderTerm) {
            divergence.checkLeader(message);
        }
        return divergence.excludes(message.from()) ? null : pass(message);
    }

    /** What a peer may see of a message; null if nothing. */
    public @Nullable Message outgoing(Message message) {
        return isFenced(message.to()) || divergence.excludes(message.to()) ? null : entries.outgoing(pass(message));
    }

    private boolean isFenced(long peer) {
        return permissions.excludes(peer) || entries.excludes(peer);
    }

    private Message pass(Message message) {
        MessageType type = message.type();
        if (type == MessageType.APP || type == MessageType.HEARTBEAT || type == MessageType.SNAP) {
            leads(message.term());
        }
        return type == MessageType.VOTE || type == MessageType.PRE_VOTE ? elections.review(message) : message;
    }

    /** This term has a leader. A sole voter commits entries without any message that shows it. Raft loop only. */
    public void leads(long term) {
        leaderTerm = Math.max(leaderTerm, term);
    }

    /** Whether the member may get a snapshot of the store as it is now. */
    public boolean allowsSnapshot(long member) {
        return entries.allowsSnapshot(member);
    }

    /** Whether the latest request of that member has shown that it runs Cairn. */
    public boolean runsCairn(long member) {
        return entries.runsCairn(member);
    }

    public void reportServer(long member, boolean isCairn) {
        entries.report(member, !isCairn);
    }

    void reportRelease(long member, String release) {
        permissions.report(member, release);
    }

    DivergenceGuard divergence() {
        return divergence;
    }

    ElectionFence elections() {
        return elections;
    }
}
