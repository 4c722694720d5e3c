package dev.cairn.backup.archive;

/**
 * A point in the history of a cluster. It needs the log index as well as the revision, because users, roles and quotas
 * change without a new revision. Immutable.
 */
public record Position(long index, long revision) {
    public static final Position ZERO = new Position(0, 0);

    /** The end of a timeline that has not ended. */
    public static final Position OPEN = new Position(Long.MAX_VALUE, Long.MAX_VALUE);

    /** Whether this position is beyond the other one, in its index or in its revision. */
    public boolean exceeds(Position other) {
        return index > other.index || revision > other.revision;
    }

    public Position max(Position other) {
        return new Position(Math.max(index, other.index), Math.max(revision, other.revision));
    }
}
