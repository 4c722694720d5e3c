package dev.cairn.backup.directory;

import com.google.protobuf.ByteString;
import dev.cairn.member.api.Runbook;
import dev.cairn.member.api.StartException;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.util.ArrayList;
import java.util.List;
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
     *
     * @param applied the members according to the store
     * @param unapplied the entries after the applied index
     * @throws StartException when this member is a learner, so that no voter would be left
     */
    public static List<Entry> entries(Cluster.View applied, List<Entry> unapplied, long self, long term, long lastIndex)
            throws StartException {
        Member member = applied.member(self);
        boolean learner = member != null && member.learner();
        TreeSet<Long> others = new TreeSet<>(Long::compareUnsigned);
        applied.members().stream().map(Member::id).forEach(others::add);
        for (Entry entry : unapplied) {
            if (entry.type() == EntryType.CONF_CHANGE) {
                ConfChange change = ConfChangeFormat.decode(entry.data());
                learner &= change.nodeId() != self || change.type() != ConfChangeType.ADD_NODE;
                switch (change.type()) {
                    case ADD_NODE, ADD_LEARNER_NODE -> others.add(change.nodeId());
                    case REMOVE_NODE -> others.remove(change.nodeId());
                    case UPDATE_NODE -> {
                        // Does not add or remove a member.
                    }
                }
            }
        }
        if (learner) {
            throw new StartException("--force-new-cluster needs a voter, and this member is a learner;"
                    + " use 'etcdutl recover'; see " + Runbook.LOST_QUORUM.link());
        }
        others.remove(self);
        others.remove(0L);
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
}
