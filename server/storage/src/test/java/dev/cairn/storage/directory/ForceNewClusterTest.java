package dev.cairn.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.stop.StartException;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Goal: only the surviving member is left, whether the other members are known from the store or only from the log. */
class ForceNewClusterTest {
    @Test
    void shouldRemoveAllOtherMembers() throws StartException {
        Cluster.View applied = new Cluster.View(List.of(member(1), member(2), member(3)), Set.of(), null, null);
        List<Entry> unapplied = List.of(
                change(11, ConfChangeType.ADD_LEARNER_NODE, 4),
                new Entry(2, 12, EntryType.NORMAL, ByteString.EMPTY),
                change(13, ConfChangeType.REMOVE_NODE, 3));

        List<Entry> forced = ForceNewCluster.entries(applied, unapplied, 1, 5, 13);

        assertThat(forced).extracting(Entry::index).containsExactly(14L, 15L, 16L);
        assertThat(forced).extracting(Entry::term).containsOnly(5L);
        assertThat(forced)
                .extracting(entry -> ConfChangeFormat.decode(entry.data()))
                .extracting(ConfChange::type, ConfChange::nodeId)
                .containsExactly(
                        org.assertj.core.groups.Tuple.tuple(ConfChangeType.REMOVE_NODE, 2L),
                        org.assertj.core.groups.Tuple.tuple(ConfChangeType.REMOVE_NODE, 3L),
                        org.assertj.core.groups.Tuple.tuple(ConfChangeType.REMOVE_NODE, 4L));
    }

    @Test
    void shouldNotChangeASingleMember() throws StartException {
        Cluster.View applied = new Cluster.View(List.of(member(1)), Set.of(), null, null);

        assertThat(ForceNewCluster.entries(applied, List.of(), 1, 5, 13)).isEmpty();
    }

    /** Without an entry to append, the start would not commit the log, and the other member would stay. */
    @Test
    void shouldRemoveAMemberWhoseRemovalIsNotCommitted() throws StartException {
        Cluster.View applied = new Cluster.View(List.of(member(1), member(2)), Set.of(), null, null);

        assertThat(ForceNewCluster.entries(applied, List.of(change(13, ConfChangeType.REMOVE_NODE, 2)), 1, 5, 13))
                .extracting(entry -> ConfChangeFormat.decode(entry.data()).nodeId())
                .containsExactly(2L);
    }

    @Test
    void shouldRefuseAMemberThatItsLogRemoves() {
        Cluster.View applied = new Cluster.View(List.of(member(1), member(2)), Set.of(), null, null);
        List<Entry> unapplied = List.of(change(13, ConfChangeType.REMOVE_NODE, 1));

        assertThatThrownBy(() -> ForceNewCluster.entries(applied, unapplied, 1, 5, 13))
                .hasMessageContaining("etcdutl recover");
    }

    @Test
    void shouldRefuseALearnerThatHasNotAppliedItsAddition() {
        Cluster.View applied = new Cluster.View(List.of(member(1)), Set.of(), null, null);
        List<Entry> unapplied = List.of(change(13, ConfChangeType.ADD_LEARNER_NODE, 2));

        assertThatThrownBy(() -> ForceNewCluster.entries(applied, unapplied, 2, 5, 13))
                .hasMessageContaining("etcdutl recover");
    }

    @Test
    void shouldRefuseALearnerUnlessTheLogPromotesIt() throws StartException {
        Member learner = new Member(2, List.of("http://127.0.0.1:2"), true, "m2", List.of());
        Cluster.View applied = new Cluster.View(List.of(member(1), learner), Set.of(), null, null);

        assertThatThrownBy(() -> ForceNewCluster.entries(applied, List.of(), 2, 5, 13))
                .hasMessageContaining("etcdutl recover");
        assertThat(ForceNewCluster.entries(applied, List.of(change(13, ConfChangeType.ADD_NODE, 2)), 2, 5, 13))
                .hasSize(1);
    }

    private static Member member(long id) {
        return new Member(id, List.of("http://127.0.0.1:" + id), false, "m" + id, List.of());
    }

    private static Entry change(long index, ConfChangeType type, long node) {
        return new Entry(
                2,
                index,
                EntryType.CONF_CHANGE,
                ConfChangeFormat.encode(new ConfChange(0, type, node, ByteString.EMPTY)));
    }
}
