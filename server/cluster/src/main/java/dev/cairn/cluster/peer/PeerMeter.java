package dev.cairn.cluster.peer;

import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.peers.PeerListener;
import dev.cairn.telemetry.metrics.Histogram;
import dev.cairn.telemetry.metrics.NetworkMetrics;

/** Records the events of the connections between members in etcd's metrics. Thread-safe. */
public final class PeerMeter implements PeerListener {
    private final NetworkMetrics metrics;
    private final Histogram databaseSent;
    private final String local;

    /** @param databaseSent records how long it took to send whole databases */
    public PeerMeter(NetworkMetrics metrics, Histogram databaseSent, long localId) {
        this.metrics = metrics;
        this.databaseSent = databaseSent;
        this.local = MemberIdentity.hex(localId);
    }

    @Override
    public void peerActive(long id) {
        metrics.activePeers.with(local, MemberIdentity.hex(id)).add(1);
    }

    @Override
    public void peerInactive(long id) {
        metrics.activePeers.with(local, MemberIdentity.hex(id)).add(-1);
        metrics.disconnectedPeersTotal.with(local, MemberIdentity.hex(id)).increment();
    }

    @Override
    public void sent(long id, long bytes) {
        metrics.peerSentBytesTotal.with(MemberIdentity.hex(id)).add(bytes);
    }

    @Override
    public void received(long id, long bytes) {
        metrics.peerReceivedBytesTotal.with(MemberIdentity.hex(id)).add(bytes);
    }

    @Override
    public void sendFailed(long id) {
        metrics.peerSentFailuresTotal.with(MemberIdentity.hex(id)).increment();
    }

    @Override
    public void receiveFailed(String from) {
        metrics.peerReceivedFailuresTotal.with(from).increment();
    }

    @Override
    public void roundTrip(long id, long nanos) {
        metrics.peerRoundTripTimeSeconds.with(MemberIdentity.hex(id)).observeNanos(nanos);
    }

    @Override
    public void snapshotSendBegun(long id) {
        metrics.snapshotSendInflightsTotal.with(MemberIdentity.hex(id)).add(1);
    }

    @Override
    public void snapshotSendEnded(long id, boolean delivered, long nanos) {
        String to = MemberIdentity.hex(id);
        metrics.snapshotSendInflightsTotal.with(to).add(-1);
        (delivered ? metrics.snapshotSendSuccess : metrics.snapshotSendFailures)
                .with(to)
                .increment();
        if (delivered) {
            metrics.snapshotSendTotalDurationSeconds.with(to).observeNanos(nanos);
            databaseSent.observeNanos(nanos);
        }
    }

    @Override
    public void snapshotReceiveBegun(long id) {
        metrics.snapshotReceiveInflightsTotal.with(MemberIdentity.hex(id)).add(1);
    }

    @Override
    public void snapshotReceiveEnded(long id, boolean saved, long nanos) {
        String from = MemberIdentity.hex(id);
        metrics.snapshotReceiveInflightsTotal.with(from).add(-1);
        (saved ? metrics.snapshotReceiveSuccess : metrics.snapshotReceiveFailures)
                .with(from)
                .increment();
        if (saved) {
            metrics.snapshotReceiveTotalDurationSeconds.with(from).observeNanos(nanos);
        }
    }

    @Override
    public void snapshotRefused() {
        metrics.snapshotReceiveFailures.with("unknown_snapshot_sender").increment();
    }
}
