package dev.cairn.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.RevisionLog;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Encodes events together with the value they replaced, for watchers that request it. Thread-safe: called by any
 * stream's executor.
 *
 * <p>The value is looked up when the first such watcher's response is built, not when the event happens. So the apply
 * loop does not pay for it, and a value that was compacted in the meantime is omitted, as in etcd. Further watchers
 * share an encoding while a response holds it, or while it is among the newest {@code previousBytesKept}. The part of a
 * response beyond {@code responsePreviousBytesKept} is looked up again when it is sent, and is found until its record
 * is removed.
 */
final class PreviousValues {
    private final RevisionLog log;
    private final WatchLimits limits;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final ArrayDeque<ResponsePart> kept = new ArrayDeque<>();

    @GuardedBy("lock")
    private long keptBytes;

    PreviousValues(RevisionLog log, WatchLimits limits) {
        this.limits = limits;
        this.log = log;
    }

    /** The event as a field of the response, with the previous key-value if there was one and it is not compacted. */
    private ResponsePart encode(SharedEvent shared, long compacted) {
        ResponsePart known = shared.withPrevious();
        if (known != null) {
            return previous(shared.event(), compacted) == null ? shared.part() : known;
        }
        ByteString keyValue = previousKeyValue(shared, compacted);
        if (keyValue == null) {
            return shared.part();
        }
        return share(shared, ResponsePart.of(shared.encode(keyValue)));
    }

    /**
     * Like {@link #encode}, but does not keep the encoding for further watchers.
     *
     * @param compacted the compacted revision at the time when etcd would have built the response
     */
    ByteString encodeOnce(SharedEvent shared, long compacted) {
        ByteString keyValue = previousKeyValue(shared, compacted);
        return keyValue == null ? shared.encoded() : shared.encode(keyValue);
    }

    private @Nullable ByteString previousKeyValue(SharedEvent shared, long compacted) {
        Revision previous = previous(shared.event(), compacted);
        return previous == null ? null : log.keyValueAt(previous);
    }

    /** The length of the result of {@link #encode}. */
    int size(SharedEvent shared, long compacted) {
        Revision previous = previous(shared.event(), compacted);
        return shared.size(previous == null ? 0 : log.keyValueBytesAt(previous));
    }

    /**
     * The event as a part of a response.
     *
     * @param before the number of bytes that the response already has
     */
    ResponsePart part(SharedEvent shared, long before) {
        long compacted = log.compactedRevision();
        return before < limits.responsePreviousBytesKept()
                ? encode(shared, compacted)
                : new ResponsePart(1, size(shared, compacted), () -> encodeOnce(shared, compacted));
    }

    private static @Nullable Revision previous(Event event, long compacted) {
        // etcd reads the store at the revision before the event, which fails once the event's own revision is
        // compacted.
        return event.revision().main() - 1 < compacted ? null : event.previous();
    }

    /** Returns the encoding that all watchers use, which another thread may have made first. */
    private ResponsePart share(SharedEvent shared, ResponsePart encoded) {
        synchronized (lock) {
            ResponsePart known = shared.withPrevious();
            if (known != null) {
                return known;
            }
            shared.shareWithPrevious(encoded);
            kept.addLast(encoded);
            keptBytes += encoded.size();
            while (keptBytes > limits.previousBytesKept()) {
                keptBytes -= kept.removeFirst().size();
            }
            return encoded;
        }
    }
}
