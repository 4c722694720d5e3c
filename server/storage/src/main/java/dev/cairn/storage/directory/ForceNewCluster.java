package dev.cairn.storage.directory;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StartException;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code --force-new-cluster}: generates the entries that make this member the only one of its cluster when all other
 * members are lost. All entries in its log count as committed, because acknowledged entries may exist nowhere else.
 * Stateless.
 */
public final class ForceNewCluster {
    private static final Logger LOG = LoggerFactory.getLogger(ForceNewCluster.class);

    private ForceNewCluster() {}

    /**
     * Returns the entries to append to the log, which remove all other members; none when there are no others.
     * A member is removed even if an unapplied entry removes it too, because that entry may be uncommitted or refused.
     *
     * @param applied the members according to the store
     * @param unapplied the entries after the applied index
     * @throws StartException as {@link #check} does
     */
    public static List<Entry> entries(Cluster.View applied, List<Entry> unapplied, long self, long term, long lastIndex)
            throws StartException {
        Set<Long> others = check(applied, unapplied, self);
        List<Entry> entries = new ArrayList<>();
        for (long other : others) {
            ConfChange change = new ConfChange(0, ConfChangeType.REMOVE_NODE, other, ByteString.EMPTY);
            entries.add(new Entry(
                    term, lastIndex + 1 + entries.size(), EntryType.CONF_CHANGE, ConfChangeFormat.encode(change)));
        }
        LOG.atWarn()
                .setMessage("forcing restart member; it forms a new cluster alone")
                .addKeyValue("local-member-id", MemberIdentity.hex(self))
                .addKeyValue(
                        "removed-member-ids",
                        others.stream().map(MemberIdentity::hex).toList())
                .log();
        return entries;
    }

    /** The members that the store has, and those that an unapplied entry adds. */
    public static List<Member> members(Cluster.View applied, List<Entry> unapplied) {
        List<Member> members = new ArrayList<>(applied.members());
        for (Entry entry : unapplied) {
            ConfChange change = entry.type() == EntryType.CONF_CHANGE ? ConfChangeFormat.decode(entry.data()) : null;
            if (change != null && adds(change)) {
                members.add(new Member(change.nodeId(), peerUrls(change), false, "", List.of()));
            }
        }
        return members;
    }

    private static boolean adds(ConfChange change) {
        return change.type() == ConfChangeType.ADD_NODE || change.type() == ConfChangeType.ADD_LEARNER_NODE;
    }

    private static List<String> peerUrls(ConfChange change) {
        try {
            return MemberFormat.decode(change.context()).peerUrls();
        } catch (IOException e) {
            // The entry is dealt with when it is applied.
            return List.of();
        }
    }

    /**
     * Checks that this member can form a cluster alone, and returns the members to remove.
     *
     * @throws StartException when this member is a learner or its log removes it, so that it would not be left as the
     *     only voter
     */
    public static Set<Long> check(Cluster.View applied, List<Entry> unapplied, long self) throws StartException {
        Member member = applied.member(self);
        boolean voter = member != null && !member.learner();
        boolean removed = false;
        TreeSet<Long> others = new TreeSet<>(Long::compareUnsigned);
        applied.members().stream().map(Member::id).forEach(others::add);
        for (Entry entry : unapplied) {
            if (entry.type() == EntryType.CONF_CHANGE) {
                ConfChange change = ConfChangeFormat.decode(entry.data());
                voter |= change.nodeId() == self && change.type() == ConfChangeType.ADD_NODE;
                removed |= change.nodeId() == self && change.type() == ConfChangeType.REMOVE_NODE;
                if (adds(change)) {
                    others.add(change.nodeId());
                }
            }
        }
        others.remove(self);
        others.remove(0L);
        // The removal of the only member is refused when it is applied.
        if (!voter || (removed && !others.isEmpty())) {
            throw new StartException("--force-new-cluster needs a voter, and "
                    + (voter ? "the log removes this member" : "this member is a learner or has not joined yet")
                    + "; use 'etcdutl recover'; see " + Runbook.LOST_QUORUM.link());
        }
        return others;
    }
}
