package dev.cairn.storage.install;

import dev.cairn.member.entry.V2Entry;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.IntendedMembers;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.version.ServerVersion;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * The cluster that a database of etcd belongs to, at the applied index of that database. Immutable.
 *
 * <p>Cairn derives its quorum from the table of members, so the table must be exact. etcd's may not be:
 *
 * <ul>
 *   <li>Up to 3.5, etcd reads its members from the v2 store, and only writes the buckets. Their faults go unnoticed:
 *       3.5.1 to 3.5.19 update no member, so roles, names and URLs are stale, and a restore by {@code etcdctl} 3.4
 *       keeps the members and the removed members of the former cluster.
 *   <li>From 3.6 on, etcd lists the members of the buckets, including the former ones that it has inherited.
 *   <li>{@code meta/confState} is missing after an upgrade from 3.4, and stale after a restore. It is never read here.
 * </ul>
 *
 * <p>So the members are taken from the place that this release of etcd reads. They are then reduced to the Raft
 * configuration, which decides who is a member and who votes.
 *
 * @param cluster the cluster to import
 * @param stored the cluster according to the buckets alone
 * @param former the members that etcd reports, although its Raft configuration does not have them
 */
public record EtcdMembership(Cluster.View cluster, Cluster.View stored, List<Member> former) {
    /** The first cluster version whose members no longer serve anything from the v2 store. */
    private static final ServerVersion WITHOUT_V2_STORE = new ServerVersion(3, 6);

    /** The cluster of a database that ends at this snapshot. */
    static EtcdMembership resolve(Cluster.View stored, Snapshot snapshot) throws IOException {
        return resolve(stored, snapshot, List.of(), 0);
    }

    /**
     * @param snapshot a Raft snapshot that is not newer than the database; without data if its file is missing
     * @param entries the {@link ClusterEntries} after the snapshot that the database includes
     * @param writer the member that has written the log with these entries
     * @throws IOException when the sources are invalid, or lack a member of the Raft configuration
     */
    public static EtcdMembership resolve(Cluster.View stored, Snapshot snapshot, List<Entry> entries, long writer)
            throws IOException {
        Cluster.View reported = reported(stored, snapshot, entries, writer);
        Map<Long, Boolean> votes = configuration(snapshot.metadata(), entries, reported);
        if (votes.isEmpty()) {
            return new EtcdMembership(stored, stored, List.of());
        }
        List<Member> members = new ArrayList<>();
        List<Member> former = new ArrayList<>();
        for (Member member : reported.members()) {
            Boolean voter = votes.remove(member.id());
            if (voter == null) {
                former.add(member);
            } else {
                members.add(voter ? member.promoted() : member);
            }
        }
        if (!votes.isEmpty()) {
            throw new IOException("the Raft configuration has the members "
                    + votes.keySet().stream().map(MemberIdentity::hex).toList()
                    + ", which etcd does not list; move this cluster by a snapshot");
        }
        String version = reported.version() == null ? stored.version() : reported.version();
        return new EtcdMembership(
                new Cluster.View(
                        List.copyOf(members),
                        reported.removed(),
                        version,
                        stored.downgradeTarget(),
                        stored.replaced(),
                        IntendedMembers.NONE),
                stored,
                List.copyOf(former));
    }

    /** Whether members of etcd may serve from their v2 store in this cluster. */
    public static boolean usesV2Store(Cluster.View cluster) {
        String version = cluster.version();
        return version == null || ServerVersion.require(version).isOlderThan(WITHOUT_V2_STORE);
    }

    /** The version in the database does not decide, because an older release may have restored that database. */
    private static Cluster.View reported(Cluster.View stored, Snapshot snapshot, List<Entry> entries, long writer)
            throws IOException {
        if (snapshot.data().isEmpty() && !snapshot.isEmpty()) {
            return stored;
        }
        Cluster.View logged = V2Replay.run(V2Store.read(snapshot.data()).cluster(), entries, stored);
        if (usesV2Store(logged) && !ranAfter35(writer, entries)) {
            return logged;
        }
        // etcd 3.6 replays updates of members in memory, but does not write those that its database has missed.
        List<Member> members = stored.members().stream()
                .map(member -> Objects.requireNonNullElse(logged.member(member.id()), member))
                .toList();
        return new Cluster.View(members, stored.removed(), stored.version(), null);
    }

    /**
     * The cluster version stays at 3.5 as long as etcd 3.6 waits for the version of a former member. But each start
     * publishes the member's attributes, and only releases up to 3.5 do so with a request to the v2 store.
     */
    private static boolean ranAfter35(long member, List<Entry> entries) {
        boolean after35 = false;
        for (Entry entry : entries) {
            InternalRaftRequest request = ClusterEntries.request(entry);
            if (request != null && request.getClusterMemberAttrSet().getMemberID() == member) {
                after35 = V2Entry.of(entry) == null;
            }
        }
        return after35;
    }

    /** Returns for each member of the Raft group whether it votes; nothing if the log does not name them. */
    private static Map<Long, Boolean> configuration(SnapshotMetadata start, List<Entry> entries, Cluster.View reported)
            throws IOException {
        Map<Long, Boolean> votes = new TreeMap<>(Long::compareUnsigned);
        LongStream.of(start.confState().voters().toArray()).forEach(id -> votes.put(id, true));
        LongStream.of(start.confState().learners().toArray()).forEach(id -> votes.put(id, false));
        if (votes.isEmpty() && start.index() > 0) {
            return votes;
        }
        for (Entry entry : entries) {
            if (entry.type() == EntryType.CONF_CHANGE) {
                apply(ConfChangeFormat.decode(entry.data()), votes, reported);
            }
        }
        return votes;
    }

    private static void apply(ConfChange change, Map<Long, Boolean> votes, Cluster.View reported) throws IOException {
        long id = change.nodeId();
        switch (change.type()) {
            case ADD_NODE, ADD_LEARNER_NODE -> {
                if (MemberFormat.decodeChange(change.context()).promote()) {
                    votes.replace(id, true);
                } else if (reported.member(id) != null) {
                    // Any other addition was refused, or a later entry has undone it.
                    votes.putIfAbsent(id, change.type() == ConfChangeType.ADD_NODE);
                }
            }
            case REMOVE_NODE -> {
                // The removal of the last voter is refused.
                boolean othersVote = votes.entrySet().stream().anyMatch(each -> each.getValue() && each.getKey() != id);
                if (othersVote || reported.member(id) == null) {
                    votes.remove(id);
                }
            }
            case UPDATE_NODE -> {}
        }
    }

    /** Describes, for an operator, each difference between the members in the buckets and those to import. */
    public List<String> corrections() {
        List<String> found = new ArrayList<>();
        for (Member member : stored.members()) {
            if (cluster.member(member.id()) == null) {
                found.add("the database lists the former member " + MemberIdentity.hex(member.id()));
            }
        }
        for (Member member : cluster.members()) {
            String id = MemberIdentity.hex(member.id());
            Member old = stored.member(member.id());
            if (old == null || stored.removed().contains(member.id())) {
                found.add("the database lacks the member " + id + ", or lists it as removed");
            } else if (old.learner() != member.learner()) {
                found.add("the database lists the voter " + id + " as a learner");
            } else if (!old.equals(member)) {
                found.add("the database has an outdated name or outdated URLs of the member " + id);
            }
        }
        return found;
    }
}
