package dev.cairn.storage.recovery;

import com.google.protobuf.ByteString;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.LogReplay;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.ConfStateFormat;
import dev.cairn.member.membership.V2StoreFormat;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.install.RaisedCopy;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the cluster of {@code --force-new-cluster} begin at a higher revision, without its history. The lost members
 * may have shown later revisions to clients, whose watches and caches would otherwise stay stale. Stateless; used by
 * the thread that starts the member.
 *
 * <p>Every step can be repeated, and the flag stays due until the last one is durable.
 */
final class ForcedRevision {
    private static final Logger LOG = LoggerFactory.getLogger(ForcedRevision.class);

    private ForcedRevision() {}

    /**
     * Applies the log, records a snapshot, and replaces the store. A new member then receives the store, because the
     * log alone leads to the old revision.
     *
     * @param state a member whose log ends with the forced removals; its store and its log are closed on return
     */
    static void raise(
            RecoveredState state,
            long revision,
            Path lmdb,
            Function<Path, StoreOptions> replacements,
            boolean dropsV2Keys)
            throws IOException {
        try (RaisedCopy copy = new RaisedCopy(lmdb, replacements)) {
            try (WalWriter wal = state.wal();
                    MvccStore store = state.store()) {
                AppliedState applied = replay(store, state.committedEntries(), dropsV2Keys);
                copy.write(store, revision);
                if (applied.index() > state.snapshotIndex()) {
                    Cluster.View members = new Cluster(state.identity(), store).view();
                    SnapshotMetadata place =
                            new SnapshotMetadata(ConfStateFormat.confState(members), applied.index(), applied.term());
                    state.snapshots().save(new Snapshot(V2StoreFormat.encode(members), place));
                    wal.saveSnapshot(place);
                }
            }
            copy.install();
        } catch (IOException | BackendException e) {
            throw new IOException(
                    "cannot raise the revision of the forced cluster: " + GoErrors.text(e) + "; that needs room for a"
                            + " copy of the store. Start with --force-new-cluster again, or add"
                            + " --force-new-cluster-bump-revision=false and restart all clients",
                    e);
        }
        LOG.atInfo()
                .setMessage("raised the revision, and marked it as compacted")
                .addKeyValue("first-revision", revision)
                .log();
    }

    /** Returns the last entry that the store has afterwards. */
    private static AppliedState replay(MvccStore store, List<Entry> committed, boolean dropsV2Keys) throws IOException {
        List<Entry> entries = withoutLastRemovals(committed);
        if (entries.isEmpty()) {
            return store.appliedState();
        }
        LogReplay.apply(store, entries, dropsV2Keys);
        Entry last = entries.get(entries.size() - 1);
        return new AppliedState(last.index(), last.term(), ByteString.EMPTY);
    }

    /** The running member applies those, after it has noted its former peers, among which it searches for rivals. */
    private static List<Entry> withoutLastRemovals(List<Entry> entries) {
        int end = entries.size();
        while (end > 0 && isRemoval(entries.get(end - 1))) {
            end--;
        }
        return entries.subList(0, end);
    }

    private static boolean isRemoval(Entry entry) {
        return entry.type() == EntryType.CONF_CHANGE
                && ConfChangeFormat.decode(entry.data()).type() == ConfChangeType.REMOVE_NODE;
    }
}
