package dev.cairn.member.guard;

import com.google.protobuf.ByteString;
import dev.cairn.loops.Duty;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.PeerActivity;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The timed part of the {@link DivergenceGuard}: sends the reports, ends the waits after a start, and ends a member
 * that must stop. Confined to the housekeeping thread, except for {@link #verify}.
 */
public final class ReportDuty implements Duty {
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** An unchanged report is repeated at this interval. */
    private static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A voter that has reported may go down before it is compared, so a member waits no longer for that. */
    private static final long VERIFY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * Members that are started together come up within about this time, and the absent one may have the newest data.
     */
    private static final int START_WAIT_ELECTION_TIMEOUTS = 3;

    /**
     * The other parts of the member.
     *
     * @param send sends a report to all peers
     * @param wake wakes the thread of this duty
     */
    public record Parts(
            MessageFilter messages,
            Cluster cluster,
            PeerActivity activity,
            BooleanSupplier hasHadLeader,
            Consumer<ByteString> send,
            Runnable wake) {}

    private final Parts parts;
    private final DivergenceGuard guard;
    private final long startWaitNanos;
    private final CompletableFuture<Void> verified = new CompletableFuture<>();
    private volatile boolean hasCaughtUp;

    // The times at which this duty first ran, first saw hasCaughtUp, and first saw a verdict.
    private @Nullable Long startedNanos;
    private @Nullable Long caughtUpNanos;
    private @Nullable Long verdictNanos;

    private boolean waitsForVoters;
    private long tickNanos;
    private long sentNanos;
    private ByteString sent = ByteString.EMPTY;
    private Set<Long> sentDiffering = Set.of();

    public ReportDuty(Parts parts, Duration electionTimeout, long nowNanos) {
        this.parts = parts;
        guard = parts.messages().divergence();
        startWaitNanos = START_WAIT_ELECTION_TIMEOUTS * electionTimeout.toNanos();
        tickNanos = nowNanos;
        // Before the first election, no member can have more than another.
        waitsForVoters = guard.own().position().getTerm() > 1;
        parts.messages().elections().withholdVotes(waitsForVoters);
    }

    /** Reports that the member has caught up with the leader. The result completes when it may serve. Any thread. */
    public CompletableFuture<Void> verify() {
        guard.refresh();
        if (guard.mayServe(true)) {
            verified.complete(null);
        }
        hasCaughtUp = true;
        parts.wake().run();
        return verified;
    }

    /** Throws the verdict of the guard, once the last report has had a tick to reach the peers. */
    @Override
    public int doWork(long nowNanos) throws Exception {
        if (verdictNanos != null && nowNanos - verdictNanos >= TICK_NANOS) {
            throw guard.failure();
        }
        // The member neither votes nor serves during the rest of its replay, after which it can say what it holds.
        boolean stops = verdictNanos == null && guard.mustStop() && !guard.own().isReplaying();
        awaitVoters(nowNanos);
        boolean hasNews = stops
                || (hasCaughtUp && caughtUpNanos == null)
                || !guard.differing().equals(sentDiffering);
        if (!hasNews && nowNanos - tickNanos < 0) {
            return 0;
        }
        tickNanos = nowNanos + TICK_NANOS;
        if (stops) {
            verdictNanos = nowNanos;
        }
        guard.refresh();
        send(nowNanos);
        completeVerification(nowNanos);
        return 0;
    }

    private void awaitVoters(long nowNanos) {
        if (!waitsForVoters) {
            return;
        }
        startedNanos = startedNanos == null ? nowNanos : startedNanos;
        long self = parts.cluster().localId();
        waitsForVoters = nowNanos - startedNanos < startWaitNanos
                && !parts.hasHadLeader().getAsBoolean()
                && parts.cluster().view().voters().stream()
                        .anyMatch(
                                voter -> voter.id() != self && !parts.activity().isActive(voter.id()));
        parts.messages().elections().withholdVotes(waitsForVoters);
    }

    private void send(long nowNanos) {
        sentDiffering = guard.differing();
        ByteString report = guard.report();
        if (!report.equals(sent) || nowNanos - sentNanos >= REPEAT_NANOS) {
            sent = report;
            sentNanos = nowNanos;
            parts.send().accept(report);
        }
    }

    private void completeVerification(long nowNanos) {
        if (!hasCaughtUp) {
            return;
        }
        caughtUpNanos = caughtUpNanos == null ? nowNanos : caughtUpNanos;
        if (!verified.isDone() && guard.mayServe(nowNanos - caughtUpNanos < VERIFY_NANOS)) {
            verified.complete(null);
        }
    }

    @Override
    public long nextDeadlineNanos() {
        return tickNanos;
    }
}
