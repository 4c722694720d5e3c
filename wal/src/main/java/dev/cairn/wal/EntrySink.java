package dev.cairn.wal;

import dev.cairn.raft.message.Entry;

/**
 * Receives a log from {@link WalReader} in the order in which it was written. This includes entries that later leaders
 * replaced. An implementation that follows the description of both methods has the current log when the reader reaches
 * the end. Called by the thread that reads.
 */
public interface EntrySink {
    EntrySink DISCARD = new EntrySink() {
        @Override
        public void entry(Entry entry) {}

        @Override
        public void restart() {}
    };

    /** The next entry. It replaces the existing entry at its index and all entries after that one. */
    void entry(Entry entry);

    /**
     * All entries so far were replaced: either by entries at or before the index from which the log is read, or by a
     * snapshot at that index, which a leader sent. The next entry is again the first one after that index.
     */
    void restart();

    /** A sink that passes the log to this one, and then to the other. */
    default EntrySink andThen(EntrySink other) {
        EntrySink first = this;
        return new EntrySink() {
            @Override
            public void entry(Entry entry) {
                first.entry(entry);
                other.entry(entry);
            }

            @Override
            public void restart() {
                first.restart();
                other.restart();
            }
        };
    }
}
