package dev.cairn.member.apply;

import static dev.cairn.member.apply.ApplyFixture.QUOTA_BYTES;
import static dev.cairn.member.apply.ApplyFixture.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.Replica;
import dev.cairn.member.request.FakeStatus;
import dev.cairn.member.stop.StopException;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.PutResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Goal: a replica raises no alarm, and stops only for a fault of its own. Method: the test sets the size of the store
 * and the clock, and decides whether the replica has caught up.
 */
class ReplicaGuardTest {
    private static final long SELF = 2;
    private static final long VOTER = 1;

    private boolean compacting;
    private boolean caughtUp = true;
    private @Nullable Exception snapshotFailure;
    private long nanos;

    private final ApplyFixture member = new ApplyFixture(fixture -> new BackendQuota(
            QUOTA_BYTES, () -> fixture.bytesInUse, () -> 0, Long.MAX_VALUE, () -> compacting, missing -> false));
    private final Cluster cluster = new Cluster(new MemberIdentity(9, SELF), member.store);
    private final FakeStatus status = new FakeStatus();
    private final Replica replica = new Replica(
            cluster,
            status,
            read -> {
                if (caughtUp) {
                    read.complete(1L);
                }
            },
            Duration.ofSeconds(5),
            () -> nanos);
    private final ReplicaGuard guard = new ReplicaGuard(replica, member.quota, member.alarms, () -> snapshotFailure);

    @BeforeEach
    void fill() {
        status.learner = true;
        member.quota.setRoleSource(replica::isActive);
        member.bytesInUse = 2 * QUOTA_BYTES;
    }

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    void shouldStopWithoutAnAlarmIfTheVotersAcceptMore() throws Exception {
        assertThat(member.quota.hasRoomFor(put("k", "v"))).isTrue();
        assertThat(member.apply(put("k", "v"))).isInstanceOf(PutResponse.class);
        assertThat(member.noSpaceAlarmsProposed).isZero();
        assertStops("give it their --quota-backend-bytes");
    }

    @Test
    void shouldGoOnIfTheVotersAreFullToo() throws Exception {
        member.apply(put("k", "v"));
        run(2);
        member.alarms.activate(Alarms.of(VOTER, AlarmType.NOSPACE_VALUE));
        run(60);
        member.alarms.deactivate(Alarms.of(VOTER, AlarmType.NOSPACE_VALUE));
        run(60);

        // An alarm that is disarmed between two checks counts as well.
        member.apply(put("k", "v"));
        run(2);
        member.alarms.activate(Alarms.of(VOTER, AlarmType.NOSPACE_VALUE));
        member.alarms.deactivate(Alarms.of(VOTER, AlarmType.NOSPACE_VALUE));
        run(60);
    }

    @Test
    void shouldGoOnIfVotersWithTheSameQuotaMayStillHaveRoom() throws Exception {
        member.bytesInUse = QUOTA_BYTES + QUOTA_BYTES / 10;
        member.apply(put("k", "v"));
        run(60);
    }

    @Test
    void shouldWaitForACompactionThatIsStillInTheLog() throws Exception {
        caughtUp = false;
        member.apply(put("k", "v"));
        run(60);
        caughtUp = true;
        compacting = true;
        run(60);
        compacting = false;
        member.bytesInUse = 0;
        run(60);
    }

    @Test
    void shouldStopIfItsFileCannotShrink() throws Exception {
        member.bytesInUse = 0;
        member.quota.fileTooLarge(true);
        member.apply(put("k", "v"));
        assertThat(member.noSpaceAlarmsProposed).isZero();
        assertStops("add disk space");
    }

    @Test
    void shouldStopIfItCannotStoreSnapshots() throws Exception {
        snapshotFailure = new IOException("no space left on device");
        assertStops("no space left on device");
    }

    @Test
    void shouldStopIfItsDataDiffers() throws Exception {
        guard.differs();
        assertStops("its keys differ");
    }

    @Test
    void shouldRaiseTheAlarmAndGoOnAsAVoter() throws Exception {
        cluster.add(new Member(SELF, List.of("http://127.0.0.1:2"), false, "", List.of()));
        snapshotFailure = new IOException("no space left on device");
        member.apply(put("k", "v"));
        assertThat(member.noSpaceAlarmsProposed).isOne();
        run(60);
    }

    private void assertStops(String reason) {
        assertThatThrownBy(() -> run(6)).isInstanceOf(StopException.class).hasMessageContaining(reason);
    }

    private void run(int seconds) throws StopException {
        for (int i = 0; i < seconds; i++) {
            nanos += Duration.ofSeconds(1).toNanos();
            replica.probe();
            guard.check(nanos);
        }
    }
}
