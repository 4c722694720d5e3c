package dev.cairn.supervisor.replacement;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.corruption.PeerHashes;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.store.StoreExports;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Refusal;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Compares the hash of this member's store with those of the connected voters. Thread-safe; never blocks. */
public final class HashComparison {
    /** How long a peer may take to read its whole store. */
    public static final Duration LIMIT = Duration.ofMinutes(5);

    static final Refusal PENDING = Obstacle.COMPARING_HASHES.with();

    private static final int LAGGING_MAX = 10;

    private final StoreExports store;
    private final MemberStatus status;
    private final LongFunction<PeerHashes> voters;
    private final Executor executor;
    private final NanoClock clock;

    @GuardedBy("this")
    private @Nullable Refusal difference = PENDING;

    @GuardedBy("this")
    private long expiresNanos;

    @GuardedBy("this")
    private boolean running;

    /** This member's hash in the last comparison, if that comparison reached no result; otherwise null. */
    private @Nullable HashKv undecided;

    /** The number of consecutive comparisons in which a voter had not yet reached the revision. */
    private int lagging;

    /**
     * @param voters given a member ID, returns a way to ask the other connected voters except that member
     */
    public HashComparison(
            StoreExports store,
            MemberStatus status,
            LongFunction<PeerHashes> voters,
            Executor executor,
            NanoClock clock) {
        this.store = store;
        this.status = status;
        this.voters = voters;
        this.executor = executor;
        this.clock = clock;
        expiresNanos = clock.nanos();
    }

    /**
     * Returns null if the stores are known to be equal, and otherwise the reason to wait. Starts a comparison in the
     * background unless there is a recent result.
     *
     * @param repairedId the member under repair. It is not asked, because reading its damaged store would stop it.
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
            // Try again later. Either a compaction has overtaken the hash, or the store has failed and has reported
            // that itself.
            found = PENDING;
        }
        long now = clock.nanos();
        synchronized (this) {
            difference = found;
            // Pause for nine times the duration, so that comparisons take at most a tenth of the time.
            expiresNanos = now + TimeUnit.SECONDS.toNanos(PENDING.equals(found) ? 1 : 10) + 9 * (now - begunNanos);
            running = false;
        }
    }

    /**
     * Chooses the hash to compare. A fresh hash at every attempt might never succeed: a lagging voter would never have
     * reached its revision, and frequent compactions would discard it before the voters are asked. So the last hash is
     * reused while a voter lags, and the hash of a compaction is preferred after an attempt without a result.
     */
    private HashKv ownHash() throws KvException {
        HashKv last = undecided;
        if (last != null && lagging > 0) {
            return last;
        }
        // Members keep the hashes of their latest compactions, which cover all keys up to that revision.
        List<HashKv> kept = store.compactionHashes();
        HashKv newest = kept.isEmpty() ? null : kept.getLast();
        return last != null && newest != null && newest.hashRevision() > last.hashRevision() ? newest : store.hashKv(0);
    }

    private @Nullable Refusal compare(PeerHashes others) throws KvException {
        HashKv own = ownHash();
        int lagged = lagging;
        lagging = 0;
        undecided = own;
        long revision = own.hashRevision();
        // If the revision is the compacted one, a peer would return its hash from before that compaction. So ask for
        // the current revision (0) instead, and check below that it is the same.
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
