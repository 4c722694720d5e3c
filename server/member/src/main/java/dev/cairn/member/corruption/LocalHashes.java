package dev.cairn.member.corruption;

import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.store.StoreExports;
import java.util.List;

/** The hashes of this member's store. Thread-safe; slow. */
public interface LocalHashes {
    /**
     * Computes the hash at the revision; 0 for the current one.
     *
     * @throws KvException COMPACTED or FUTURE_REVISION
     * @throws dev.cairn.mvcc.DamagedStoreException when a record is damaged; the member goes on
     */
    HashKv at(long revision) throws KvException;

    /** The hashes stored by the last compactions, in any order. */
    List<HashKv> compareCompactionHashes();

    static LocalHashes of(StoreExports store) {
        return new LocalHashes() {
            @Override
            public HashKv at(long revision) throws KvException {
                return store.hashKvForCheck(revision);
            }

            @Override
            public List<HashKv> compareCompactionHashes() {
                return store.compactionHashes();
            }
        };
    }
}
