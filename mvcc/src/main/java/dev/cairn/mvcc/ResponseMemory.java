package dev.cairn.mvcc;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the heap that is used by responses which must be complete in memory before they are sent: sorted lists,
 * listings, texts. Thread-safe.
 *
 * <p>The code that builds such a response takes a share before it uses the memory, and closes the share after the
 * response was sent or abandoned. A response that does not fit fails at once: waiting would hold a thread that smaller
 * responses need.
 */
public final class ResponseMemory {
    /** The limit is the maximum heap size divided by this number. */
    private static final int HEAP_PARTS = 4;

    private final long bytesMax;
    private final AtomicLong taken = new AtomicLong();

    /** @param bytesMax the limit for all shares together */
    public ResponseMemory(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** For all responses of a member: a quarter of its heap. */
    public static ResponseMemory ofHeap(long heapBytes) {
        return new ResponseMemory(heapBytes / HEAP_PARTS);
    }

    public long bytesMax() {
        return bytesMax;
    }

    /** The bytes that all shares hold now. */
    public long bytesTaken() {
        return taken.get();
    }

    /** Opens an empty share. */
    public Share share() {
        return new Share();
    }

    /** The memory that one response has taken. Used by one thread at a time. */
    public final class Share implements AutoCloseable {
        private long bytes;

        private Share() {}

        /**
         * Takes more bytes.
         *
         * @throws KvException RESPONSE_TOO_LARGE when they exceed the limit together with all other shares; bytes taken
         *     before stay taken
         */
        public void take(long more) throws KvException {
            if (!tryTake(more)) {
                throw new KvException(KvException.Reason.RESPONSE_TOO_LARGE);
            }
        }

        /** Takes more bytes as {@link #take} does, but returns false if they do not fit. */
        public boolean tryTake(long more) {
            if (taken.addAndGet(more) > bytesMax) {
                taken.addAndGet(-more);
                return false;
            }
            bytes += more;
            return true;
        }

        /** Returns all bytes of this share. Idempotent. */
        @Override
        public void close() {
            taken.addAndGet(-bytes);
            bytes = 0;
        }
    }
}
