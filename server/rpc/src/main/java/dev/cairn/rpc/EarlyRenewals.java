package dev.cairn.rpc;

import dev.cairn.member.api.Completion;
import dev.cairn.member.api.LeaderLessor;
import dev.cairn.member.thread.NanoClock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Forwards renewals to the leader while earlier ones of their stream are unanswered. Otherwise a follower would serve a
 * stream at one renewal per round trip, and a client with many leases would lose some when the members are busy. All
 * streams of a member share one instance. Thread-safe; never blocks.
 */
final class EarlyRenewals {
    /** Each renewal in flight takes a connection to the leader, and other requests to peers need connections too. */
    static final int IN_FLIGHT_MAX = 32;

    /** The Go client counts a TTL from the response, so a result that has waited longer would promise too much. */
    private static final long AGE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

    private final LeaderLessor leader;
    private final NanoClock clock;
    private final Semaphore permits = new Semaphore(IN_FLIGHT_MAX);

    EarlyRenewals(LeaderLessor leader, NanoClock clock) {
        this.leader = leader;
        this.clock = clock;
    }

    /** Returns a renewal that the caller must send, or null if too many are in flight. */
    @Nullable
    Early tryCreate(long lease) {
        return permits.tryAcquire() ? new Early(lease) : null;
    }

    /** One renewal, whose outcome waits for its turn. */
    final class Early {
        private final long lease;
        private final CompletableFuture<Consumer<Completion<Long>>> outcome = new CompletableFuture<>();
        private volatile long endedNanos;

        private Early(long lease) {
            this.lease = lease;
        }

        void send() {
            leader.renew(
                    lease,
                    Completion.of(
                            ttlSeconds -> end(then -> then.complete(ttlSeconds)),
                            error -> end(then -> then.fail(error))));
        }

        private void end(Consumer<Completion<Long>> result) {
            permits.release();
            endedNanos = clock.nanos();
            outcome.complete(result);
        }

        boolean isFresh() {
            return !outcome.isDone() || clock.nanos() - endedNanos < AGE_NANOS_MAX;
        }

        /** Passes on the TTL in seconds or the failure, as soon as it is known. */
        void await(Completion<Long> then) {
            var unused = outcome.thenAccept(result -> result.accept(then));
        }
    }
}
