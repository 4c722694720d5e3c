package dev.cairn.member.repair;

import dev.cairn.member.api.MemberStatus;
import dev.cairn.member.corruption.PeerHashes;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.store.MvccStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Compares this member's store with those of the connected voters. Thread-safe; never blocks. */
public final class HashComparison {
    /** How long a peer may take to read its whole store. */
    public static final Duration LIMIT = Duration.ofMinutes(5);

    static final Refusal PENDING = Obstacle.COMPARING_HASHES.with();

    private static final int LAGGING_MAX = 10;

    private final MvccStore store;
    private final MemberStatus status;
    private final LongFunction<PeerHashes> voters;
    private final Executor executor;
    private final NanoClock clock;
    private @Nullable Refusal difference = PENDING;
    private long expiresNanos;
    private boolean running;

    /** This member's hash in the last comparison, if that had no result. */
    private @Nullable HashKv undecided;

    /** In how many comparisons in a row a voter has not reached the revision. */
    private int lagging;

    /** @param voters asks the other connected voters, except for the one with this ID */
    public HashComparison(
            MvccStore store, MemberStatus status, LongFunction<PeerHashes> voters, Executor executor, NanoClock clock) {
        this.store = store;
        this.status = status;
        this.voters = voters;
        this.executor = executor;
        this.clock = clock;
        expiresNanos = clock.nanos();
    }

    /**
     * Why the stores are not known to be equal; null if they are. Starts a comparison unless there is a recent one.
     *
     * @param repairedId the member under repair, which is not asked: reading its damage would end it
     */
    public synchronized @Nullable Refusal difference(long repairedId) {
        if (!running && clock.nanos() - expiresNanos >= 0) {
            running = true;
            difference = difference == null ? PENDING : difference;
            try {
                executor.execute(() -> run(voters.apply(repairedId)));
            } catch (RejectedExecutionException e) {
                // The member is stopping.
                running = false;
            }
        }
        return difference;
    }

    private void run(PeerHashes others) {
        long begunNanos = clock.nanos();
        Refusal found;
        try {
            found = compare(others);
        } catch (KvException | RuntimeException e) {
            // The store has moved on, or has failed and reported that itself.
            found = PENDING;
        }
        long now = clock.nanos();
        synchronized (this) {
            difference = found;
            // Comparisons take at most a tenth of the time.
            expiresNanos = now + TimeUnit.SECONDS.toNanos(PENDING.equals(found) ? 1 : 10) + 9 * (now - begunNanos);
            running = false;
        }
    }

    /** A new hash at each attempt might always be too new for a voter, or be compacted before the voter is asked. */
    private HashKv ownHash() throws KvException {
        HashKv last = undecided;
        if (last != null && lagging > 0) {
            return last;
        }
        // Members keep the hashes of their latest compactions, which cover all keys up to that revision.
        List<HashKv> kept = store.compactionHashes();
        HashKv newest = kept.isEmpty() ? null : kept.get(kept.size() - 1);
        return last != null && newest != null && newest.hashRevision() > last.hashRevision() ? newest : store.hashKv(0);
    }

    private @Nullable Refusal compare(PeerHashes others) throws KvException {
        HashKv own = ownHash();
        int lagged = lagging;
        lagging = 0;
        undecided = own;
        long revision = own.hashRevision();
        // For a compacted revision, a peer would return the hash from before that compaction.
        long asked = revision == own.compactRevision() ? 0 : revision;
        List<PeerHashes.Response> responses = others.at(asked);
        for (PeerHashes.Response voter : responses) {
            HashKv hash = voter.hash();
            String member = MemberIdentity.hex(voter.memberId());
            if (voter.failure() == PeerHashes.Failure.FUTURE_REVISION) {
                lagging = lagged + 1;
                return lagged < LAGGING_MAX ? PENDING : Obstacle.VOTER_LAGS.with(member, revision);
            }
            if (hash == null
                    || hash.compactRevision() != own.compactRevision()
                    || (asked == 0 && hash.currentRevision() != revision)) {
                return PENDING;
            }
            if (hash.hash() != own.hash()) {
                undecided = null;
                return Obstacle.HASHES_DIFFER.with(revision, member);
            }
        }
        undecided = null;
        return responses.isEmpty() && status.isLearner() ? PENDING : null;
    }
}
