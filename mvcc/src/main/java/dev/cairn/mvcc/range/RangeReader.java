package dev.cairn.mvcc.range;

import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;

/**
 * Reads a long range in pieces at one revision, for responses that wait for the network between pieces. Between two
 * calls, no resource of the store is held, except by the {@linkplain RangeResult#deferred deferred part} of a piece
 * until that is closed. If the revision is compacted in the meantime, the next call fails with COMPACTED.
 *
 * <p>Confined to one thread at a time.
 */
public interface RangeReader {
    /** The store's current revision when the reader was created. This is the revision for the response header. */
    long revision();

    /** Whether {@link #next} may return more key-values. True before the first call if the range may contain keys. */
    boolean hasNext();

    /**
     * Returns the next key-values in key order, at most {@code limit}. The result is empty only if there are no more.
     * The fields {@code count} and {@code more} of the result are not set. Close it.
     *
     * @throws KvException COMPACTED when the revision has been compacted since, or RESPONSE_TOO_LARGE
     */
    RangeResult next(int limit, ResponseReservation memory) throws KvException;

    /** Whether the limit of the request excludes keys. Meaningful only after {@link #hasNext} has returned false. */
    boolean more();

    /**
     * The number of all keys in the range at the revision, regardless of the request's limit. Scans the keys that were
     * not read.
     *
     * @throws KvException COMPACTED when the revision has been compacted since
     */
    long count() throws KvException;
}
