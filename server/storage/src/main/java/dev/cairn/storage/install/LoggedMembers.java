package dev.cairn.storage.install;

import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.IdSet;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.EntrySink;
import java.util.TreeMap;

/**
 * The members of the Raft group according to a snapshot record and the entries after it. Every change counts as
 * accepted. Confined to one thread. Holds the configuration changes since the snapshot in memory.
 */
final class LoggedMembers implements EntrySink {
    private final SnapshotMetadata start;
    private final TreeMap<Long, ConfChange> changes = new TreeMap<>();

    LoggedMembers(SnapshotMetadata start) {
        this.start = start;
    }

    /** The voters and learners of a snapshot; empty if it does not name them, as in the log of etcd 3.4. */
    static IdSet of(SnapshotMetadata snapshot) {
        return snapshot.confState().voters().union(snapshot.confState().learners());
    }

    @Override
    public void entry(Entry entry) {
        changes.tailMap(entry.index(), true).clear();
        if (entry.type() == EntryType.CONF_CHANGE) {
            changes.put(entry.index(), ConfChangeFormat.decode(entry.data()));
        }
    }

    @Override
    public void restart() {
        changes.clear();
    }

    /** The members after the entry with this index; empty if they are unknown. */
    IdSet at(long index) {
        IdSet members = of(start);
        if (members.isEmpty() && start.index() > 0) {
            return members;
        }
        for (ConfChange change : changes.headMap(index, true).values()) {
            members = switch (change.type()) {
                case ADD_NODE, ADD_LEARNER_NODE -> members.with(change.nodeId());
                case REMOVE_NODE -> members.without(change.nodeId());
                case UPDATE_NODE -> members;
            };
        }
        return members;
    }
}
