package dev.cairn.peers;

import java.time.Duration;
import java.util.List;

/**
 * The identity of the local member, and the transport's timeouts and limits. Immutable.
 *
 * @param localId the id of the local member
 * @param clusterId requests from and to other clusters are refused
 * @param localUrls the local member's peer URLs, as sent to other members
 * @param version the local member's version, such as {@code 3.7.5}
 * @param minClusterVersion members with a lower version are refused
 * @param dialTimeout the time limit for opening a connection
 * @param redialInterval the minimum time between two attempts to open one stream
 * @param readTimeout a stream on which nothing arrives for this time is closed
 * @param writeTimeout a stream on which no write completes for this time is closed
 * @param probeInterval the time between two measurements of the round-trip time
 * @param snapshotBytesPerSecondMax the maximum rate of one outgoing snapshot; 0 for no limit
 */
public record PeerConfig(
        long localId,
        long clusterId,
        List<String> localUrls,
        String version,
        String minClusterVersion,
        Duration dialTimeout,
        Duration redialInterval,
        Duration readTimeout,
        Duration writeTimeout,
        Duration probeInterval,
        long snapshotBytesPerSecondMax) {
    public PeerConfig {
        localUrls = List.copyOf(localUrls);
    }

    /** The values of etcd 3.7 for this election timeout. */
    public static PeerConfig of(long localId, long clusterId, List<String> localUrls, Duration electionTimeout) {
        return new PeerConfig(
                localId,
                clusterId,
                localUrls,
                "3.7.5",
                "3.0.0",
                Duration.ofSeconds(1).plus(electionTimeout),
                Duration.ofMillis(100),
                Duration.ofSeconds(5),
                Duration.ofSeconds(5),
                Duration.ofSeconds(4),
                0);
    }

    /** Returns a copy with this read and write timeout, and this probe interval. */
    public PeerConfig withTimes(Duration newReadTimeout, Duration newProbeInterval) {
        return new PeerConfig(
                localId,
                clusterId,
                localUrls,
                version,
                minClusterVersion,
                dialTimeout,
                redialInterval,
                newReadTimeout,
                newReadTimeout,
                newProbeInterval,
                snapshotBytesPerSecondMax);
    }

    /** Returns a copy with this write timeout. */
    public PeerConfig withWriteTimeout(Duration limit) {
        return new PeerConfig(
                localId,
                clusterId,
                localUrls,
                version,
                minClusterVersion,
                dialTimeout,
                redialInterval,
                readTimeout,
                limit,
                probeInterval,
                snapshotBytesPerSecondMax);
    }

    /** Returns a copy with this rate limit for outgoing snapshots. */
    public PeerConfig withSnapshotBytesPerSecondMax(long limit) {
        return new PeerConfig(
                localId,
                clusterId,
                localUrls,
                version,
                minClusterVersion,
                dialTimeout,
                redialInterval,
                readTimeout,
                writeTimeout,
                probeInterval,
                limit);
    }

    /** The time between two link heartbeats, and between two checks of the write timeout. */
    Duration heartbeatInterval() {
        return (readTimeout.compareTo(writeTimeout) < 0 ? readTimeout : writeTimeout).dividedBy(3);
    }
}
