package dev.cairn.member.audit;

import dev.cairn.config.AuditSettings;
import dev.cairn.files.FileFailures;
import dev.cairn.telemetry.metrics.CairnMetrics;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queues records and writes them in batches on a thread of its own. Thread-safe; only opening and closing block.
 *
 * <p><b>Bound.</b> A failed write is repeated until it succeeds. Beyond {@value #QUEUED_BYTES_MAX} queued bytes,
 * records are dropped, and a later line says how many. With {@code --audit-sync}, callers instead refuse new calls
 * while the audit {@link #isBlocked}, so the queue exceeds the bound only by the calls in flight.
 */
public final class AuditLog implements AutoCloseable {
    /** The call of a line that reports dropped records. */
    static final String DROPPED = "AuditDropped";

    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);
    private static final Logger LINES = LoggerFactory.getLogger(AuditSettings.LOGGER);

    private static final int QUEUED_BYTES_MAX = 16 << 20;
    private static final int RECORD_OVERHEAD_BYTES = 200;
    private static final int BATCH_CHARS_MAX = 256 << 10;

    /** While no caller waits, records gather for this long, which saves a wake-up and a write for each. */
    private static final long GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long CLOSE_SECONDS = 10;

    private record Pending(
            AuditRecord record, long bytes, @Nullable Runnable whenDurable) {}

    private final AuditSettings settings;
    private final AuditRules rules;
    private final CairnMetrics metrics;
    private final ExecutorService writer;
    private final @Nullable AuditFile file;
    private final RecentAudit recent = new RecentAudit();
    private final Queue<Pending> queue = new ConcurrentLinkedQueue<>();
    private final AtomicLong queuedBytes = new AtomicLong();
    private final AtomicLong dropped = new AtomicLong();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile boolean failing;

    /** The last line that was written. */
    private volatile AuditFormat.Line last = AuditFormat.Line.BEFORE_FIRST;

    /** @param writer has one thread; closed with this object */
    public AuditLog(AuditSettings settings, CairnMetrics metrics, ExecutorService writer) throws IOException {
        this.settings = settings;
        this.rules = new AuditRules(settings);
        this.metrics = metrics;
        this.writer = writer;
        Path path = settings.file();
        this.file = path == null ? null : new AuditFile(path, settings);
        if (file != null) {
            try {
                last = file.lastLine();
            } catch (IOException e) {
                file.abandon();
                throw e;
            }
        }
        metrics.auditSequence.setSupplier(() -> last.sequence());
        metrics.auditFailing.setSupplier(() -> failing ? 1 : 0);
    }

    /** Whether other calls than the console's may be recorded. */
    public boolean isEnabled() {
        return settings.enabled();
    }

    public boolean records(AuditRecord.Client client, AuditRecord.Action action) {
        return rules.records(client, action);
    }

    /** Whether calls that would be recorded must be refused. */
    public boolean isBlocked() {
        return settings.sync() && (failing || isFull());
    }

    public RecentAudit recent() {
        return recent;
    }

    /** Queues a record that no response waits for, if the rules select it. */
    public void add(AuditRecord record) {
        if (!records(record.client(), record.action())) {
            return;
        }
        if (isFull()) {
            dropped.incrementAndGet();
            metrics.auditDropped.increment();
            schedule();
        } else {
            enqueue(record, null);
        }
    }

    /**
     * As {@link #add(AuditRecord)}. Then responds: at once or, with {@code --audit-sync}, after the line is durable.
     */
    public void add(AuditRecord record, Runnable respond) {
        if (settings.sync() && records(record.client(), record.action())) {
            enqueue(record, respond);
        } else {
            add(record);
            respond.run();
        }
    }

    private boolean isFull() {
        return queuedBytes.get() > QUEUED_BYTES_MAX;
    }

    private void enqueue(AuditRecord record, @Nullable Runnable whenDurable) {
        long bytes = (long) RECORD_OVERHEAD_BYTES + record.action().subject().length();
        for (AuditRecord.Keys keys : record.action().keys()) {
            bytes += RECORD_OVERHEAD_BYTES
                    + keys.range().start().size()
                    + keys.range().rangeEnd().size();
        }
        queuedBytes.addAndGet(bytes);
        queue.add(new Pending(record, bytes, whenDurable));
        schedule();
    }

    private void schedule() {
        if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
            try {
                writer.execute(this::drain);
            } catch (RejectedExecutionException e) {
                LOG.warn("a call ended after the audit was closed");
            }
        }
    }

    private void drain() {
        if (!settings.sync()) {
            LockSupport.parkNanos(GATHER_NANOS);
        }
        scheduled.set(false);
        // Records that arrive meanwhile have scheduled another run.
        long missed = dropped.getAndSet(0);
        if (missed > 0) {
            var action = new AuditRecord.Action(AuditSettings.Kind.ADMIN, DROPPED, List.of(), missed + " calls", 0);
            queue.add(new Pending(
                    new AuditRecord(System.currentTimeMillis(), AuditRecord.Client.SERVER, action, "", 0, false),
                    0,
                    null));
        }
        boolean more = !queue.isEmpty();
        while (more) {
            more = writeBatch();
        }
    }

    /** Returns whether a full batch was written, so that more records may be pending. */
    private boolean writeBatch() {
        List<Pending> batch = new ArrayList<>();
        StringBuilder lines = new StringBuilder();
        AuditFormat.Line line = last;
        while (lines.length() < BATCH_CHARS_MAX && !queue.isEmpty()) {
            Pending pending = queue.remove();
            batch.add(pending);
            line = line.next(pending.record());
            String text = line.text();
            recent.add(pending.record(), text);
            lines.append(text).append('\n');
        }
        if (file == null) {
            lines.toString().lines().forEach(LINES::info);
        } else if (!append(file, lines.toString().getBytes(StandardCharsets.UTF_8))) {
            return false;
        }
        last = line;
        batch.forEach(this::release);
        return lines.length() >= BATCH_CHARS_MAX;
    }

    private void release(Pending written) {
        queuedBytes.addAndGet(-written.bytes());
        try {
            if (written.whenDurable() != null) {
                written.whenDurable().run();
            }
        } catch (RuntimeException e) {
            LOG.warn("failed to respond to an audited call", e);
        }
    }

    private boolean append(AuditFile to, byte[] lines) {
        while (true) {
            try {
                to.append(lines, last);
                failing = false;
                return true;
            } catch (IOException e) {
                if (!failing) {
                    LOG.atError()
                            .setMessage("failed to write the audit; retrying")
                            .addKeyValue("error", FileFailures.text(e))
                            .log();
                }
                failing = true;
                if (writer.isShutdown()) {
                    return false;
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }

    /** Writes the queued records, and logs the last hash, by which a file that was cut short is found later. */
    @Override
    public void close() {
        writer.shutdown();
        try (file) {
            if (!writer.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS) || failing) {
                LOG.error("closing the audit with unwritten records");
            }
        } catch (IOException e) {
            LOG.error("failed to close the audit", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (file != null) {
            LOG.atInfo()
                    .setMessage("closed audit file")
                    .addKeyValue("last-seq", last.sequence())
                    .addKeyValue("last-hash", last.hash())
                    .log();
        }
    }
}
