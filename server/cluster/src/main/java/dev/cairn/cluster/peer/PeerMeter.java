package dev.cairn.cluster.peer;

import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.peers.PeerListener;
import dev.cairn.telemetry.metrics.Counter;
import dev.cairn.telemetry.metrics.Family;
import dev.cairn.telemetry.metrics.Histogram;
import dev.cairn.telemetry.metrics.NetworkMetrics;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Records the events of the connections between members in etcd's metrics. Thread-safe. */
public final class PeerMeter implements PeerListener {
    private final NetworkMetrics metrics;
    private final Histogram databaseSent;
    private final String local;

    // The series that count each message, by peer. Finding a series by its label costs more than decoding a message.
    private final Map<Long, Counter> sentBytes = new ConcurrentHashMap<>();
    private final Map<Long, Counter> receivedBytes = new ConcurrentHashMap<>();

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
        seriesOf(id, metrics.peerSentBytesTotal, sentBytes).add(bytes);
    }

    @Override
    public void received(long id, long bytes) {
        seriesOf(id, metrics.peerReceivedBytesTotal, receivedBytes).add(bytes);
    }

    private static Counter seriesOf(long id, Family<Counter> family, Map<Long, Counter> known) {
        Counter series = known.get(id);
        if (series == null) {
            String label = MemberIdentity.hex(id);
            series = family.with(label);
            // A request may name any sender. Only exported series are kept, because their number is bounded.
            if (family.find(label) != null) {
                known.put(id, series);
            }
        }
        return series;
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
