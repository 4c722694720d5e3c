package dev.cairn.lease;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.mvcc.MemoryTables;
import org.junit.jupiter.api.Test;

/** Nothing takes back the time that an acknowledged renewal has promised, here or at a predecessor. */
class RenewalPromiseTest {
    private static final long LEASE = 1;
    private static final long TTL = 60;
    private static final long INTERVAL = 10;

    private final RecordingSink sink = new RecordingSink();

    @Test
    void shouldKeepTheExtensionOfAPromotion() throws LeaseException {
        Lessor lessor = lessor(0, 1);
        lessor.promote(at(0), at(5));

        assertThat(lessor.renew(LEASE, at(1)).state()).isEqualTo(Renewal.State.RENEWED);
        assertThat(lessor.timeToLive(LEASE, at(0)).remainingSeconds()).isEqualTo(5 + TTL);
    }

    @Test
    void shouldKeepTheExtensionButNotTheSpreadOfManyLeases() throws LeaseException {
        int count = 5 * Lessor.SPREAD_PER_SECOND;
        Lessor lessor = lessor(0, count);
        lessor.promote(at(0), at(5));

        for (long lease = 1; lease <= count; lease++) {
            lessor.renew(lease, at(1));
            assertThat(lessor.timeToLive(lease, at(0)).remainingSeconds()).isEqualTo(5 + TTL);
        }
        lessor.doWork(at(5 + TTL + 1));
        assertThat(sink.revocations).hasSize(count);
    }

    @Test
    void shouldKeepALaterRenewalThatOvertookAnEarlierOne() throws LeaseException {
        Lessor lessor = lessor(0, 1);
        lessor.promote(at(0), 0);
        lessor.renew(LEASE, at(20));
        lessor.renew(LEASE, at(10));

        assertThat(lessor.timeToLive(LEASE, at(20)).remainingSeconds()).isEqualTo(TTL);
    }

    @Test
    void shouldClearACheckpointThatIsProposedButNotApplied() throws LeaseException {
        Lessor lessor = lessor(INTERVAL, 1);
        lessor.promote(at(0), 0);
        lessor.doWork(at(INTERVAL + 1));
        assertThat(sink.checkpoints).hasSize(1);

        assertThat(lessor.renew(LEASE, at(INTERVAL + 2)).state()).isEqualTo(Renewal.State.CHECKPOINTED);
        lessor.checkpoint(LEASE, Checkpoint.lasting(0), at(INTERVAL + 2));
        assertThat(lessor.renew(LEASE, at(INTERVAL + 2)).state()).isEqualTo(Renewal.State.RENEWED);
    }

    @Test
    void shouldClearTheCheckpointOfAnotherLeaderWithoutMakingCheckpoints() throws LeaseException {
        Lessor lessor = lessor(0, 1);
        lessor.checkpoint(LEASE, Checkpoint.lasting(5), at(0));
        lessor.promote(at(0), 0);

        assertThat(lessor.renew(LEASE, at(1)).state()).isEqualTo(Renewal.State.CHECKPOINTED);
    }

    private Lessor lessor(long checkpointIntervalSeconds, int leases) throws LeaseException {
        Lessor lessor = new Lessor(new MemoryTables(), new LessorOptions(2, checkpointIntervalSeconds), sink, 0);
        for (long lease = 1; lease <= leases; lease++) {
            lessor.grant(lease, TTL, 0);
        }
        return lessor;
    }

    private static long at(long seconds) {
        return SECONDS.toNanos(seconds);
    }
}
