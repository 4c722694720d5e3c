package dev.cairn.member.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.member.membership.ChangeListener;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.IntendedMembers;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.Replaced;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.DowngradeVersionTestRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.membershippb.Attributes;
import dev.cairn.proto.membershippb.ClusterMemberAttrSetRequest;
import dev.cairn.proto.membershippb.ClusterVersionSetRequest;
import dev.cairn.proto.membershippb.DowngradeInfoSetRequest;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Goal: each kind of entry about the cluster itself is applied, and an unknown entry is an error. Method: apply entries
 * one by one to a store in memory, and reload the cluster from it.
 */
class ClusterEntriesTest {
    private static final long SELF = 1;
    private static final long OTHER = 2;

    private final MemoryBackend.Disk disk = new MemoryBackend.Disk();
    private final MvccStore store = MvccStore.open(StoreOptions.of(disk));
    private final Cluster cluster = new Cluster(new MemberIdentity(9, SELF), store);
    private final List<String> events = new ArrayList<>();
    private Applier applier = applier();
    private long index;

    @BeforeEach
    void bootstrap() {
        change(ConfChangeType.ADD_NODE, member(SELF, false));
        change(ConfChangeType.ADD_NODE, member(OTHER, false));
        events.clear();
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldKeepADowngradeAcrossARestart() {
        DowngradeInfoSetRequest.Builder set =
                DowngradeInfoSetRequest.newBuilder().setEnabled(true).setVer("3.6.0");
        apply(InternalRaftRequest.newBuilder().setDowngradeInfoSet(set));
        assertThat(reloaded().downgradeTarget()).isEqualTo("3.6.0");

        apply(InternalRaftRequest.newBuilder().setDowngradeInfoSet(set.setEnabled(false)));
        assertThat(reloaded().downgradeTarget()).isNull();
    }

    @Test
    void shouldForceASnapshotWhenTheVersionGoesBack() {
        version("3.7.0");
        assertThat(events).isEmpty();
        version("3.6.0");
        assertThat(events).containsExactly("snapshot");
        assertThat(reloaded().version()).isEqualTo("3.6.0");
        assertThat(reloaded().storageVersion()).isEqualTo("3.6.0");
        version("3.7.0");
        assertThat(events).hasSize(1);
    }

    @Test
    void shouldFailOnANewerClusterVersion() {
        assertThatThrownBy(() -> version("3.8.0")).hasMessageContaining("invalid downgrade");
    }

    @Test
    void shouldApplyPublishedAttributes() {
        apply(InternalRaftRequest.newBuilder()
                .setClusterMemberAttrSet(ClusterMemberAttrSetRequest.newBuilder()
                        .setMemberID(OTHER)
                        .setMemberAttributes(Attributes.newBuilder().setName("two"))));
        assertThat(Objects.requireNonNull(reloaded().member(OTHER)).name()).isEqualTo("two");
    }

    @Test
    void shouldIgnoreRequestsWithoutEffect() {
        long before = store.currentRevision();
        apply(InternalRaftRequest.newBuilder()
                .setDowngradeVersionTest(
                        DowngradeVersionTestRequest.newBuilder().setVer("3.7.0")));
        apply(InternalRaftRequest.newBuilder().setID(3).setUnknownFields(field(2)));
        assertThat(store.currentRevision()).isEqualTo(before);
        assertThat(events).isEmpty();
    }

    @Test
    void shouldFailOnAnUnknownRequest() {
        assertThatThrownBy(() -> apply(InternalRaftRequest.newBuilder().setUnknownFields(field(4711))))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("unsupported request");
        assertThatThrownBy(() -> applier.apply(new Entry(1, index + 1, EntryType.CONF_CHANGE_V2, ByteString.EMPTY)))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void shouldReportItsOwnRemoval() {
        change(ConfChangeType.REMOVE_NODE, member(SELF, false));
        assertThat(events).containsExactly("removed", "change null");
        assertThat(reloaded().removed()).containsExactly(SELF);
    }

    @Test
    void shouldRefuseTheRemovalOfTheLastVoter() {
        change(ConfChangeType.REMOVE_NODE, member(OTHER, false));
        ConfChange applied = change(ConfChangeType.REMOVE_NODE, member(SELF, false));
        assertThat(applied.nodeId()).isZero();
        assertThat(events).containsExactly("change null", "change MEMBER_NOT_ENOUGH_STARTED");
    }

    @Test
    void shouldLimitTheNumberOfLearners() {
        change(ConfChangeType.ADD_LEARNER_NODE, member(3, true));
        change(ConfChangeType.ADD_LEARNER_NODE, member(4, true));
        assertThat(events).containsExactly("change null", "change TOO_MANY_LEARNERS");
    }

    private IntendedMembers declare(long... ids) {
        IntendedMembers list = new IntendedMembers(LongStream.of(ids)
                .mapToObj(id -> member(id, false).peerUrls().get(0))
                .toList());
        apply(list.proposal());
        return list;
    }

    @Test
    void shouldKeepTheIntendedMembersThroughChangesThatDoNotContradictThem() {
        IntendedMembers list = declare(SELF, 3);
        assertThat(reloaded().intended()).isEqualTo(list);

        change(ConfChangeType.REMOVE_NODE, OTHER, ByteString.EMPTY);
        change(ConfChangeType.ADD_NODE, member(3, false));
        change(ConfChangeType.REMOVE_NODE, 3, new Replaced(member(3, false), 0, true, false).encode());
        var late = MemberFormat.Change.requestedBy(member(4, true));
        change(ConfChangeType.ADD_LEARNER_NODE, 4, MemberFormat.encodeChange(late));

        assertThat(events).containsOnly("change null");
        assertThat(reloaded().intended()).isEqualTo(list);
    }

    @Test
    void shouldWithdrawTheIntendedMembersWhenAnOperatorContradictsThem() {
        List<Runnable> changes = List.of(
                () -> change(ConfChangeType.ADD_LEARNER_NODE, member(3, true)),
                () -> change(ConfChangeType.UPDATE_NODE, member(3, true).withPeerUrls(List.of("http://moved:3"))),
                () -> change(ConfChangeType.REMOVE_NODE, OTHER, ByteString.EMPTY));
        for (Runnable contradiction : changes) {
            declare(SELF, OTHER);
            contradiction.run();
            assertThat(cluster.view().intended()).isEqualTo(IntendedMembers.NONE);
            assertThat(reloaded().intended()).isEqualTo(IntendedMembers.NONE);
        }
    }

    @Test
    void shouldIgnoreTheIntendedMembersOfAStoreWhoseMembersARestoreOrAnotherServerHasChanged() {
        declare(SELF, OTHER);

        store.put(Table.MEMBERS, ByteString.copyFromUtf8("3"), MemberFormat.encode(member(3, false)));
        store.applied(++index, 1);

        assertThat(reloaded().intended()).isEqualTo(IntendedMembers.NONE);
    }

    @Test
    void shouldPromoteALearner() {
        change(ConfChangeType.ADD_LEARNER_NODE, member(3, true));
        ByteString promotion = MemberFormat.encodeChange(new MemberFormat.Change(member(3, false), true));
        change(ConfChangeType.ADD_NODE, 3, promotion);
        assertThat(reloaded().member(3)).isEqualTo(member(3, false));
    }

    @Test
    void shouldKeepALearnerWhosePeerUrlsChange() {
        change(ConfChangeType.ADD_LEARNER_NODE, member(3, true));
        List<String> urls = List.of("http://127.0.0.1:33");
        change(ConfChangeType.UPDATE_NODE, new Member(3, urls, false, "", List.of()));
        assertThat(reloaded().member(3)).isEqualTo(member(3, true).withPeerUrls(urls));
    }

    @Test
    void shouldRefuseToPromoteOrUpdateAnUnknownMember() {
        change(ConfChangeType.ADD_NODE, 3, MemberFormat.encodeChange(new MemberFormat.Change(member(3, false), true)));
        change(ConfChangeType.UPDATE_NODE, member(3, false));
        assertThat(events).containsExactly("change MEMBER_NOT_FOUND", "change MEMBER_NOT_FOUND");
        assertThat(reloaded().member(3)).isNull();
    }

    @Test
    void shouldUpdatePeerUrlsUnlessAnotherMemberHasThem() {
        Member moved = new Member(OTHER, List.of("http://new:2"), false, "", List.of());
        change(ConfChangeType.UPDATE_NODE, moved);
        change(ConfChangeType.UPDATE_NODE, new Member(OTHER, member(SELF, false).peerUrls(), false, "", List.of()));
        assertThat(events).containsExactly("change null", "change PEER_URL_EXISTS");
        assertThat(reloaded().member(OTHER)).isEqualTo(moved);
    }

    @Test
    void shouldStoreTheConfigurationWithTheIndexOfItsEntry() throws IOException {
        store.close();
        try (MvccStore restarted = MvccStore.open(StoreOptions.of(disk))) {
            assertThat(restarted.appliedState().index()).isEqualTo(index);
            assertThat(restarted.appliedState().confState().toStringUtf8())
                    .isEqualTo("{\"voters\":[" + SELF + "," + OTHER + "],\"auto_leave\":false}");
        }
    }

    private Applier applier() {
        Lessor lessor = new Lessor(store, LessorOptions.forElection(10, 100), ExpirySink.NONE, System.nanoTime());
        store.setLeases(lessor);
        ChangeListener listener = new ChangeListener() {
            @Override
            public void applied(long changeId, Cluster.View members, @Nullable EtcdError refusal) {
                events.add("change " + refusal);
            }

            @Override
            public void removedSelf() {
                events.add("removed");
            }
        };
        ClusterChanges changes = new ClusterChanges(cluster, 1, listener, () -> events.add("snapshot"));
        return PlainApplier.of(store, lessor, changes, id -> null);
    }

    private void version(String version) {
        apply(InternalRaftRequest.newBuilder()
                .setClusterVersionSet(ClusterVersionSetRequest.newBuilder().setVer(version)));
    }

    private void apply(InternalRaftRequest.Builder request) {
        index++;
        applier.apply(new Entry(1, index, EntryType.NORMAL, request.build().toByteString()));
    }

    private ConfChange change(ConfChangeType type, Member member) {
        return change(type, member.id(), MemberFormat.encode(member));
    }

    private ConfChange change(ConfChangeType type, long member, ByteString context) {
        index++;
        ConfChange change = new ConfChange(index, type, member, context);
        return Objects.requireNonNull(
                applier.apply(new Entry(1, index, EntryType.CONF_CHANGE, ConfChangeFormat.encode(change))));
    }

    private Cluster.View reloaded() {
        return new Cluster(new MemberIdentity(9, SELF), store).view();
    }

    private static Member member(long id, boolean learner) {
        return new Member(id, List.of("http://h:" + id), learner, "", List.of());
    }

    private static UnknownFieldSet field(int number) {
        return UnknownFieldSet.newBuilder()
                .addField(
                        number,
                        UnknownFieldSet.Field.newBuilder()
                                .addLengthDelimited(ByteString.EMPTY)
                                .build())
                .build();
    }
}
