package dev.cairn.http2;

import java.time.Duration;

/**
 * Limits and intervals for the connections of a port.
 *
 * @param messageBytesMax maximum length of a client's message after decompression
 * @param metadataBytesMax maximum length of all headers of a call together
 * @param concurrentStreamsMax maximum number of concurrent calls of one connection
 * @param keepAlive idle time after which the server pings the client; zero for never
 * @param keepAliveTimeout how long the client may take to answer that ping
 * @param pingIntervalMin minimum interval of a client's pings; a client that repeatedly pings sooner is disconnected
 * @param settingsLimit how long a client may take to send its preface and settings
 * @param readingTurn how long a connection may handle frames before the others have their turn
 */
public record GrpcSettings(
        int messageBytesMax,
        int metadataBytesMax,
        int concurrentStreamsMax,
        Duration keepAlive,
        Duration keepAliveTimeout,
        Duration pingIntervalMin,
        Duration settingsLimit,
        Duration readingTurn) {
    /** Whether the server pings idle clients. */
    public boolean keepsAlive() {
        return isPositive(keepAlive) && isPositive(keepAliveTimeout);
    }

    private static boolean isPositive(Duration duration) {
        return !duration.isZero() && !duration.isNegative();
    }
}
