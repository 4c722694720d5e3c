package dev.cairn.serving;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a long request counted until its last holder has dropped it. The transport counts a request while its call is
 * open. But a client can cancel a call and send the next one, while the first still waits for a quorum. Thread-safe.
 */
public final class RequestHolders {
    private final ConnectionMemory connection;
    private final long bytes;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private int holders;

    @GuardedBy("lock")
    private boolean callEnded;

    @GuardedBy("lock")
    private @Nullable Runnable endCount;

    RequestHolders(ConnectionMemory connection, long bytes) {
        this.connection = connection;
        this.bytes = bytes;
    }

    /** Adds a holder, which must call {@link #release} once. */
    public void retain() {
        update(1, false);
    }

    public void release() {
        update(-1, false);
    }

    void onCallEnded() {
        update(0, true);
    }

    private void update(int moreHolders, boolean ends) {
        Runnable due = null;
        synchronized (lock) {
            holders += moreHolders;
            callEnded |= ends;
            if (holders == 0) {
                due = endCount;
                endCount = null;
            } else if (callEnded && endCount == null) {
                endCount = connection.countHeld(bytes);
            }
        }
        if (due != null) {
            due.run();
        }
    }
}
