package dev.cairn.mvcc.view;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.Revision;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The versions that compactions have removed from the store while one response still needed them. With these copies, a
 * compaction need not wait for a slow client. Thread-safe: the compactor adds, and the response's thread reads.
 *
 * <p>For example, a client pauses in a range of the keys a, b and c at revision 10. Then b is written at 11 and at 12,
 * and a compaction at 12 removes its two older versions. The version that was current at 10 is copied here before the
 * removal is committed. So the response finds a and c in the store, and b here.
 *
 * <p><b>Bound.</b> The copies of all responses of a store share one account. It is not that of responses, so
 * that a paused client cannot delay another request.
 */
public final class VersionCopies implements AutoCloseable {
    /** The approximate heap that a copy takes besides its key-value. */
    private static final int OVERHEAD_BYTES = 160;

    private final KeyRange keys;
    private final MemoryAccount account;
    private final long bytesMax;

    /** Null after the close. */
    @GuardedBy("this")
    private @Nullable Map<Revision, Copy> copies = new HashMap<>();

    @GuardedBy("this")
    private long bytes;

    /**
     * One version of a key.
     *
     * @param id the id of the key
     * @param keyValue not compressed, because a compaction may also remove the dictionary
     */
    public record Copy(Revision revision, Revision id, ByteString keyValue) {}

    /**
     * @param keys contains all keys of the response
     * @param bytesMax limits the copies of all responses together
     */
    public VersionCopies(KeyRange keys, MemoryAccount account, long bytesMax) {
        ByteString end = keys.end();
        this.keys = new KeyRange(KeyRange.copyOf(keys.start()), end == null ? null : KeyRange.copyOf(end));
        this.account = account;
        this.bytesMax = bytesMax;
    }

    boolean covers(ByteString key) {
        return keys.contains(key);
    }

    /** Returns false if the response still needs the copy and the account has no room for it. */
    synchronized boolean add(Copy copy) {
        if (copies == null || copies.containsKey(copy.revision())) {
            return true;
        }
        long more = (long) copy.keyValue().size() + OVERHEAD_BYTES;
        if (account.used() + more > bytesMax || !account.tryTake(more)) {
            return false;
        }
        bytes += more;
        copies.put(copy.revision(), copy);
        return true;
    }

    synchronized @Nullable Copy get(Revision revision) {
        return copies == null ? null : copies.get(revision);
    }

    /** Drops the copies, and returns their memory to the account. Idempotent. */
    @Override
    public synchronized void close() {
        copies = null;
        account.release(bytes);
        bytes = 0;
    }
}
