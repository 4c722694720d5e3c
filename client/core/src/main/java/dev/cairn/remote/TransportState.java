package dev.cairn.remote;

/**
 * The states of a {@link RemoteCluster}. Its <i>member</i> gets the application's calls. A <i>candidate</i> is a
 * connection of the {@link Search}.
 *
 * <pre>
 * state      member  search  event              next state
 * SEARCHING  no      yes     CANDIDATE_GREETS   CHECKING
 *                            CANDIDATE_REFUSES  REFUSED
 * CHECKING   yes     no
 * SERVED     yes     no
 * REFUSED    yes     yes
 * UNANSWERED yes     yes     CANDIDATE_REFUSES  REFUSED, because serializable reads need no quorum
 * any with a member          MEMBER_SERVES      SERVED
 *                            MEMBER_REFUSES     REFUSED
 *                            MEMBER_SILENT      UNANSWERED
 *                            MEMBER_LOST        SEARCHING
 * any with a search          CANDIDATE_SERVES   SERVED
 * any with either            CLUSTER_REPLACED   RESETTING
 * RESETTING  no      no      ENGINE_RESET       SEARCHING
 * any                        CLOSE              CLOSED
 * </pre>
 *
 * A candidate becomes the member if its event changes the state. Its other events leave the state as it is.
 *
 * <p>Only {@code SERVED} and {@code CLOSED} can last once the faults have ended. The probe's timer ends {@code
 * CHECKING}, one task of the client thread ends {@code RESETTING}, and in the other states the search keeps making new
 * connections, as a new client would.
 */
enum TransportState {
    SEARCHING,
    /** The member has shown the cluster's ID, and its first read is under way. */
    CHECKING,
    SERVED,
    REFUSED,
    UNANSWERED,
    /**
     * The engine gives up its leases, revisions and tokens of the former cluster. No call reaches the new cluster
     * before that.
     */
    RESETTING,
    CLOSED;

    enum Event {
        MEMBER_SERVES,
        MEMBER_REFUSES,
        MEMBER_SILENT,
        MEMBER_LOST,
        CANDIDATE_GREETS,
        CANDIDATE_REFUSES,
        CANDIDATE_SERVES,
        CLUSTER_REPLACED,
        ENGINE_RESET,
        CLOSE
    }

    boolean hasMember() {
        return this == CHECKING || this == SERVED || this == REFUSED || this == UNANSWERED;
    }

    boolean hasSearch() {
        return this == SEARCHING || this == REFUSED || this == UNANSWERED;
    }

    /** @throws IllegalStateException if the event cannot occur in this state */
    TransportState after(Event event) {
        if (!allows(event)) {
            throw new IllegalStateException("transport: " + event + " cannot occur in " + this);
        }
        return switch (event) {
            case MEMBER_SERVES, CANDIDATE_SERVES -> SERVED;
            case MEMBER_REFUSES, CANDIDATE_REFUSES -> REFUSED;
            case MEMBER_SILENT -> UNANSWERED;
            case MEMBER_LOST -> SEARCHING;
            case CANDIDATE_GREETS -> this == SEARCHING ? CHECKING : this;
            case CLUSTER_REPLACED -> RESETTING;
            case ENGINE_RESET -> this == CLOSED ? CLOSED : SEARCHING;
            case CLOSE -> CLOSED;
        };
    }

    private boolean allows(Event event) {
        return switch (event) {
            case MEMBER_SERVES, MEMBER_REFUSES, MEMBER_SILENT, MEMBER_LOST -> hasMember();
            case CANDIDATE_GREETS, CANDIDATE_REFUSES, CANDIDATE_SERVES -> hasSearch();
            case CLUSTER_REPLACED -> hasMember() || hasSearch();
            case ENGINE_RESET -> this == RESETTING || this == CLOSED;
            case CLOSE -> true;
        };
    }
}
