package dev.cairn.mvcc.store;

import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.Flusher;

/** All that any thread may do with the store. It cannot change a key or a table. */
public interface SharedStore extends StoreReads, StoreSpace, StoreExports {
    /** The applied state that the backend held when the store was opened. */
    AppliedState appliedState();

    /** The flusher, which the server runs on its own thread. */
    Flusher flusher();
}
