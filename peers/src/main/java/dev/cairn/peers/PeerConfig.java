package dev.cairn.peers;

import java.time.Duration;
import java.util.List;

/**
 * The identity of the local member, and the transport's timeouts. Immutable.
 *
 * @param localId the id of the local member
 * @param clusterId requests from and to other clusters are refused
 * @param localUrls the local member's peer URLs, as sent to other members
 * @param electionTimeout determines the time limit for opening a connection
 * @param readTimeout a stream on which nothing arrives for this time is closed
 * @param writeTimeout a stream on which no write completes for this time is closed
 * @param probeInterval the time between two measurements of the round-trip time
 */
public record PeerConfig(
        long localId,
        long clusterId,
        List<String> localUrls,
        Duration electionTimeout,
        Duration readTimeout,
        Duration writeTimeout,
        Duration probeInterval) {
    /** etcd's interval. */
    public static final Duration PROBE_INTERVAL = Duration.ofSeconds(4);

    /** The version that the local member announces. */
    static final String VERSION = "3.7.5";

    /** Members with a lower version are refused. */
    static final String MIN_CLUSTER_VERSION = "3.0.0";

    /** The minimum time between two attempts to open one stream. */
    static final Duration REDIAL_INTERVAL = Duration.ofMillis(100);

    public PeerConfig {
        localUrls = List.copyOf(localUrls);
    }

    Duration dialTimeout() {
        return electionTimeout.plusSeconds(1);
    }

    /** The time between two link heartbeats, and between two checks of the write timeout. */
    Duration heartbeatInterval() {
        return (readTimeout.compareTo(writeTimeout) < 0 ? readTimeout : writeTimeout).dividedBy(3);
    }
}
