package dev.cairn.backup.archive;

import java.time.Instant;

/** The point in time to restore. */
public sealed interface Target {
    /** The state of the store when this was its newest revision. */
    record AtRevision(long revision) implements Target {
        public AtRevision {
            if (revision < 1) {
                throw new IllegalArgumentException("revision: " + revision + " (expected: at least 1)");
            }
        }
    }

    /**
     * The state of the store at this time, according to the archive. It includes everything that was archived by then,
     * and nothing that was written later.
     */
    record AtTime(Instant time) implements Target {}

    /**
     * The newest state that the backups hold.
     *
     * @param now the current time. A backup with a later time is assumed to come from a wrong clock.
     */
    record Latest(Instant now) implements Target {}
}
