package dev.cairn.member.loop;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.request.Completion;
import dev.cairn.proto.EtcdError;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Goal: each linearizable read is completed exactly once, with an index or an error. Method: the test plays the part of
 * the Raft loop.
 */
class ReadIndexQueueTest {
    private static final long TIMEOUT_MILLIS = 7000;
    private static final int QUEUED_MAX = 20_000;

    private final StatusBoard status = new StatusBoard(1, () -> 0, NanoClock.SYSTEM);
    private final List<Long> granted = new ArrayList<>();
    private final List<EtcdError> errors = new ArrayList<>();
    private int wakes;
    private Executor executor = Runnable::run;
    private final ReadIndexQueue reads = new ReadIndexQueue(
            LoopLimits.forHeap(1L << 30),
            status,
            new RequestIds(1, 0),
            TIMEOUT_MILLIS,
            () -> executor,
            ReadIndexListener.NONE,
            this::wake,
            NanoClock.SYSTEM);
    private final long now = System.nanoTime();

    @Test
    void shouldAnswerOneBatchOnceItsIndexIsApplied() {
        await(3);
        ByteString round = ask();
        await(1);
        reads.granted(round, 10);
        reads.applied(9);
        assertThat(granted).isEmpty();
        reads.applied(10);

        assertThat(granted).containsExactly(10L, 10L, 10L);
        assertThat(reads.roundToAsk(now))
                .as("the round of the one that came later")
                .isNotEqualTo(round);
    }

    @Test
    void shouldRepeatARoundWithANewContextAndAcceptEitherResponse() {
        await(1);
        ByteString first = ask();
        ByteString second = reads.roundToAsk(now + TimeUnit.SECONDS.toNanos(1));
        assertThat(second).isNotNull().isNotEqualTo(first);
        reads.granted(first, 10);
        await(1);
        ask();
        reads.granted(Objects.requireNonNull(second), 10);
        reads.applied(10);

        assertThat(granted).as("not the read of the next round").containsExactly(10L);
    }

    @Test
    void shouldAnswerOnTheExecutorOfTheCaller() {
        List<Runnable> one = new ArrayList<>();
        List<Runnable> other = new ArrayList<>();
        executor = one::add;
        await(2);
        executor = other::add;
        await(1);
        executor = task -> {
            throw new RejectedExecutionException();
        };
        await(1);
        reads.granted(ask(), 10);
        reads.applied(10);

        assertThat(errors).as("whose executor rejects the task").containsExactly(EtcdError.TOO_MANY_REQUESTS);
        assertThat(granted).isEmpty();
        assertThat(one).as("those that came together").hasSize(1);
        one.forEach(Runnable::run);
        assertThat(granted).containsExactly(10L, 10L);
        other.forEach(Runnable::run);
        assertThat(granted).containsExactly(10L, 10L, 10L);
    }

    @Test
    void shouldFailReadsWhenTheLeaderChanges() {
        await(2);
        ByteString round = ask();
        await(1);
        reads.leaderChanged();

        assertThat(errors).containsExactly(EtcdError.LEADER_CHANGED, EtcdError.LEADER_CHANGED);
        reads.granted(round, 10);
        reads.applied(10);
        assertThat(granted).as("an answer that comes too late").isEmpty();
        reads.granted(ask(), 11);
        reads.applied(11);
        assertThat(granted).as("who had not been asked for yet").containsExactly(11L);
    }

    @Test
    void shouldTimeOutWithoutAResponseOrAnAppliedIndex() {
        await(1);
        ByteString round = ask();
        long late = now + TimeUnit.MILLISECONDS.toNanos(2 * TIMEOUT_MILLIS);
        reads.expire(now);
        assertThat(errors).isEmpty();
        reads.expire(late);
        assertThat(errors).containsExactly(EtcdError.TIMEOUT);

        await(1);
        ByteString next = ask();
        assertThat(next).isNotEqualTo(round);
        reads.granted(next, 10);
        reads.expire(late);
        assertThat(errors).containsExactly(EtcdError.TIMEOUT, EtcdError.TIMEOUT);
        reads.applied(10);
        assertThat(granted).isEmpty();
    }

    @Test
    void shouldRefuseReadsBeyondTheBound() {
        await(QUEUED_MAX + 5);

        assertThat(errors).hasSize(5).containsOnly(EtcdError.TOO_MANY_REQUESTS);
        reads.granted(ask(), 1);
        reads.applied(1);
        assertThat(granted).hasSize(QUEUED_MAX);
        await(1);
        assertThat(errors).as("there is room again").hasSize(5);
    }

    @Test
    void shouldCountGrantedReadsTowardsTheBoundAndExpireThemAll() {
        for (int round = 0; round < 100; round++) {
            await(QUEUED_MAX / 100);
            reads.granted(ask(), 10);
        }
        await(1);
        assertThat(errors).containsExactly(EtcdError.TOO_MANY_REQUESTS);

        errors.clear();
        reads.expire(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS));
        assertThat(errors).hasSize(QUEUED_MAX).containsOnly(EtcdError.TIMEOUT);
        await(1);
        assertThat(errors).as("there is room again").hasSize(QUEUED_MAX);
    }

    @Test
    void shouldFailPendingReadsWhenStopped() {
        await(1);
        reads.granted(ask(), 10);
        await(1);
        ask();
        await(1);
        reads.refuse();
        await(1);
        assertThat(errors).as("what comes later").containsExactly(EtcdError.STOPPED);
        reads.expire(now);
        reads.applied(10);
        reads.stop();

        assertThat(errors).hasSize(4).containsOnly(EtcdError.STOPPED);
        assertThat(granted).isEmpty();
    }

    @Test
    void shouldWakeTheLoopOnlyWhenItCanAskForARound() {
        await(1);
        assertThat(wakes).isEqualTo(1);
        ByteString round = ask();
        await(3);
        assertThat(wakes).as("while a round is under way").isEqualTo(1);
        reads.granted(round, 10);
        await(1);
        assertThat(wakes).as("after its end").isEqualTo(2);
        ask();
        reads.leaderChanged();
        await(1);
        assertThat(wakes).as("after it was given up").isEqualTo(3);
    }

    @Test
    void shouldFailAbandonedReadsOnceAtTheNextTickWhereverTheyWait() {
        awaitAbandonedAndWanted();
        reads.granted(ask(), 10);
        awaitAbandonedAndWanted();
        ByteString round = ask();
        awaitAbandonedAndWanted();

        reads.expire(now);
        assertThat(errors).hasSize(3).containsOnly(EtcdError.REQUEST_CANCELED);

        reads.granted(round, 11);
        reads.applied(11);
        reads.stop();
        assertThat(granted).containsExactly(10L, 11L);
        assertThat(errors).hasSize(4).endsWith(EtcdError.STOPPED);
        assertThat(reads.size()).isZero();
    }

    private void awaitAbandonedAndWanted() {
        reads.await(Completion.of(granted::add, errors::add, () -> true));
        await(1);
    }

    private void wake() {
        wakes++;
    }

    private ByteString ask() {
        return Objects.requireNonNull(reads.roundToAsk(now), "no round is due");
    }

    private void await(int count) {
        for (int i = 0; i < count; i++) {
            reads.await(Completion.of(granted::add, errors::add));
        }
    }
}
