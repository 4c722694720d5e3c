package dev.cairn.member.membership;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import dev.cairn.proto.EtcdError;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * The members and the version of the cluster, according to the log entries applied so far. Changed on the apply loop
 * only. Any thread may read the {@link View}, which each change replaces as a whole.
 *
 * <p>Every change is written to the {@code members}, {@code members_removed} and {@code cluster} tables and becomes
 * durable together with the applied index of its entry. So a restart loads exactly the state of that index.
 */
public final class Cluster {
    private static final Logger LOG = LoggerFactory.getLogger(Cluster.class);
    private static final ByteString CLUSTER_VERSION = ByteString.copyFromUtf8("clusterVersion");
    private static final ByteString DOWNGRADE = ByteString.copyFromUtf8("downgrade");
    private static final ByteString INTENDED = ByteString.copyFromUtf8("cairn/intended-members");
    private static final ByteString REMOVED = ByteString.copyFromUtf8("removed");

    /**
     * The state of the cluster at one moment. Immutable.
     *
     * @param members in ascending order of their unsigned IDs
     * @param removed the IDs of removed members, which may not be added again
     * @param version the cluster version, such as {@code 3.7.0}; null until the leader has decided it
     * @param downgradeTarget the target version of the current downgrade; null when there is none
     * @param replaced those of the removed members that a repair has removed, as far as this member knows
     */
    public record View(
            List<Member> members,
            Set<Long> removed,
            @Nullable String version,
            @Nullable String downgradeTarget,
            List<Replaced> replaced,
            IntendedMembers intended) {
        /** A cluster that has had no repair, and declares no intended members. */
        public View(
                List<Member> members, Set<Long> removed, @Nullable String version, @Nullable String downgradeTarget) {
            this(members, removed, version, downgradeTarget, List.of(), IntendedMembers.NONE);
        }

        /** The voting members. */
        public List<Member> voters() {
            return members.stream().filter(m -> !m.learner()).toList();
        }

        public @Nullable Member member(long id) {
            for (Member member : members) {
                if (member.id() == id) {
                    return member;
                }
            }
            return null;
        }

        /**
         * The version of the storage schema; empty until there is a cluster version. It is always the cluster version
         * and not stored separately, because releases from 3.6 on do not differ in their storage format.
         */
        public String storageVersion() {
            return version == null ? "" : version;
        }

        /** The client URLs of all members. */
        public List<String> clientUrls() {
            return members.stream().flatMap(m -> m.clientUrls().stream()).toList();
        }

        /** Whether this is the ID of a member, or of a removed one. */
        public boolean knows(long id) {
            return member(id) != null || removed.contains(id);
        }

        /**
         * Returns why the addition or promotion is refused; null when it is allowed.
         *
         * @param learnersMax the limit on learners for a change that does not name its own
         */
        public @Nullable Refusal check(MemberFormat.Change change, int learnersMax) {
            long id = change.member().id();
            if (removed.contains(id)) {
                return Refusal.MEMBER_REMOVED;
            }
            Member present = member(id);
            if (change.promote()) {
                if (present == null) {
                    return Refusal.MEMBER_NOT_FOUND;
                }
                return present.learner() ? null : Refusal.MEMBER_NOT_LEARNER;
            }
            if (present != null) {
                return Refusal.MEMBER_EXISTS;
            }
            if (urlsTaken(change.member().peerUrls(), id)) {
                return Refusal.PEER_URL_EXISTS;
            }
            if (change.member().learner()
                    && members.stream().filter(Member::learner).count()
                            >= change.learnersMax().orElse(learnersMax)) {
                return Refusal.TOO_MANY_LEARNERS;
            }
            return null;
        }

        /** Returns why the member may not be removed; null when it may. */
        public @Nullable Refusal checkRemove(long id) {
            if (removed.contains(id)) {
                return Refusal.MEMBER_REMOVED;
            }
            Member member = member(id);
            if (member == null) {
                return Refusal.MEMBER_NOT_FOUND;
            }
            return !member.learner() && voters().size() == 1 ? Refusal.LAST_VOTER : null;
        }

        /** Returns why the member may not change to these peer URLs; null when it may. */
        public @Nullable Refusal checkUpdate(long id, Collection<String> peerUrls) {
            if (removed.contains(id)) {
                return Refusal.MEMBER_REMOVED;
            }
            if (member(id) == null) {
                return Refusal.MEMBER_NOT_FOUND;
            }
            return urlsTaken(peerUrls, id) ? Refusal.PEER_URL_EXISTS : null;
        }

        private boolean urlsTaken(Collection<String> urls, long exceptId) {
            return members.stream().anyMatch(m -> m.id() != exceptId && m.hasAnyOf(urls));
        }
    }

    /** The reason why a configuration change is refused. */
    public enum Refusal {
        MEMBER_EXISTS(EtcdError.MEMBER_EXISTS),
        MEMBER_NOT_FOUND(EtcdError.MEMBER_NOT_FOUND),
        MEMBER_REMOVED(EtcdError.MEMBER_NOT_FOUND),
        PEER_URL_EXISTS(EtcdError.PEER_URL_EXISTS),
        MEMBER_NOT_LEARNER(EtcdError.MEMBER_NOT_LEARNER),
        TOO_MANY_LEARNERS(EtcdError.TOO_MANY_LEARNERS),
        /** Without voters, the cluster could never commit an entry again. */
        LAST_VOTER(EtcdError.MEMBER_NOT_ENOUGH_STARTED);

        private final EtcdError error;

        Refusal(EtcdError error) {
            this.error = error;
        }

        /** The error for the client. */
        public EtcdError error() {
            return error;
        }
    }

    private final MemberIdentity identity;
    private final Tables tables;
    private final TreeMap<Long, Member> members = new TreeMap<>(Long::compareUnsigned);
    private final TreeSet<Long> removed = new TreeSet<>(Long::compareUnsigned);
    private final TreeMap<Long, Replaced> replaced = new TreeMap<>(Long::compareUnsigned);
    private IntendedMembers intended = IntendedMembers.NONE;
    private @Nullable String version;
    private @Nullable String downgradeTarget;
    private volatile ClusterListener listener = new ClusterListener() {};
    private volatile View view = new View(List.of(), Set.of(), null, null);

    /** Loads the cluster from its tables. */
    public Cluster(MemberIdentity identity, Tables tables) {
        this.identity = identity;
        this.tables = tables;
        load();
        publish();
    }

    /**
     * Reloads the cluster after a snapshot has replaced the tables. Reports every member to the listener. Apply loop
     * only.
     */
    public void restore() {
        View before = view;
        members.clear();
        removed.clear();
        replaced.clear();
        load();
        publish();
        members.keySet().forEach(id -> listener.member(id, true));
        for (Member gone : before.members()) {
            if (!members.containsKey(gone.id())) {
                listener.member(gone.id(), false);
            }
        }
        listener.members(view);
        String now = version;
        if (now != null && !now.equals(before.version())) {
            listener.version(before.version(), now);
        }
    }

    private void load() {
        tables.forEach(Table.MEMBERS, (key, value) -> {
            try {
                Member member = MemberFormat.decode(value);
                members.put(member.id(), member);
            } catch (IOException e) {
                throw new UncheckedIOException("table members, key " + key.toStringUtf8(), e);
            }
        });
        tables.forEach(Table.MEMBERS_REMOVED, (key, value) -> {
            long id = Long.parseUnsignedLong(key.toStringUtf8(), 16);
            removed.add(id);
            Replaced repair = Replaced.decode(value);
            if (repair != null) {
                replaced.put(id, repair);
            }
        });
        intended = IntendedMembers.ofRow(tables.get(Table.CLUSTER, INTENDED), ids());
        ByteString stored = tables.get(Table.CLUSTER, CLUSTER_VERSION);
        version = stored == null ? null : stored.toStringUtf8();
        ByteString downgrade = tables.get(Table.CLUSTER, DOWNGRADE);
        downgradeTarget = downgrade == null ? null : DowngradeFormat.decode(downgrade);
    }

    /** A pair of one of the cluster's tables. */
    public record Row(Table table, ByteString key, ByteString value) {}

    /** The rows from which these members, removed members and this version are loaded. */
    public static List<Row> rows(View view) {
        List<Row> rows = new ArrayList<>();
        view.members()
                .forEach(member -> rows.add(new Row(Table.MEMBERS, key(member.id()), MemberFormat.encode(member))));
        Map<Long, ByteString> repairs = new TreeMap<>();
        view.replaced().forEach(repair -> repairs.put(repair.member().id(), repair.encode()));
        view.removed().stream()
                .sorted()
                .forEach(id -> rows.add(new Row(Table.MEMBERS_REMOVED, key(id), repairs.getOrDefault(id, REMOVED))));
        if (view.version() != null) {
            rows.add(new Row(Table.CLUSTER, CLUSTER_VERSION, ByteString.copyFromUtf8(view.version())));
        }
        return rows;
    }

    public MemberIdentity identity() {
        return identity;
    }

    /** The ID of this member. */
    public long localId() {
        return identity.memberId();
    }

    public View view() {
        return view;
    }

    /**
     * Sets the listener and reports the current state to it; a setter, because the connections that listen are created
     * from this cluster. Call before the apply loop starts.
     */
    public void setListener(ClusterListener newListener) {
        listener = newListener;
        members.keySet().forEach(id -> newListener.member(id, true));
        removed.forEach(id -> newListener.member(id, false));
        newListener.members(view);
        String known = version;
        if (known != null) {
            newListener.version(null, known);
        }
    }

    public void add(Member member) {
        for (Replaced earlier : view.replaced()) {
            if (earlier.vacant() && earlier.member().hasAnyOf(member.peerUrls())) {
                store(earlier.closed());
            }
        }
        store(member);
        storeIntended();
        listener.member(member.id(), true);
        listener.members(view);
        line("added member")
                .addKeyValue("added-peer-id", MemberIdentity.hex(member.id()))
                .addKeyValue("added-peer-peer-urls", member.peerUrls())
                .addKeyValue("added-peer-is-learner", member.learner())
                .log();
    }

    public void promote(long id) {
        store(present(id).promoted());
        line("promote member")
                .addKeyValue("promoted-member-id", MemberIdentity.hex(id))
                .log();
    }

    /** @param context that of the configuration change, which tells whether it is part of a repair */
    public void remove(long id, ByteString context) {
        Member gone = present(id);
        members.remove(id);
        removed.add(id);
        ByteString key = key(id);
        tables.delete(Table.MEMBERS, key);
        Replaced repair = Replaced.decode(context);
        if (repair != null && repair.member().id() == id) {
            store(repair);
        } else {
            tables.put(Table.MEMBERS_REMOVED, key, REMOVED);
        }
        storeIntended();
        publish();
        listener.member(id, false);
        listener.members(view);
        line("removed member")
                .addKeyValue("removed-remote-peer-id", MemberIdentity.hex(id))
                .addKeyValue("removed-remote-peer-urls", gone.peerUrls())
                .addKeyValue("removed-remote-peer-is-learner", gone.learner())
                .log();
    }

    /** A removal was refused. If it is an operator's, and a repair was faster, the member gets no successor. */
    public void removalRefused(long id, ByteString context) {
        Replaced earlier = replaced.get(id);
        if (earlier != null && earlier.vacant() && context.isEmpty()) {
            store(earlier.closed());
            publish();
        }
    }

    public void updatePeerUrls(long id, List<String> peerUrls) {
        Member member = present(id);
        store(member.withPeerUrls(peerUrls));
        listener.members(view);
        line("updated member")
                .addKeyValue("updated-remote-peer-id", MemberIdentity.hex(id))
                .addKeyValue("updated-remote-peer-urls", peerUrls)
                .addKeyValue("updated-remote-peer-is-learner", member.learner())
                .log();
    }

    /** A member has published its name and client URLs. A member that has been removed meanwhile is not added again. */
    public void updateAttributes(long id, String name, List<String> clientUrls) {
        Member member = members.get(id);
        if (member != null) {
            store(member.withAttributes(name, clientUrls));
        }
    }

    public void declare(IntendedMembers list) {
        intended = list;
        storeIntended();
        publish();
        line("declared the intended members")
                .addKeyValue("peer-urls", list.peerUrls())
                .log();
    }

    /** An operator's change contradicts the intended members, and is the later word. */
    public void withdrawIntended() {
        intended = IntendedMembers.NONE;
        tables.delete(Table.CLUSTER, INTENDED);
        publish();
        line("withdrew the intended members, because an operator changes the membership against them")
                .log();
    }

    private void storeIntended() {
        if (intended.isDeclared()) {
            tables.put(Table.CLUSTER, INTENDED, intended.row(ids()));
        }
    }

    private List<Collection<Long>> ids() {
        return List.of(members.keySet(), removed);
    }

    public void setVersion(String newVersion) {
        String before = version;
        version = newVersion;
        tables.put(Table.CLUSTER, CLUSTER_VERSION, ByteString.copyFromUtf8(newVersion));
        publish();
        listener.version(before, newVersion);
        if (before == null) {
            line("set initial cluster version")
                    .addKeyValue("cluster-version", newVersion)
                    .log();
            line("enabled capabilities for version")
                    .addKeyValue("cluster-version", newVersion)
                    .log();
        } else {
            line("updated cluster version")
                    .addKeyValue("from", before)
                    .addKeyValue("to", newVersion)
                    .log();
        }
    }

    /** @param target the target version of the downgrade; null when there is none */
    public void setDowngrade(@Nullable String target) {
        downgradeTarget = target;
        tables.put(Table.CLUSTER, DOWNGRADE, DowngradeFormat.encode(target));
        publish();
    }

    private LoggingEventBuilder line(String message) {
        return LOG.atInfo()
                .setMessage(message)
                .addKeyValue("cluster-id", MemberIdentity.hex(identity.clusterId()))
                .addKeyValue("local-member-id", MemberIdentity.hex(identity.memberId()));
    }

    private void store(Member member) {
        members.put(member.id(), member);
        tables.put(Table.MEMBERS, key(member.id()), MemberFormat.encode(member));
        publish();
    }

    private void store(Replaced repair) {
        replaced.put(repair.member().id(), repair);
        tables.put(Table.MEMBERS_REMOVED, key(repair.member().id()), repair.encode());
    }

    private Member present(long id) {
        Member member = members.get(id);
        if (member == null) {
            throw new IllegalStateException("member " + MemberIdentity.hex(id) + " is not in the cluster");
        }
        return member;
    }

    private void publish() {
        view = new View(
                List.copyOf(members.values()),
                Set.copyOf(removed),
                version,
                downgradeTarget,
                List.copyOf(replaced.values()),
                intended);
    }

    private static ByteString key(long id) {
        return ByteString.copyFromUtf8(MemberIdentity.hex(id));
    }
}
