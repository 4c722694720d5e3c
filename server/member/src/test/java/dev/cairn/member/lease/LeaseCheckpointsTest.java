package dev.cairn.member.lease;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.lease.Checkpoint;
import dev.cairn.lease.LeaseException;
import dev.cairn.lease.LeaseLimits;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.mvcc.MemoryTables;
import dev.cairn.proto.etcdserverpb.LeaseCheckpoint;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Goal: a change of leader keeps the remaining TTL of a long lease, unless a renewal may have been missed. */
class LeaseCheckpointsTest {
    private static final long LEASE = 1;
    private static final long TTL = 3600;
    private static final long INTERVAL = 300;
    private static final long ELAPSED = INTERVAL + 1;

    private final MemoryTables tables = new MemoryTables();
    private final List<LeaseCheckpoint> log = new ArrayList<>();
    private long now;
    private Member member = new Member(1, false);

    /** One process of the member, on the tables that earlier ones have left. */
    private final class Member {
        final Lessor lessor;
        final LeaseRole role;

        Member(long appliedTerm, boolean checkpointsLast) {
            LeaseExpiry expiry = new LeaseExpiry(
                    LeaseLimits.DEFAULT,
                    checkpointsLast,
                    (request, completion) ->
                            log.addAll(request.getLeaseCheckpoint().getCheckpointsList()),
                    () -> true,
                    () -> member.role.promotedTerm(),
                    () -> {},
                    () -> now,
                    revocation -> {});
            lessor = new Lessor(tables, new LessorOptions(1, INTERVAL), expiry, now);
            lessor.restore();
            role = new LeaseRole(lessor, appliedTerm, 0, () -> {}, () -> now);
        }
    }

    @BeforeEach
    void grant() throws LeaseException {
        member.lessor.grant(LEASE, TTL, now);
    }

    @Test
    void shouldKeepTheRemainingTtlThroughSeveralTermsAndRestarts() throws LeaseException {
        lead(2);
        pass(ELAPSED);
        for (long term = 3; term < 6; term++) {
            member = new Member(term - 1, false);
            lead(term);
            assertThat(remaining()).isEqualTo(TTL - ELAPSED);
            pass(1);
        }
    }

    @Test
    void shouldHideTheCheckpointFromEtcd() {
        lead(2);
        pass(ELAPSED);
        assertThat(log)
                .singleElement()
                .extracting(LeaseCheckpoint::getRemainingTTL)
                .isEqualTo(0L);
    }

    @Test
    void shouldGrantTheFullTtlAfterALeaderThatIgnoresCheckpoints() throws LeaseException {
        lead(2);
        pass(ELAPSED);
        member.role.applied(3);
        lead(4);
        assertThat(remaining()).isEqualTo(TTL);

        member = new Member(4, false);
        lead(5);
        assertThat(remaining()).as("the row still has the outdated checkpoint").isEqualTo(TTL);
    }

    @Test
    void shouldKeepEtcdsKindForAnyNumberOfTerms() throws LeaseException {
        member = new Member(1, true);
        lead(2);
        pass(ELAPSED);
        assertThat(log)
                .singleElement()
                .extracting(LeaseCheckpoint::getRemainingTTL)
                .isEqualTo(TTL - ELAPSED);
        member.role.applied(3);
        lead(4);
        assertThat(remaining()).isEqualTo(TTL - ELAPSED);
    }

    private void lead(long term) {
        member.role.stepDown();
        member.role.doWork(now);
        member.role.lead(term);
        member.role.applied(term);
        member.role.doWork(now);
    }

    /** Lets time pass, and applies what the leader has proposed last. */
    private void pass(long seconds) {
        now += SECONDS.toNanos(seconds);
        member.role.doWork(now);
        LeaseCheckpoint last = log.get(log.size() - 1);
        member.lessor.checkpoint(last.getID(), Checkpoint.of(last.getRemainingTTL(), last.getUnknownFields()), now);
    }

    private long remaining() throws LeaseException {
        return member.lessor.timeToLive(LEASE, now).remainingSeconds();
    }
}
