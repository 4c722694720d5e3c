package dev.cairn.member.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.LeaseException;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.lease.Renewal;
import dev.cairn.mvcc.MemoryTables;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LeaseRoleTest {
    private static final long LEASE = 1;

    private static final long ELECTION_TIMEOUT = 1000;

    private final Quorum quorum = new Quorum();
    private final Lessor lessor = new Lessor(new MemoryTables(), LessorOptions.forElection(10, 100), quorum, 0);
    private int wakes;
    private final LeaseRole role = new LeaseRole(lessor, ELECTION_TIMEOUT, () -> this.wakes++);

    @BeforeEach
    void grant() throws Exception {
        lessor.grant(LEASE, 60, 0);
    }

    @Test
    void shouldRenewOnlyAfterAnEntryOfItsOwnTerm() {
        role.applied(3);
        role.lead(4);
        role.doWork(0);
        assertThat(renewal()).as("entries of earlier terms may follow").isEqualTo(Renewal.State.NOT_PRIMARY);

        int before = wakes;
        role.applied(4);
        assertThat(wakes).isEqualTo(before + 1);
        role.applied(4);
        assertThat(wakes).as("once a term").isEqualTo(before + 1);
        role.doWork(0);
        assertThat(renewal()).isEqualTo(Renewal.State.RENEWED);
    }

    @Test
    void shouldStartAgainInEachTerm() {
        role.lead(4);
        role.applied(4);
        role.doWork(0);
        role.stepDown();
        assertThat(renewal()).as("before the lessor is demoted").isEqualTo(Renewal.State.NOT_PRIMARY);
        role.doWork(0);
        assertThat(renewal()).isEqualTo(Renewal.State.NOT_PRIMARY);

        role.lead(6);
        role.doWork(0);
        assertThat(renewal()).isEqualTo(Renewal.State.NOT_PRIMARY);
        role.applied(6);
        role.doWork(0);
        assertThat(renewal()).isEqualTo(Renewal.State.RENEWED);
    }

    @Test
    void shouldDemoteWhenLeadershipWasLostAndRegained() {
        role.lead(4);
        role.applied(4);
        role.doWork(0);
        role.stepDown();
        role.lead(6);
        role.doWork(0);
        assertThat(renewal())
                .as("what was granted in term 5 is not applied yet")
                .isEqualTo(Renewal.State.NOT_PRIMARY);
    }

    @Test
    void shouldConfirmLeadershipAfterAPause() throws Exception {
        role.lead(4);
        role.applied(4);
        quorum.answers = false;
        role.doWork(0);
        assertThat(renewal(0)).as("elected, but perhaps long ago").isEqualTo(Renewal.State.NOT_PRIMARY);
        quorum.answers = true;
        assertThat(renewal(0)).isEqualTo(Renewal.State.RENEWED);

        quorum.answers = false;
        for (long now = 0; now <= 5 * ELECTION_TIMEOUT; now += ELECTION_TIMEOUT / 4) {
            role.doWork(now);
            assertThat(renewal(now)).as("no question while the process runs").isEqualTo(Renewal.State.RENEWED);
        }

        long awake = 7 * ELECTION_TIMEOUT;
        assertThat(renewal(awake)).isEqualTo(Renewal.State.NOT_PRIMARY);
        assertThat(quorum.askedSince).isEqualTo(awake);
        assertThatThrownBy(() -> lessor.timeToLive(LEASE, awake)).isInstanceOf(LeaseException.class);
        role.doWork(awake + 1);
        assertThat(renewal(awake + 1)).as("running again proves nothing").isEqualTo(Renewal.State.NOT_PRIMARY);
        assertThat(quorum.askedSince).isEqualTo(awake);

        quorum.answers = true;
        assertThat(renewal(awake + 2)).isEqualTo(Renewal.State.RENEWED);
        quorum.answers = false;
        assertThat(renewal(awake + 3)).isEqualTo(Renewal.State.RENEWED);
    }

    @Test
    void shouldTickWhileItLeads() {
        assertThat(role.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
        role.lead(4);
        role.applied(4);
        role.doWork(0);
        assertThat(role.nextDeadlineNanos()).isPositive().isLessThan(ELECTION_TIMEOUT / 4);
    }

    private Renewal.State renewal() {
        return renewal(0);
    }

    private Renewal.State renewal(long now) {
        return lessor.renew(LEASE, now).state();
    }

    /** Confirms leadership or does not respond. No lease expires in these tests. */
    private static final class Quorum implements ExpirySink {
        boolean answers = true;
        long askedSince;

        @Override
        public boolean isConfirmedSince(long nanos) {
            askedSince = nanos;
            return answers;
        }

        @Override
        public boolean revoke(long lease) {
            throw new AssertionError();
        }

        @Override
        public boolean checkpoint(long lease, long remainingTtlSeconds) {
            throw new AssertionError();
        }

        @Override
        public long roomAtNanos() {
            return Long.MAX_VALUE;
        }
    }
}
