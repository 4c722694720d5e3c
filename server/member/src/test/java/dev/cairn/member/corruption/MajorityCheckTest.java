package dev.cairn.member.corruption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.member.api.DamagedMemberException;
import dev.cairn.member.corruption.PeerHashes.Failure;
import dev.cairn.member.corruption.PeerHashes.Response;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.PeerActivity;
import dev.cairn.member.thread.Duty;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.MemoryTables;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Member 1 of three voters, with the learners 4 and 5, at revision 10 and with the hash 7. */
class MajorityCheckTest {
    private final Cluster cluster = new Cluster(new MemberIdentity(9, 1), new MemoryTables());
    private final Map<Long, List<Response>> answers = new HashMap<>();
    private final Map<Long, Long> connectedSince = new HashMap<>(Map.of(2L, 0L, 3L, 0L));
    private List<HashKv> stored = List.of();
    private boolean alarmed;
    private int requests;
    private long now;

    private final PeerActivity activity = new PeerActivity() {
        @Override
        public boolean isActive(long memberId) {
            return connectedSince.containsKey(memberId);
        }

        @Override
        public boolean isActiveSince(long memberId, long nanos) {
            return connectedSince.getOrDefault(memberId, Long.MAX_VALUE) <= nanos;
        }
    };

    private final MajorityCheck check = new MajorityCheck(
            new LocalHashes() {
                @Override
                public HashKv at(long revision) {
                    return hash(7, revision == 0 ? 10 : revision);
                }

                @Override
                public List<HashKv> compareCompactionHashes() {
                    return stored;
                }
            },
            revision -> {
                requests++;
                return answers.getOrDefault(revision, List.of());
            },
            () -> cluster.view().voters(),
            () -> alarmed);

    private final List<Duty> duties = check.duties(
            Duration.ofSeconds(60), new RepairGate(true, cluster, activity, () -> now)::isOpen, Runnable::run, 0);

    @BeforeEach
    void addMembers() {
        for (long id = 1; id <= 5; id++) {
            cluster.add(new Member(id, List.of("http://127.0.0.1:" + id), id > 3, "m" + id, List.of()));
        }
    }

    @Test
    void shouldYieldOnlyToAQuorumOfVotersWithOneComparableHash() {
        HashKv own = hash(7, 10);
        HashKv other = hash(8, 10);
        HashKv compactedElsewhere = new HashKv(8, 5, 10, 10);
        for (List<Response> some : List.of(
                List.of(peer(2, own), peer(3, own)),
                List.of(peer(2, other), peer(3, hash(9, 10))),
                List.of(peer(2, other), Response.failed(3, List.of(), Failure.UNREACHABLE)),
                List.of(peer(2, other), peer(3, own), peer(4, other), peer(5, other)),
                List.of(peer(2, compactedElsewhere), peer(3, compactedElsewhere)))) {
            assertThat(check.isOutvoted(own, some)).as(some.toString()).isFalse();
        }
        assertThat(check.isOutvoted(own, List.of(peer(2, other), peer(3, other), peer(4, own))))
                .isTrue();
    }

    @Test
    void shouldCompareEachCompactionOnceAndStopOnlyBesideAQuorum() throws Exception {
        stored = List.of(hash(7, 10));
        answers.put(10L, List.of(peer(2, hash(8, 10)), peer(3, hash(8, 10))));
        connectedSince.remove(3L);
        pass(300);
        assertThat(requests).isOne();

        connectedSince.put(3L, now);
        pass(4);
        assertThatThrownBy(() -> pass(1))
                .isInstanceOf(DamagedMemberException.class)
                .hasMessageContaining("the hash at revision 10 is 7, but the majority has 8");
    }

    @Test
    void shouldCompareDuringAnAlarmUntilAMajorityHasAnswered() throws Exception {
        pass(100);
        assertThat(requests).isZero();
        alarmed = true;
        pass(1);
        assertThat(requests).isOne();
        answers.put(10L, List.of(peer(2, hash(7, 10))));
        pass(600);
        assertThat(requests).isEqualTo(2);
    }

    @Test
    void shouldFindThatItHasRevisionsThatNobodyWrote() {
        List<Response> behind = List.of(
                Response.failed(2, List.of(), Failure.FUTURE_REVISION),
                Response.failed(3, List.of(), Failure.FUTURE_REVISION));
        answers.put(0L, List.of(peer(2, hash(7, 6)), peer(3, hash(7, 6))));
        assertThat(check.isOutvoted(hash(7, 10), behind)).isFalse();
        answers.put(0L, List.of(peer(2, hash(8, 6)), peer(3, hash(8, 6))));
        assertThat(check.isOutvoted(hash(7, 10), behind)).isTrue();
        assertThatThrownBy(() -> pass(5)).hasMessageContaining("the hash at revision 6 is 7");
    }

    @Test
    void shouldLetMembersStopOneAfterTheOther() {
        Cluster ofSecond = new Cluster(new MemberIdentity(9, 2), new MemoryTables());
        cluster.view().members().forEach(ofSecond::add);
        connectedSince.put(1L, 0L);
        now = TimeUnit.SECONDS.toNanos(6);
        assertThat(new RepairGate(true, cluster, activity, () -> now).isOpen()).isTrue();
        assertThat(new RepairGate(true, ofSecond, activity, () -> now).isOpen()).isFalse();
        assertThat(new RepairGate(false, cluster, activity, () -> now).isOpen()).isFalse();
    }

    private void pass(int seconds) throws Exception {
        for (int i = 0; i < seconds; i++) {
            now += TimeUnit.SECONDS.toNanos(1);
            for (Duty duty : duties) {
                duty.doWork(now);
            }
        }
    }

    private static HashKv hash(int hash, long revision) {
        return new HashKv(hash, 2, revision, revision);
    }

    private static Response peer(long id, HashKv hash) {
        return Response.of(id, List.of(), hash);
    }
}
