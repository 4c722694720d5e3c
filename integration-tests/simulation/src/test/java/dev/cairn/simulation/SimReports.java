package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import dev.cairn.member.guard.DivergenceGuard;
import dev.cairn.member.guard.PeerState;
import dev.cairn.member.membership.Member;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Stands for the part of the peer transport that carries the history reports of one process. The server's own
 * {@link DivergenceGuard} decides. Some reports arrive late, even after their sender or their receiver has restarted.
 */
final class SimReports {
    private static final long LATENCY_NANOS_MAX = 2_000_000;
    static final long LATE_NANOS_MAX = 3_000_000_000L;

    /** A link without a report for this long has lost its connection, and a new one begins with a report. */
    private static final long RECONNECT_NANOS = 1_500_000_000L;

    private record Delivery(SimProcess receiver, long at) {}

    private final World world;
    private final SimProcess process;
    private final SplittableRandom chance;
    private final Map<Long, Delivery> latest = new HashMap<>();

    SimReports(World world, SimProcess process, SplittableRandom chance) {
        this.world = world;
        this.process = process;
        this.chance = chance;
    }

    /** Stands for the header of the connection on which a message to this member is about to be sent. */
    void introduceTo(long member) {
        Delivery last = latest.get(member);
        if (last == null || !last.receiver().isAlive() || world.scheduler().now() - last.at() > RECONNECT_NANOS) {
            deliver(
                    machineOf(process.cluster.view().member(member)),
                    process.divergence().report());
        }
    }

    void send(ByteString report) {
        for (Member member : process.cluster.view().members()) {
            SimMember peer = machineOf(member);
            if (peer != null && peer != process.member() && peer.process() != null) {
                boolean isLate = !world.calm().getAsBoolean() && chance.nextInt(20) == 0;
                long nanos = chance.nextLong(isLate ? LATE_NANOS_MAX : LATENCY_NANOS_MAX);
                world.scheduler().after(nanos, "history", () -> deliver(peer, report));
            }
        }
    }

    private @Nullable SimMember machineOf(@Nullable Member member) {
        return member == null
                ? null
                : world.names().resolve(process.member(), member.peerUrls().get(0));
    }

    private void deliver(@Nullable SimMember machine, ByteString report) {
        SimProcess peer = machine == null ? null : machine.process();
        if (peer == null || !world.bug().comparesHistories() || !admits(peer)) {
            return;
        }
        latest.put(peer.cluster.localId(), new Delivery(peer, world.scheduler().now()));
        peer.divergence().receive(report);
        if (process.restored) {
            peer.restoredPeers.add(process.cluster.localId());
        }
        for (PeerState state : peer.divergence().peers()) {
            // Restored files really differ. A peer admits them if it has lost the directory IDs too.
            boolean hasCause = peer.restored || peer.restoredPeers.contains(state.member());
            if (world.checked() && state.differs() && !hasCause) {
                throw new AssertionError("false alarm: " + machine + " at "
                        + peer.divergence().own().position() + " finds " + state);
            }
        }
    }

    private boolean admits(SimProcess peer) {
        return !world.network().isCut(process.member().address(), peer.member().address())
                && peer.cluster.identity().clusterId()
                        == process.cluster.identity().clusterId()
                && (world.losses() == null
                        || peer.handshakes()
                                .admits(
                                        process.cluster.localId(),
                                        process.handshakes().introduction()));
    }
}
