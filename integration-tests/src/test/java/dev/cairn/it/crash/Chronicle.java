package dev.cairn.it.crash;

import dev.cairn.it.kit.StoreHistory;
import dev.cairn.it.kit.WriteLedger;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.mvccpb.Event;
import java.util.ArrayList;
import java.util.List;

/**
 * The complete history of a store, including compacted revisions, which are read before each compaction. Confined to
 * the test's thread.
 */
final class Chronicle {
    private final List<Event> events = new ArrayList<>();
    private long compacted;

    /** The last revision that was read. A compaction up to this revision loses no history. */
    long read() {
        return events.isEmpty() ? 1 : events.get(events.size() - 1).getKv().getModRevision();
    }

    /** Called before a compaction is requested; its outcome may be unknown. */
    void compacting(long revision) {
        if (revision > read()) {
            throw new IllegalArgumentException("revision " + revision + " is not in the chronicle");
        }
        compacted = Math.max(compacted, revision);
    }

    /**
     * Reads again all revisions that cannot have been compacted, and checks the complete history against the ledger.
     */
    void check(ServerProcess server, WriteLedger ledger) {
        StoreHistory now = StoreHistory.read(server.target(), compacted + 1);
        events.removeIf(event -> event.getKv().getModRevision() > compacted);
        events.addAll(now.events());
        ledger.check(new StoreHistory(now.present(), List.copyOf(events), now.complete()));
    }
}
