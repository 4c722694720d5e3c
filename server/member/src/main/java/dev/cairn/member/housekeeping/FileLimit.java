package dev.cairn.member.housekeeping;

import dev.cairn.incident.Incident;
import dev.cairn.loops.Duty;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.apply.BackendQuota;
import dev.cairn.mvcc.store.StoreSpace;
import dev.cairn.threads.ThreadOwner;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the store's file close to the quota. The quota counts only the pages in use, but a long value needs adjacent
 * pages, so the file can grow although many are free.
 *
 * <p>A file that, without its overhead, exceeds the quota by more than an eighth is defragmented, if that frees at
 * least an eighth of the quota. etcd would have raised NOSPACE before. If the copy fails, as on a small disk, the store
 * counts as full until a later attempt or an operator has made the file smaller.
 *
 * <p>A duty of the flushing thread, so that it sees the file after each flush.
 */
public final class FileLimit implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(FileLimit.class);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int SLACK_SHARE = 8;

    private final StoreSpace store;
    private final BackendQuota quota;
    private final long slackBytes;
    private final Executor executor;
    private final NanoClock clock;

    private volatile boolean running;
    private volatile boolean failed;
    private volatile long retryNanos;

    /** @param slackBytesMin the excess that is allowed even if the quota is small */
    public FileLimit(StoreSpace store, BackendQuota quota, long slackBytesMin, Executor executor, NanoClock clock) {
        this.store = store;
        this.quota = quota;
        this.slackBytes = Math.max(slackBytesMin, quota.limitBytes() / SLACK_SHARE);
        this.executor = executor;
        this.clock = clock;
    }

    @Override
    public int doWork(long nowNanos) {
        if (running) {
            return 0;
        }
        long fileBytes = store.fileBytesWithoutOverhead();
        boolean tooLarge = quota.limitBytes() > 0 && fileBytes - slackBytes > quota.limitBytes();
        failed = failed && tooLarge;
        quota.fileTooLarge(failed);
        if (tooLarge && (!failed || nowNanos - retryNanos >= 0) && store.freeBytes() >= slackBytes) {
            running = true;
            try {
                executor.execute(this::defragment);
            } catch (RejectedExecutionException e) {
                // The member is stopping.
                running = false;
            }
        }
        return 0;
    }

    private void defragment() {
        try {
            LOG.atInfo()
                    .setMessage("database file has outgrown the quota; reclaiming its free pages")
                    .addKeyValue("file-size-bytes", store.sizeOnDisk())
                    .addKeyValue("quota-size-bytes", quota.limitBytes())
                    .log();
            store.reclaimFreePages();
            failed = false;
        } catch (RuntimeException e) {
            ThreadOwner.report(Incident.DEFRAGMENTATION_FAILED, String.valueOf(e.getMessage()));
            LOG.atWarn()
                    .setMessage("failed to defragment; writes are refused until the file is smaller."
                            + " Delete and compact keys, or add disk space")
                    .addKeyValue("error", e.getMessage())
                    .log();
            retryNanos = clock.nanos() + RETRY_NANOS;
            failed = true;
        } finally {
            running = false;
        }
    }
}
