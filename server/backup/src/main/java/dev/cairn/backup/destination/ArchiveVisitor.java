package dev.cairn.backup.destination;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.mvcc.snapshot.RevisionTail;
import java.io.IOException;
import java.time.Instant;
import java.util.List;

/** Receives the archive of a branch in the order of its revisions, each row once. */
public interface ArchiveVisitor {
    /** The archive lacks the revisions after the first up to the second. Rows of them may have been passed. */
    void gap(long after, long upTo) throws IOException;
    /** A segment is damaged. What no other segment has will be reported as a gap. */
    void damage(ArchiveException reason);

    /**
     * Returns whether to go on.
     *     * @param earliest the rows were written after this time
     * @param time when the rows were archived
     * @param rows the last ones may belong to a revision that continues in the next call
     */
    boolean rows(Instant earliest, Instant time, List<RevisionTail.Row> rows) throws IOException;
}
