package dev.cairn.member.loop;

import dev.cairn.incident.Incident;
import dev.cairn.loops.Duty;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.threads.ThreadOwner;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership when this member stalls. A leader with a stalled disk or apply loop still sends heartbeats, so
 * no other member starts an election, but it completes no request. A member counts as stalled if the watchdog reports a
 * loop, or if a single write of the log takes longer than an election timeout and the others have
 * {@linkplain RaftLoop#isOvertaken overtaken} it. Where all disks are slow, an election only adds to the delay.
 *
 * <p>A duty of the watchdog's thread. After an attempt it pauses for several election timeouts, so that leadership
 * does not move around continuously in a cluster whose disks are all stalled.
 */
public final class StallHandOver implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(StallHandOver.class);
    private static final int CHECKS_PER_TIMEOUT = 4;
    private static final int PAUSE_TIMEOUTS = 5;

    private final Cluster cluster;
    private final MemberStatus status;
    private final RaftGroup raft;
    private final LongUnaryOperator stalled;
    private final Function<List<Member>, @Nullable Member> successor;
    private final long timeoutNanos;
    private long nextNanos;

    /**
     * @param stalled returns for a given time how long the member has been stalled
     * @param successor chooses one of the other voters; null when none is reachable
     */
    public StallHandOver(
            Cluster cluster,
            MemberStatus status,
            RaftGroup raft,
            LongUnaryOperator stalled,
            Function<List<Member>, @Nullable Member> successor,
            long electionTimeoutNanos,
            long nowNanos) {
        this.cluster = cluster;
        this.status = status;
        this.raft = raft;
        this.stalled = stalled;
        this.successor = successor;
        this.timeoutNanos = electionTimeoutNanos;
        this.nextNanos = nowNanos + electionTimeoutNanos;
    }

    @Override
    public int doWork(long nowNanos) {
        if (nowNanos - nextNanos < 0) {
            return 0;
        }
        nextNanos = nowNanos + timeoutNanos / CHECKS_PER_TIMEOUT;
        long self = cluster.localId();
        long since = stalled.applyAsLong(nowNanos);
        if (since < timeoutNanos || status.leader() != self) {
            return 0;
        }
        List<Member> others = cluster.view().voters().stream()
                .filter(member -> member.id() != self)
                .toList();
        Member next = others.isEmpty() ? null : successor.apply(others);
        if (next == null) {
            return 0;
        }
        nextNanos = nowNanos + PAUSE_TIMEOUTS * timeoutNanos;
        ThreadOwner.report(Incident.LEADER_STALLED, "for " + TimeUnit.NANOSECONDS.toMillis(since) + " ms");
        LOG.atWarn()
                .setMessage("member is stalled; transferring leadership")
                .addKeyValue("local-member-id", MemberIdentity.hex(self))
                .addKeyValue("transferee-member-id", MemberIdentity.hex(next.id()))
                .addKeyValue("stalled-ms", TimeUnit.NANOSECONDS.toMillis(since))
                .log();
        // Success is logged as a change of leader.
        raft.transferLeadership(
                next.id(),
                Completion.of(
                        leader -> {},
                        error -> LOG.atWarn()
                                .setMessage("leadership transfer failed")
                                .addKeyValue("error", error.message())
                                .log()));
        return 1;
    }

    @Override
    public long nextDeadlineNanos() {
        return nextNanos;
    }
}
