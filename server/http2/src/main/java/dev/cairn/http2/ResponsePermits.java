package dev.cairn.http2;

import io.grpc.Context;
import org.jspecify.annotations.Nullable;

/**
 * Lets a service postpone a long response that it can build again, such as that of a read. Thread-safe.
 *
 * <p>Nobody knows the size of a response before it is built, and hundreds of reads may pass their quorum check at the
 * same moment. A limit on calls in flight would have to assume the longest value, and would slow down small reads. So
 * the service builds the response, discards it if there is no room, and builds it again when there is.
 */
public final class ResponsePermits {
    private static final Context.Key<ResponsePermits> CURRENT = Context.key("dev.cairn.response-permits");

    private final ConnectionMemory connection;
    private final @Nullable Context sending;

    private ResponsePermits(ConnectionMemory connection, @Nullable Context sending) {
        this.connection = connection;
        this.sending = sending;
    }

    /** The parent context for calls whose streams count their responses, and which end with their last byte. */
    static Context ofStreams(Context parent, ConnectionMemory connection) {
        return parent.withValue(CURRENT, new ResponsePermits(connection, null));
    }

    /**
     * The parent context for one call whose response outlives it. The permit counts the response.
     *
     * @param sending must be cancelled when the response is sent or abandoned
     */
    public static Context ofCall(ConnectionMemory connection, Context sending) {
        return Context.ROOT.withValue(CURRENT, new ResponsePermits(connection, sending));
    }

    /** Whether a response that holds this much memory needs no permit. Its sender can then spare the retry task. */
    public static boolean isExempt(long heldBytes) {
        return heldBytes <= Admission.SHORT_BYTES;
    }

    /**
     * Returns whether a call may send a response that holds this much memory. A call asks at most once.
     *
     * @param retry runs after a result of false, on the event loop and in the call's context, unless the call has
     *     ended. The response that it builds is permitted.
     */
    public static boolean tryAcquire(Context call, long heldBytes, Runnable retry) {
        ResponsePermits permits = isExempt(heldBytes) ? null : CURRENT.get(call);
        return permits == null || permits.request(heldBytes, call, retry);
    }

    private boolean request(long heldBytes, Context call, Runnable retry) {
        Runnable resume = () -> {
            if (!call.isCancelled()) {
                call.withValue(CURRENT, null).run(retry);
            }
        };
        long bytes =
                connection.countOfResponse(heldBytes + ConnectionStream.STREAM_BYTES + PendingMessage.OBJECT_BYTES);
        Admission.Ticket ticket =
                connection.responding.newTicket(bytes, sending != null, () -> connection.execute(resume));
        boolean granted = ticket.request();
        (sending == null ? call : sending).addListener(ended -> ticket.release(), Runnable::run);
        return granted;
    }
}
