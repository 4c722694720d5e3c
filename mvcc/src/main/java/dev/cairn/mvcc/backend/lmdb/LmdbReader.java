package dev.cairn.mvcc.backend.lmdb;

import dev.cairn.mvcc.backend.Backend;
import java.nio.ByteBuffer;
import org.lmdbjava.Env;
import org.lmdbjava.Txn;

/**
 * A native read transaction that is reused: renewed on the latest committed state, and reset when it returns to the
 * pool. Used by one {@link LmdbReadTxn} at a time.
 */
final class LmdbReader {
    final ByteBuffer keyBuffer = ByteBuffer.allocateDirect(Backend.KEY_BYTES_MAX);
    final Txn<ByteBuffer> txn;

    /** Begins the transaction last, so that a full heap cannot leave it open. */
    LmdbReader(Env<ByteBuffer> env) {
        this.txn = env.txnRead();
    }

    void renew() {
        txn.renew();
    }

    void reset() {
        txn.reset();
    }

    /** Frees the native transaction. */
    void dispose() {
        txn.close();
    }
}
