package dev.cairn.mvcc;

/**
 * The sizes at which the store changes to another path, or ends a step of its work. No result depends on them. A server
 * uses {@link #DEFAULT}; the simulation draws each component from its seed. Immutable.
 *
 * @param partChanges a long entry may be divided after each multiple of this many changes
 * @param deletedKeysAtOnce the keys that the deletion of a range collects before it deletes them
 * @param keyBytesAtOnce the length of keys at which both of these steps end earlier
 * @param rolledBackVersionsAtOnce the versions of an unfinished entry that a start removes in one transaction
 * @param changesPerChunk the length of the arrays that hold the changes of the overlay
 * @param indexEntriesPerStep the entries of the index that are written while other work waits
 * @param indexEntriesAtOnce the entries of the index that are written in one transaction when the store closes
 * @param historyEventsAtOnce from this number of events on, even a single revision is read in pieces
 * @param historyBytesAtOnce the same limit for the size of the key-values
 * @param compactionsWaitingMax a further compaction is merged with the last one that waits
 * @param hashSegmentRecords the records whose checksum a compaction keeps for the next one as a unit
 * @param hashSegmentsMax the number of such units; a larger store has larger ones
 * @param hashFilterBits the size of the filter of superseded revisions. With more revisions, more keys are looked up
 * @param dictionarySampleBytes the size of the values on which a dictionary is trained; 2 MiB take a tenth of a second
 * @param recompressedRecordsPerStep the records that a defragmentation compresses again between two flushes
 * @param imagePieceBytes the data of a snapshot that is read in one transaction, or compressed in one task of an
 *     import, unless a single record is larger
 * @param imagePiecePairs the same limit for the number of records
 * @param loadBatchBytes the revisions of a received store that are written in one transaction; more would outlive
 *     the young generation
 * @param loadBatchRevisions the same limit for their number
 * @param loadKeysBytes the memory for the keys of a received store that are not written yet
 * @param sliceEntries the entries of one slice of a long read; 2048 take about half a millisecond
 * @param shortReadEntriesMax the most entries of a short range in the backend, and in the overlay, with deleted keys
 * @param sortedValueBytes the part of each value that a sort by value keeps in memory
 * @param spaceRecordsPerStep the records that a scan of the used space reads in one transaction
 * @param versionCopyBytesMax the memory for removed versions that responses still need; beyond it a compaction waits
 */
public record StoreLimits(
        int partChanges,
        int deletedKeysAtOnce,
        long keyBytesAtOnce,
        int rolledBackVersionsAtOnce,
        int changesPerChunk,
        int indexEntriesPerStep,
        int indexEntriesAtOnce,
        int historyEventsAtOnce,
        long historyBytesAtOnce,
        int compactionsWaitingMax,
        int hashSegmentRecords,
        int hashSegmentsMax,
        int hashFilterBits,
        int dictionarySampleBytes,
        int recompressedRecordsPerStep,
        long imagePieceBytes,
        int imagePiecePairs,
        long loadBatchBytes,
        int loadBatchRevisions,
        long loadKeysBytes,
        int sliceEntries,
        int shortReadEntriesMax,
        int sortedValueBytes,
        int spaceRecordsPerStep,
        long versionCopyBytesMax,
        Counts counts,
        LeaseScan leaseScan) {
    public static final StoreLimits DEFAULT = new StoreLimits(
            /* partChanges= */ 1000,
            /* deletedKeysAtOnce= */ 1000,
            /* keyBytesAtOnce= */ 2 << 20,
            /* rolledBackVersionsAtOnce= */ 1000,
            /* changesPerChunk= */ 1024,
            /* indexEntriesPerStep= */ 4000,
            /* indexEntriesAtOnce= */ 50_000,
            /* historyEventsAtOnce= */ 10_000,
            /* historyBytesAtOnce= */ 8 << 20,
            /* compactionsWaitingMax= */ 64,
            /* hashSegmentRecords= */ 128,
            /* hashSegmentsMax= */ 1 << 15,
            /* hashFilterBits= */ 1 << 20,
            /* dictionarySampleBytes= */ 2 << 20,
            /* recompressedRecordsPerStep= */ 1000,
            /* imagePieceBytes= */ 256 << 10,
            /* imagePiecePairs= */ 2048,
            /* loadBatchBytes= */ 4 << 20,
            /* loadBatchRevisions= */ 50_000,
            /* loadKeysBytes= */ 64 << 20,
            /* sliceEntries= */ 2048,
            /* shortReadEntriesMax= */ 32,
            /* sortedValueBytes= */ 64,
            /* spaceRecordsPerStep= */ 2000,
            /* versionCopyBytesMax= */ 128 << 20,
            new Counts(64, 256, 1024, 16, 64, 16 << 20),
            new LeaseScan(20_000, 1024));

    /**
     * The limits of the chunks from which long ranges are counted.
     *
     * @param scannedKeys the number of keys that are counted one by one before chunks are used
     * @param chunkEntries the number of entries in a new chunk
     * @param chunkKeysMax a chunk with more live keys is dropped
     * @param correctedMax a chunk in which the overlay has more keys is scanned
     * @param chunksAtOnce a count shares its new chunks once it has this many
     * @param bytesMax the maximum memory for the chunks of one state
     */
    public record Counts(
            int scannedKeys, int chunkEntries, int chunkKeysMax, int correctedMax, int chunksAtOnce, long bytesMax) {}

    /**
     * The maximum number of entries in one step of the scan that attaches keys to their leases.
     *
     * @param first for the first step; a store with fewer entries is scanned at once
     * @param further for each step while entries are applied; 1024 take well under a millisecond
     */
    public record LeaseScan(int first, int further) {}
}
