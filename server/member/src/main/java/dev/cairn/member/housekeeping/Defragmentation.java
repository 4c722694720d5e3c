package dev.cairn.member.housekeeping;

import dev.cairn.mvcc.store.StoreSpace;
import dev.cairn.telemetry.logging.HumanBytes;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/** Defragments a store and logs its size before and after, with etcd's messages. One call at a time. */
public final class Defragmentation {
    private static final Logger LOG = LoggerFactory.getLogger(Defragmentation.class);

    private final StoreSpace store;

    public Defragmentation(StoreSpace store) {
        this.store = store;
    }

    /** Defragments the store before the member serves, if that frees at least this many bytes. */
    public void runAtStart(long thresholdBytes) {
        long free = store.totalSize() - store.sizeInUse();
        if (free < thresholdBytes) {
            sizes(LOG.atInfo().setMessage("Skipping defragmentation"))
                    .addKeyValue("bootstrap-defrag-threshold-bytes", thresholdBytes)
                    .addKeyValue("bootstrap-defrag-threshold", HumanBytes.text(thresholdBytes))
                    .log();
            return;
        }
        run();
    }

    /** Copies the store. Requests continue to be served meanwhile. */
    public void run() {
        long diskBefore = store.totalSize();
        long usedBefore = store.sizeInUse();
        long start = System.nanoTime();
        sizes(LOG.atInfo().setMessage("defragmenting")).log();
        store.defragment();
        sizes(LOG.atInfo()
                        .setMessage("finished defragmenting directory")
                        .addKeyValue("current-db-size-bytes-diff", store.totalSize() - diskBefore)
                        .addKeyValue("current-db-size-in-use-bytes-diff", store.sizeInUse() - usedBefore))
                .addKeyValue("took", Duration.ofNanos(System.nanoTime() - start))
                .log();
    }

    private LoggingEventBuilder sizes(LoggingEventBuilder line) {
        long disk = store.totalSize();
        long used = store.sizeInUse();
        return line.addKeyValue("current-db-size-bytes", disk)
                .addKeyValue("current-db-size", HumanBytes.text(disk))
                .addKeyValue("current-db-size-in-use-bytes", used)
                .addKeyValue("current-db-size-in-use", HumanBytes.text(used));
    }
}
