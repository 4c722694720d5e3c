package dev.cairn.raft.message;

/**
 * The state that a node must persist: its term, the node it voted for in that term (zero: none) and the highest index
 * that it knows to be committed.
 */
public record HardState(long term, long vote, long commit) {
    /** The state of a new node. */
    public static final HardState EMPTY = new HardState(0, 0, 0);

    /** Whether all fields are zero. In a {@code Ready}, this means "unchanged". */
    public boolean isEmpty() {
        return term == 0 && vote == 0 && commit == 0;
    }
}
