package dev.cairn.member.guard;

import dev.cairn.member.entry.EntryFields;
import dev.cairn.member.membership.Cluster;
import dev.cairn.mvcc.accounting.PrefixQuotas;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps entries away from members that would apply them differently, and sends a snapshot in their place. Thread-safe.
 *
 * <ul>
 *   <li>etcd gets no entry that is {@linkplain EntryFields#isOnlyForCairn only for Cairn}. A member that has not yet
 *       shown what it runs gets neither such an entry nor a snapshot with quotas.
 *   <li>While a quota of a prefix is in force, no message goes to etcd or is taken from it, because it would apply
 *       writes that the others refuse. The snapshot afterwards lets it skip that part of the log.
 *   <li>No member gets a {@linkplain AppliedStates#lastDoubtfulGrant doubtful grant}, or a raise of the revision
 *       from before it. A member of an earlier build would stop at that, and may join a forced cluster.
 * </ul>
 */
final class EntryFence {
    private static final Logger LOG = LoggerFactory.getLogger(EntryFence.class);

    private final Cluster cluster;
    private final PrefixQuotas quotas;
    private final LongSupplier lastDoubtfulGrant;

    /** What the latest request of each member has shown. */
    private final Map<Long, Boolean> etcdByMember = new ConcurrentHashMap<>();

    /** The members whose exclusion was logged. */
    private final Set<Long> logged = ConcurrentHashMap.newKeySet();

    EntryFence(Cluster cluster, PrefixQuotas quotas, LongSupplier lastDoubtfulGrant) {
        this.lastDoubtfulGrant = lastDoubtfulGrant;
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

    /** What a member that is not excluded gets in place of this message, which is usually the same; null for none. */
    @Nullable
    Message outgoing(Message message) {
        long to = message.to();
        if (message.type() == MessageType.SNAP && !allowsSnapshot(to)) {
            return null;
        }
        if (message.type() != MessageType.APP || !hasFencedEntry(message)) {
            return message;
        }
        // The core learns from the response where the member stands, as after any append.
        return etcdByMember.containsKey(to)
                ? Message.builder(MessageType.SNAP)
                        .from(message.from())
                        .to(to)
                        .term(message.term())
                        .build()
                : null;
    }

    private boolean hasFencedEntry(Message append) {
        boolean runsCairn = runsCairn(append.to());
        long doubtful = lastDoubtfulGrant.getAsLong();
        if (runsCairn && append.index() >= doubtful) {
            return false;
        }
        return append.entries().stream()
                .anyMatch(entry -> (entry.index() <= doubtful
                                && (EntryFields.isUnmarkedGrant(entry) || EntryFields.isRaise(entry)))
                        || (!runsCairn && EntryFields.isOnlyForCairn(entry)));
    }
}
