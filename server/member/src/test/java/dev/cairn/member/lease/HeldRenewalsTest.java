package dev.cairn.member.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.LeaseLimits;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.lease.Renewal;
import dev.cairn.loops.Duty;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.MemoryTables;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: a lease outlives whatever holds its renewal up, and still ends if its holder is gone. Method: a leader and a
 * follower in virtual time, with a lease of five seconds.
 */
class HeldRenewalsTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final long LEASE = 7;

    private long now;
    private boolean hasQuorum = true;
    private boolean expired;

    private final Lessor lessor = new Lessor(new MemoryTables(), new LessorOptions(1, 0), new Sink(), 0);
    private final HeldRenewals atLeader = new HeldRenewals(lessor, () -> now, SECOND);
    private final HeldRenewals atFollower = new HeldRenewals(
            new Lessor(new MemoryTables(), new LessorOptions(1, 0), ExpirySink.NONE, 0), () -> now, SECOND);
    private final Forwarding forwarding = new Forwarding();
    private final List<Duty> duties =
            List.of(atLeader.duty(() -> hasQuorum, forwarding), atFollower.duty(() -> false, forwarding));

    @BeforeEach
    void grant() throws Exception {
        lessor.promote(0, 0);
        lessor.grant(LEASE, 5, 0);
        run(2);
    }

    @Test
    void shouldEndALeaseOnTimeBesideShortDelays() throws Exception {
        while (!expired) {
            HeldRenewals.Hold roundTrip = atFollower.hold();
            run(0.375);
            roundTrip.release();
        }
        assertThat(now).isBetween(5 * SECOND, 6 * SECOND);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldStopTheClockWhileAMemberHoldsRenewals(boolean leader) throws Exception {
        HeldRenewals.Hold hold = (leader ? atLeader : atFollower).hold();
        run(20);
        hold.release();

        assertThreeSecondsAreLeft();
    }

    @Test
    void shouldStopTheClockWithoutAQuorum() throws Exception {
        hasQuorum = false;
        run(20);
        hasQuorum = true;

        assertThreeSecondsAreLeft();
    }

    @Test
    void shouldLeaveTimeToTryAgainAfterARefusal() throws Exception {
        atFollower.refused();
        run(3);

        assertThreeSecondsAreLeft();
    }

    @Test
    void shouldStopTheClockWhileTheLeaderIsPausedWhicheverThreadRunsFirst() throws Exception {
        now += 600 * SECOND;
        lessor.doWork(now);

        assertThat(lessor.timeToLive(LEASE, now).remainingSeconds()).isZero();
        assertThreeSecondsAreLeft();
    }

    @Test
    void shouldGiveARenewedLeaseNothingForAnEarlierStop() throws Exception {
        now += 20 * SECOND;
        assertThat(lessor.renew(LEASE, now).state()).isEqualTo(Renewal.State.RENEWED);

        run(4.875);
        assertThat(expired).isFalse();
        run(1);
        assertThat(expired).isTrue();
    }

    @Test
    void shouldEndALeaseHalfAMinuteLateAtWorst() throws Exception {
        var _ = atFollower.hold();
        run(32);
        assertThat(expired).isFalse();
        run(2);
        assertThat(expired).isTrue();
    }

    @Test
    void shouldHoldTheRenewalsThatAStreamCannotReadYet() throws Exception {
        List<Completion<Renewal>> waiting = new ArrayList<>();
        var streams = new KeepAliveStreams(
                (lease, then) -> waiting.add(then), forwarding, atLeader, LeaseLimits.DEFAULT, () -> now);
        int streamsBeyondTheLimit =
                2 + LeaseLimits.DEFAULT.aheadRenewalsMax() / LeaseLimits.DEFAULT.streamRenewalsMax();
        for (int i = 0; i < streamsBeyondTheLimit; i++) {
            Flood flood = new Flood();
            KeepAliveStreams.KeepAliveStream stream = streams.open(flood);
            while (flood.requested-- > 0) {
                stream.receive(LEASE + 1).complete(true);
            }
        }
        assertThat(waiting).hasSize(LeaseLimits.DEFAULT.aheadRenewalsMax() + streamsBeyondTheLimit);
        run(20);
        waiting.forEach(then -> then.complete(new Renewal(Renewal.State.RENEWED, 5)));

        assertThreeSecondsAreLeft();
    }

    /** The second renewal is done at once, but its client hears of that only after the first. */
    @Test
    void shouldHoldWhileAResponseWaitsAndRepeatARenewalOnlyOnce() throws Exception {
        Queue<Completion<Renewal>> begun = new ArrayDeque<>();
        KeepAliveStreams.KeepAliveStream stream = new KeepAliveStreams(
                        (_, then) -> begun.add(then), forwarding, atLeader, LeaseLimits.DEFAULT, () -> now)
                .open(new Flood());
        IntStream.range(0, 3).forEach(_ -> stream.receive(LEASE + 1).complete(true));
        for (int round = 0; round < 2; round++) {
            List<Completion<Renewal>> all = List.copyOf(begun);
            begun.clear();
            all.stream().skip(1).forEach(then -> then.complete(new Renewal(Renewal.State.RENEWED, 5)));
            run(10);
            all.getFirst().complete(new Renewal(Renewal.State.RENEWED, 5));
        }

        assertThat(begun).isEmpty();
        assertThreeSecondsAreLeft();
    }

    private void assertThreeSecondsAreLeft() throws Exception {
        run(2.75);
        assertThat(expired).isFalse();
        run(2);
        assertThat(expired).isTrue();
    }

    private void run(double seconds) throws Exception {
        for (long end = now + (long) (seconds * SECOND); now < end; now += atLeader.checkNanos()) {
            for (Duty duty : duties) {
                duty.doWork(now);
            }
            lessor.doWork(now);
        }
    }

    private final class Sink implements ExpirySink {
        @Override
        public boolean revoke(long lease) {
            expired = true;
            return true;
        }

        @Override
        public boolean checkpoint(long lease, long remainingTtlSeconds) {
            return false;
        }
    }

    private final class Forwarding implements LeaderLessor {
        @Override
        public void reportHeld() {
            atLeader.heldByFollower();
        }

        @Override
        public void renew(long lease, Completion<Long> completion) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void timeToLive(
                LeaseTimeToLiveRequest request, Completion<LeaseTimeToLiveResponse> completion, Runnable local) {
            throw new UnsupportedOperationException();
        }
    }

    /** A client that always has another renewal. */
    private static final class Flood implements KeepAliveStreams.Client {
        int requested;

        @Override
        public void request() {
            requested++;
        }

        @Override
        public void respond(long lease, long ttlSeconds) {}

        @Override
        public void fail(EtcdError error) {
            throw new AssertionError(error);
        }

        @Override
        public void complete() {}

        @Override
        public boolean hasLeft() {
            return false;
        }
    }
}
