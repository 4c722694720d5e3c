package dev.cairn.serving;

/**
 * Decides when a client is too slow to keep the memory that it holds. A slow client is left alone unless memory is
 * short. Confined to the connection's event loop.
 *
 * <pre>
 * the client                                  checks  while                           it loses
 * owes a part of a request, and is idle            4  requests lack room              the connection
 * has long requests open, and is idle             30  requests lack room              the connection
 * sends or reads at a trickle                     10  others wait behind its tickets  the connection
 * reads nothing                                    3  responses lack room             the stream, or a full socket
 * reads nothing, and responses have tickets       10  responses lack room             the stream, or a full socket
 * </pre>
 *
 * <p>There is one check each second. Time is counted in checks, so that a pause of this process does not count against
 * a client. {@link ConnectionMemory} runs the checks of the first three rows. Those of the last two are counted where
 * the response waits: by its stream of HTTP/2, or by {@link FullSocket}.
 */
final class StallDetector {
    static final int SENDER_CHECKS = 4;
    static final int HOLDER_CHECKS = 30;
    static final int RATE_CHECKS = 10;
    static final int READER_CHECKS = 3;

    /** Responses with tickets only make others wait, so their client may pause for longer. */
    private static final int TICKETED_READER_CHECKS = 10;

    /** A client is idle if it has less traffic between two checks. One full TCP segment is more. */
    static final int PROGRESS_BYTES = 512;

    /** A client trickles if its rate would not move the bytes of its tickets within this many checks. */
    private static final int COMPLETION_CHECKS = 60;

    /** This much traffic between two checks is no trickle, however much a burst on a slow link has reserved. */
    static final int SUFFICIENT_BYTES = 32 << 10;

    /** Why the server expects traffic from a client. */
    enum Role {
        /** The client may be idle. */
        NONE,
        /** The client owes a part of a request. */
        SENDER,
        /** The client's requests are complete and hold tickets, because they have no room among long-lived data. */
        HOLDER
    }

    private long trafficBytes;
    private int idleChecks;

    // The traffic and the checks of the current measurement of the rate.
    private long ratedBytes;
    private int ratedChecks;

    static boolean hasStoppedReading(int checksWithoutReading, boolean hasTickets) {
        return checksWithoutReading > (hasTickets ? TICKETED_READER_CHECKS : READER_CHECKS);
    }

    /** The client has sent these bytes, or taken them. */
    void onTraffic(int bytes) {
        trafficBytes += bytes;
    }

    /**
     * Counts one check, and returns whether the connection must be closed.
     *
     * @param bytesInTheWay the bytes of the client's tickets behind which other connections wait
     */
    boolean check(Role role, boolean requestsLackRoom, long bytesInTheWay) {
        idleChecks = role != Role.NONE && trafficBytes < PROGRESS_BYTES ? idleChecks + 1 : 0;
        boolean trickles = checkRate(bytesInTheWay);
        trafficBytes = 0;
        return trickles || (requestsLackRoom && idleChecks > (role == Role.SENDER ? SENDER_CHECKS : HOLDER_CHECKS));
    }

    private boolean checkRate(long bytesInTheWay) {
        if (bytesInTheWay == 0) {
            restartRate();
            return false;
        }
        ratedBytes += trafficBytes;
        if (++ratedChecks < RATE_CHECKS) {
            return false;
        }
        long bytesPerCheck = ratedBytes / RATE_CHECKS;
        restartRate();
        return bytesPerCheck < Math.min(SUFFICIENT_BYTES, bytesInTheWay / COMPLETION_CHECKS);
    }

    void restartIdleCount() {
        idleChecks = 0;
    }

    /** The connection holds nothing that needs checks any more. */
    void reset() {
        restartIdleCount();
        restartRate();
    }

    private void restartRate() {
        ratedBytes = 0;
        ratedChecks = 0;
    }
}
