package dev.cairn.storage.directory;

import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.IdSet;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.EntrySink;
import dev.cairn.wal.WalContents;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.nio.file.Path;

/**
 * What one pass over a member's log has shown. Immutable.
 *
 * @param start the snapshot record after which the log was read
 * @param earliestMember a voter of that record, or else the member that the first entry adds; 0 if there is neither
 * @param appliedTerm the term of the last entry that the store includes; 0 if the log lacks that index
 */
public record LogFacts(Path wal, SnapshotMetadata start, WalContents contents, long earliestMember, long appliedTerm) {
    /** Reads the log without a lock, and also passes its entries to {@code further}. */
    public static LogFacts read(Path wal, SnapshotMetadata start, long applied, EntrySink further) throws IOException {
        try (WalReader reader = WalReader.open(wal, start.index(), start.term())) {
            return read(wal, reader, start, applied, further);
        }
    }

    /** @param applied the index of the last entry that the store includes */
    public static LogFacts read(Path wal, WalReader reader, SnapshotMetadata start, long applied, EntrySink further)
            throws IOException {
        var pass = new EntrySink() {
            long initialMember;
            long term;

            @Override
            public void entry(Entry entry) {
                if (entry.index() == 1) {
                    initialMember = BootstrapLog.initialMember(entry);
                }
                if (entry.index() <= applied) {
                    term = entry.index() == applied ? entry.term() : 0;
                }
            }

            @Override
            public void restart() {
                term = 0;
            }
        };
        WalContents contents = reader.read(pass.andThen(further));
        IdSet voters = start.confState().voters();
        return new LogFacts(
                wal,
                start,
                contents,
                voters.isEmpty() ? pass.initialMember : voters.get(0),
                applied == start.index() ? start.term() : pass.term);
    }

    public MemberIdentity identity() {
        return new MemberIdentity(
                contents.metadata().clusterId(), contents.metadata().nodeId());
    }
}
