package dev.cairn.storage.directory;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.cairn.bbolt.BoltBucket;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.V2StoreFormat;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.EntrySink;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalException;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Corrects the peer URLs in a store that was imported from an etcd 3.5, using its log. etcd 3.5.1 to 3.5.19 wrote
 * changes of peer URLs to the log and to the {@code .snap} files, but not to the database, so the imported store has
 * the URLs with which each member was added. Used once, by the thread that starts the member. Holds the configuration
 * changes since the last snapshot in memory.
 *
 * <p><b>Crash.</b> The corrections become durable with the next flush. Until then the applied index of the store equals
 * that of the database, which shows that the correction is still due.
 */
public final class LoggedPeerUrls implements EntrySink {
    private static final Logger LOG = LoggerFactory.getLogger(LoggedPeerUrls.class);

    private final long lastIndex;
    private final TreeMap<Long, ConfChange> changes = new TreeMap<>();

    private LoggedPeerUrls(long lastIndex) {
        this.lastIndex = lastIndex;
    }

    /**
     * Corrects the peer URLs if the store was imported from this database and has applied nothing since. Does not
     * change any other store.
     *
     * @param database the imported database
     * @param start the snapshot from which the log can be read
     */
    public static void restore(MvccStore store, Path database, Path wal, SnapStore snapshots, SnapshotMetadata start)
            throws IOException {
        AppliedState applied = store.appliedState();
        if (!Files.exists(database) || !isSource(database, applied.index())) {
            return;
        }
        Map<Long, List<String>> logged = new HashMap<>();
        if (start.index() > 0) {
            Optional<Snapshot> snapshot = snapshots.loadNewest(List.of(start));
            if (snapshot.isEmpty()) {
                return;
            }
            logged.putAll(V2StoreFormat.peerUrls(snapshot.get().data()));
        }
        LoggedPeerUrls sink = new LoggedPeerUrls(applied.index());
        try (WalReader reader = WalReader.open(wal, start.index(), start.term())) {
            reader.read(sink);
        } catch (WalException.Torn e) {
            // The torn end is repaired later. None of its entries have been applied.
        }
        sink.changes.values().forEach(change -> apply(change, logged));

        Cluster cluster = new Cluster(new MemberIdentity(0, 0), store);
        for (Member member : cluster.view().members()) {
            List<String> urls = logged.get(member.id());
            if (urls != null && !urls.equals(member.peerUrls())) {
                LOG.atWarn()
                        .setMessage("database has outdated peer URLs of a member due to a bug in etcd 3.5.1 to 3.5.19;"
                                + " using the URLs from the WAL")
                        .addKeyValue("member-id", MemberIdentity.hex(member.id()))
                        .addKeyValue("former-peer-urls", member.peerUrls())
                        .addKeyValue("peer-urls", urls)
                        .log();
                cluster.updatePeerUrls(member.id(), urls);
            }
        }
        store.applied(applied.index(), applied.term());
    }

    /**
     * Whether the store has just been imported from this database, and a release of etcd wrote it that may have omitted
     * changes.
     */
    private static boolean isSource(Path database, long appliedIndex) throws IOException {
        try (BoltFile file = BoltFile.open(database)) {
            BoltBucket meta = file.root().bucket("meta");
            byte[] index = meta == null ? null : meta.get("consistent_index".getBytes(US_ASCII));
            return meta != null
                    && meta.get("storageVersion".getBytes(US_ASCII)) == null
                    && index != null
                    && index.length == Long.BYTES
                    && ByteBuffer.wrap(index).getLong() == appliedIndex;
        }
    }

    @Override
    public void entry(Entry entry) {
        changes.tailMap(entry.index(), true).clear();
        if (entry.type() == EntryType.CONF_CHANGE && entry.index() <= lastIndex) {
            changes.put(entry.index(), ConfChangeFormat.decode(entry.data()));
        }
    }

    @Override
    public void restart() {
        changes.clear();
    }

    /** Like etcd, ignores changes that do not match the current members. */
    private static void apply(ConfChange change, Map<Long, List<String>> urls) {
        long id = change.nodeId();
        switch (change.type()) {
            case ADD_NODE, ADD_LEARNER_NODE -> {
                if (!urls.containsKey(id)) {
                    set(change, urls);
                }
            }
            case REMOVE_NODE -> urls.remove(id);
            case UPDATE_NODE -> {
                if (urls.containsKey(id)) {
                    set(change, urls);
                }
            }
        }
    }

    private static void set(ConfChange change, Map<Long, List<String>> urls) {
        List<String> wanted;
        try {
            wanted = MemberFormat.decode(change.context()).peerUrls();
        } catch (IOException e) {
            throw new IllegalArgumentException("invalid context of configuration change", e);
        }
        boolean taken = urls.entrySet().stream()
                .anyMatch(other -> other.getKey() != change.nodeId()
                        && other.getValue().stream().anyMatch(wanted::contains));
        if (!taken) {
            urls.put(change.nodeId(), wanted);
        }
    }
}
