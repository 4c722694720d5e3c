package dev.cairn.backup.recording;

import dev.cairn.mvcc.snapshot.TableChanges;
import dev.cairn.mvcc.snapshot.TableJournal;

/**
 * The archive's position in the {@link TableJournal}. Changes are returned again until they are released, so a failed
 * write loses none. Confined to one thread at a time.
 */
final class JournalTail {
    private final TableJournal journal;
    private long returnedIndex = -1;
    private long releasedIndex = -1;

    JournalTail(TableJournal journal) {
        this.journal = journal;
    }

    /** The changes for a group that leads from one complete revision to another, or to the same. */
    TableChanges next(long releasedRevision, long completeRevision) {
        TableChanges changes = journal.read(releasedIndex, releasedRevision, completeRevision);
        returnedIndex = changes.lastIndex();
        return changes;
    }

    /**
     * Whether the last result covers entries that are not archived. A group must record them even if they changed
     * nothing, because after a restart the journal no longer knows that they did not.
     */
    boolean hasAdvanced() {
        return returnedIndex > releasedIndex;
    }

    /** Confirms that the last result is durable. */
    void release() {
        releasedIndex = returnedIndex;
    }
}
