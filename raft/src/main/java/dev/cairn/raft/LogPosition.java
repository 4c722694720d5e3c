package dev.cairn.raft;

/** A position in the log. Term and index together identify an entry on all nodes. */
record LogPosition(long term, long index) {
    /**
     * Whether a log that ends here is at least as up to date as a log that ends at the other position (section 5.4.1 of
     * the Raft paper).
     */
    boolean isUpToDateWith(LogPosition there) {
        return term > there.term || term == there.term && index >= there.index;
    }
}
