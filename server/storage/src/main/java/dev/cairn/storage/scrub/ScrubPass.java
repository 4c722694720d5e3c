package dev.cairn.storage.scrub;

import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.lmdb.PageCheck;
import dev.cairn.mvcc.inspection.StoreScrub;
import dev.cairn.telemetry.metrics.ScrubMetrics;
import dev.cairn.wal.WalScrub;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Reads the log and then the store once, in small steps. Confined to the scrub's thread. */
final class ScrubPass {
    private static final long STEP_BYTES = 256 << 10;

    private enum Stage {
        /** The structure of LMDB's pages is checked at once, together with the first step of the log. */
        PAGES,
        LOG,
        STORE,
        DONE
    }

    private final WalScrub log;
    private final StoreScrub store;
    private final Path storeDirectory;
    private final ScrubMetrics metrics;

    private Stage stage;

    /** @param checksPages whether damage is likely enough to check the pages before LMDB reads them */
    ScrubPass(WalScrub log, StoreScrub store, Path storeDirectory, boolean checksPages, ScrubMetrics metrics) {
        this.log = log;
        this.store = store;
        this.storeDirectory = storeDirectory;
        this.metrics = metrics;
        stage = checksPages ? Stage.PAGES : firstRecords();
    }

    /** Reads the next part, and returns whether the pass is done. An exception ends the pass. */
    boolean step() throws IOException {
        if (stage == Stage.PAGES) {
            checkPages();
            stage = firstRecords();
        }
        if (stage == Stage.LOG) {
            metrics.logBytes.add(log.step(STEP_BYTES));
            stage = log.isDone() ? Stage.STORE : Stage.LOG;
        } else if (stage == Stage.STORE) {
            metrics.storeBytes.add(store.step(STEP_BYTES));
            stage = store.isDone() ? Stage.DONE : Stage.STORE;
        }
        return stage == Stage.DONE;
    }

    private Stage firstRecords() {
        return log.isDone() ? Stage.STORE : Stage.LOG;
    }

    /**
     * A damaged page ends the process once LMDB reads it, and this member may be needed for the quorum. A commit or an
     * exchange of the file can disturb one check, so only damage that a second check confirms counts.
     */
    private void checkPages() throws IOException {
        Optional<String> found = damagedPage().isPresent() ? damagedPage() : Optional.empty();
        if (found.isPresent()) {
            throw new DamagedStoreException(found.get());
        }
    }

    private Optional<String> damagedPage() throws IOException {
        ReadTxn held = store.open();
        try {
            return PageCheck.run(storeDirectory);
        } finally {
            held.close();
        }
    }
}
