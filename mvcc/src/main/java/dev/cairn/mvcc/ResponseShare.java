package dev.cairn.mvcc;

import dev.cairn.memory.MemoryAccount;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What one response, or a part of it, holds in the account of responses. Its builder takes bytes before it uses them,
 * and closes the share after the response was sent or abandoned. Used by one thread at a time.
 *
 * <p>A share never waits, because half-built responses would wait for each other. A response that does not fit is
 * dropped, and its caller may build it again when there is room for {@link KvException#neededBytes}.
 */
public final class ResponseShare implements AutoCloseable {
    /** A response up to this size, such as that of a lock, always has room. The transport bounds their number. */
    private static final int SMALL_BYTES = 8 << 10;

    private final MemoryAccount account;
    private final long overdraftBytes;

    /** The bytes of all parts of the response. */
    private final AtomicLong responseBytes;

    private long bytes;

    private ResponseShare(MemoryAccount account, long overdraftBytes, AtomicLong responseBytes) {
        this.account = account;
        this.overdraftBytes = overdraftBytes;
        this.responseBytes = responseBytes;
    }

    /** Opens the empty share of a response that can be built again later. */
    public static ResponseShare of(MemoryAccount account) {
        return new ResponseShare(account, 0, new AtomicLong());
    }

    /** For a response that cannot wait, such as that of a write. These may overdraw by half of the reserve together. */
    public static ResponseShare urgent(MemoryAccount account) {
        return new ResponseShare(account, account.reserve() / 2, new AtomicLong());
    }

    /** Opens another share of the same response, which is closed separately. */
    public ResponseShare newPart() {
        return new ResponseShare(account, overdraftBytes, responseBytes);
    }

    /**
     * Takes more bytes.
     *
     * @throws KvException RESPONSE_TOO_LARGE if they do not fit; bytes taken before stay taken
     */
    public void take(long more) throws KvException {
        if (more == 0) {
            return;
        }
        long needed = responseBytes.get() + more;
        boolean small = needed <= SMALL_BYTES;
        // Bytes that do not fit must not be counted even briefly: a port that sees them would drop other responses.
        if (needed > account.limit() || (!small && lacksRoomFor(more))) {
            throw KvException.responseTooLarge(needed);
        }
        account.take(more);
        if (!small && lacksRoomFor(0)) {
            // Another thread has taken the same room.
            account.release(more);
            throw KvException.responseTooLarge(needed);
        }
        responseBytes.addAndGet(more);
        bytes += more;
    }

    private boolean lacksRoomFor(long more) {
        long wanted = account.used() + more;
        return wanted > account.reserve() && wanted > account.capacity() + overdraftBytes;
    }

    /** Returns all bytes of this share. Idempotent. */
    @Override
    public void close() {
        account.release(bytes);
        responseBytes.addAndGet(-bytes);
        bytes = 0;
    }
}
