package dev.cairn.peers;

import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Whether a peer is active, and since when. Thread-safe: changes are made under the lock. */
final class PeerStatus {
    private static final Logger LOG = LoggerFactory.getLogger(PeerStatus.class);

    private final Object lock = new Object();
    private final long id;
    private final PeerListener listener;
    /** On the monotonic clock; empty while the peer is not active. */
    private volatile OptionalLong sinceNanos = OptionalLong.empty();

    /** Set after an expected failure, of which a joining peer causes many. Its end is not logged either. */
    private volatile boolean quiet;

    /** Guarded by the lock. A stream may still deliver after the peer's removal. */
    private boolean ended;

    PeerStatus(long id, PeerListener listener) {
        this.id = id;
        this.listener = listener;
    }

    /** An operation with the peer succeeded. */
    void activate() {
        if (sinceNanos.isPresent()) {
            return;
        }
        synchronized (lock) {
            if (ended || sinceNanos.isPresent()) {
                return;
            }
            sinceNanos = OptionalLong.of(System.nanoTime());
            listener.peerActive(id);
        }
        (quiet ? LOG.atDebug() : LOG.atInfo())
                .setMessage("peer became active")
                .addKeyValue("peer-id", Long.toHexString(id))
                .log();
    }

    /** An operation with the peer failed. Logs {@code failed to <action> <peer> on <source> (<reason>)}. */
    void deactivate(String source, String action, String reason) {
        deactivate(source, action, reason, false);
    }

    /** @param expected whether this belongs to the start of a member, which is no reason for a warning */
    void deactivate(String source, String action, String reason, boolean expected) {
        boolean was;
        synchronized (lock) {
            was = sinceNanos.isPresent();
            sinceNanos = OptionalLong.empty();
            if (was) {
                quiet = expected;
                listener.peerInactive(id);
            }
        }
        (was && !expected ? LOG.atWarn() : LOG.atDebug())
                .setMessage(was ? "peer became inactive (message send to peer failed)" : "peer deactivated again")
                .addKeyValue("peer-id", Long.toHexString(id))
                .addKeyValue(
                        "error",
                        "failed to " + action + " " + Long.toHexString(id) + " on " + source + " (" + reason + ")")
                .log();
    }

    /** The member is no longer a peer. This is not logged as a failure. */
    void end() {
        synchronized (lock) {
            ended = true;
            if (sinceNanos.isPresent()) {
                sinceNanos = OptionalLong.empty();
                listener.peerInactive(id);
            }
        }
    }

    OptionalLong activeSinceNanos() {
        return sinceNanos;
    }
}
