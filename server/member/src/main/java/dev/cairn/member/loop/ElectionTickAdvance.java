package dev.cairn.member.loop;

import dev.cairn.loops.Duty;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shortens the first election timeout after a start. If other members are connected and no leader has been heard from
 * yet, most of the timeout is skipped; two ticks remain in which a leader can make contact. A duty of the housekeeping
 * thread. It ends when enough peers are connected, or after its time limit.
 */
public final class ElectionTickAdvance implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(ElectionTickAdvance.class);

    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final int TICKS_LEFT = 2;

    /** As in etcd: a single connected peer may be cut off from the cluster too. */
    private static final int PEERS_MIN = 2;

    private final RaftInbox inbox;
    private final IntSupplier activePeers;
    private final int ticks;
    private final long endNanos;
    private long nextNanos;

    /** @param electionTicks 0 when nothing is to be skipped */
    public ElectionTickAdvance(RaftInbox inbox, IntSupplier activePeers, int electionTicks, long nowNanos) {
        this.inbox = inbox;
        this.activePeers = activePeers;
        this.ticks = electionTicks - TICKS_LEFT;
        this.endNanos = nowNanos + LIMIT_NANOS;
        this.nextNanos = ticks > 0 ? nowNanos + CHECK_NANOS : Long.MAX_VALUE;
    }

    @Override
    public int doWork(long nowNanos) {
        if (nextNanos == Long.MAX_VALUE || nowNanos - nextNanos < 0) {
            return 0;
        }
        nextNanos = nowNanos + CHECK_NANOS;
        if (activePeers.getAsInt() >= PEERS_MIN) {
            LOG.atInfo()
                    .setMessage("initialized peer connections; fast-forwarding election ticks")
                    .addKeyValue("forward-ticks", ticks)
                    .addKeyValue("election-ticks", ticks + TICKS_LEFT)
                    .addKeyValue("active-remote-members", activePeers.getAsInt())
                    .log();
            inbox.skipTicks(ticks);
            nextNanos = Long.MAX_VALUE;
        } else if (nowNanos - endNanos >= 0) {
            nextNanos = Long.MAX_VALUE;
        }
        return 1;
    }

    @Override
    public long nextDeadlineNanos() {
        return nextNanos;
    }
}
