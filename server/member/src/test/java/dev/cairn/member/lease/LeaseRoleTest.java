package dev.cairn.member.lease;

import static org.assertj.core.api.Assertions.assertThat;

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

    private static final long SECOND = 1_000_000_000;
    private static final long ELECTION_TIMEOUT = SECOND;

    private final Lessor lessor =
            new Lessor(new MemoryTables(), LessorOptions.forElection(10, 100), ExpirySink.NONE, 0);
    private int wakes;
    private long now;
    private final LeaseRole role = new LeaseRole(lessor, 0, ELECTION_TIMEOUT, () -> this.wakes++, () -> this.now);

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
    void shouldCountFromThePromotionWhenItsTurnBeganBeforeTheElection() throws LeaseException {
        now = 10 * SECOND;
        role.lead(4);
        role.applied(4);
        role.doWork(0);

        assertThat(lessor.timeToLive(LEASE, now).remainingSeconds()).isEqualTo(61);
    }

    private Renewal.State renewal() {
        return lessor.renew(LEASE, now).state();
    }
}
