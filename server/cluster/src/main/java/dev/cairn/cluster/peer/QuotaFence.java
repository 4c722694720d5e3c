package dev.cairn.cluster.peer;

import dev.cairn.member.api.QuotaEntry;
import dev.cairn.member.membership.Cluster;
import dev.cairn.mvcc.accounting.PrefixQuotas;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the quotas of prefixes away from members that run etcd, which would apply writes that the others refuse.
 * Thread-safe.
 *
 * <ul>
 *   <li>While a quota is in force, no message goes to such a member or is taken from it.
 *   <li>Afterwards it gets a snapshot in place of the first entry that changes a quota. So it skips the part of the log
 *       in which writes were refused.
 *   <li>A member that has not yet shown what it runs gets neither such an entry nor a snapshot with quotas.
 * </ul>
 */
public final class QuotaFence {
    private static final Logger LOG = LoggerFactory.getLogger(QuotaFence.class);

    private final Cluster cluster;
    private final PrefixQuotas quotas;

    /** What the latest request of each member has shown. */
    private final Map<Long, Boolean> etcdByMember = new ConcurrentHashMap<>();

    /** The members whose exclusion was logged. */
    private final Set<Long> logged = ConcurrentHashMap.newKeySet();

    public QuotaFence(Cluster cluster, PrefixQuotas quotas) {
        this.cluster = cluster;
        this.quotas = quotas;
    }

    void report(long member, boolean isEtcd) {
        if (cluster.view().member(member) != null && !Objects.equals(etcdByMember.put(member, isEtcd), isEtcd)) {
            logged.remove(member);
        }
    }

    private boolean runsEtcd(long member) {
        return etcdByMember.getOrDefault(member, false);
    }

    boolean runsCairn(long member) {
        return !etcdByMember.getOrDefault(member, true);
    }

    /** Whether messages from and to the member are dropped. */
    boolean excludes(long member) {
        if (quotas.isEmpty() || !runsEtcd(member)) {
            return false;
        }
        if (logged.add(member)) {
            LOG.atError()
                    .setMessage("ignoring a member that does not enforce prefix quotas; run Cairn there, or remove it")
                    .addKeyValue("remote-peer-id", Long.toHexString(member))
                    .log();
        }
        return true;
    }

    /** Whether the member may get a snapshot of the store as it is now. */
    boolean allowsSnapshot(long member) {
        return quotas.isEmpty() || runsCairn(member);
    }

    /** The message to send in place of this one, which is usually the same; null for none. */
    @Nullable
    Message outgoing(Message message) {
        if (runsCairn(message.to())) {
            return message;
        }
        if (excludes(message.to()) || message.type() == MessageType.SNAP && !allowsSnapshot(message.to())) {
            return null;
        }
        if (message.type() != MessageType.APP || message.entries().stream().noneMatch(QuotaEntry::is)) {
            return message;
        }
        // The core learns from the response where the member stands, as after any append.
        return runsEtcd(message.to())
                ? Message.builder(MessageType.SNAP)
                        .from(message.from())
                        .to(message.to())
                        .term(message.term())
                        .build()
                : null;
    }
}
