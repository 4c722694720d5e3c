package dev.cairn.member.apply;

import static dev.cairn.member.apply.ApplyFixture.grant;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.EntrySettings;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.Table;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseCheckpoint;
import dev.cairn.proto.etcdserverpb.LeaseCheckpointRequest;
import dev.cairn.proto.leasepb.Lease;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Goal: the settings of the proposer decide what an entry stores. Method: a member with a minimum TTL of 2 s and room
 * for one learner applies the entries of members with other settings, and those of etcd, which name none.
 */
class EntrySettingsTest {
    private final ApplyFixture member = new ApplyFixture();

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    void shouldStoreTheTtlThatTheProposerHasDecided() throws IOException {
        member.apply(proposed(grant(1, 0), 1));
        member.apply(proposed(grant(2, 0), 8));
        member.apply(proposed(grant(3, 60), 8));
        member.apply(grant(4, 0));
        assertThat(storedTtls()).containsExactly(1L, 8L, 60L, 2L);
    }

    @Test
    void shouldKeepTheStoredTtlAtACheckpoint() throws IOException {
        member.apply(proposed(grant(1, 1), 1));
        member.apply(InternalRaftRequest.newBuilder()
                .setLeaseCheckpoint(LeaseCheckpointRequest.newBuilder()
                        .addCheckpoints(LeaseCheckpoint.newBuilder().setID(1).setRemainingTTL(1))));
        assertThat(storedTtls()).containsExactly(1L);
    }

    @Test
    void shouldLimitLearnersByTheProposersSetting() {
        addLearner(2, proposed(learner(2), 0));
        addLearner(3, proposed(learner(3), 2));
        addLearner(4, learner(4));
        addLearner(5, proposed(learner(5), 2));
        addLearner(6, proposed(learner(6), 2));
        assertThat(new Cluster(new MemberIdentity(1, 1), member.store).view().members())
                .extracting(Member::id)
                .containsExactly(3L, 5L);
        assertThat(member.store.get(Table.MEMBERS, ByteString.copyFromUtf8("3")))
                .isEqualTo(learner(3));
    }

    private static InternalRaftRequest.Builder proposed(InternalRaftRequest.Builder request, long ttlSecondsMin) {
        new EntrySettings(1, ttlSecondsMin).writeInto(request);
        return request;
    }

    private static ByteString proposed(ByteString context, int learnersMax) {
        return new EntrySettings(learnersMax, 2).writeInto(ConfChangeType.ADD_LEARNER_NODE, context);
    }

    private static ByteString learner(long id) {
        return MemberFormat.encode(new Member(id, List.of("http://127.0.0.1:" + id), true, "", List.of()));
    }

    private void addLearner(long id, ByteString context) {
        var change = new ConfChange(id, ConfChangeType.ADD_LEARNER_NODE, id, context);
        member.index++;
        member.applier.apply(
                new Entry(ApplyFixture.TERM, member.index, EntryType.CONF_CHANGE, ConfChangeFormat.encode(change)));
    }

    private List<Long> storedTtls() throws IOException {
        List<ByteString> rows = new ArrayList<>();
        member.store.forEach(Table.LEASE, (key, value) -> rows.add(value));
        List<Long> ttls = new ArrayList<>();
        for (ByteString row : rows) {
            ttls.add(Lease.parseFrom(row).getTTL());
        }
        return ttls;
    }
}
