package dev.cairn.admin.audit;

import dev.cairn.config.AuditSettings;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.request.Revocation;
import dev.cairn.telemetry.metrics.CairnMetrics;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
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
 * <p><b>Bound.</b> A failed write is repeated until it succeeds. Beyond {@value #QUEUED_BYTES_MAX} queued bytes the
 * audit {@link #isBlocked}: callers refuse new calls, and those in flight are answered after their lines. So the queue
 * exceeds the bound only by those calls. Records that no response waits for, such as the expiry of a lease, are dropped
 * then, and a later line says how many. Refused calls have a {@link RefusalLimit} of their own.
 */
public final class AuditLog implements AutoCloseable {
    /** How often {@link #countRefusals} is due. */
    public static final Duration REFUSAL_INTERVAL = Duration.ofSeconds(10);

    /** The value of the field {@code call} in a line that reports dropped records. */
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
            AuditFormat.Content content,
            long bytes,
            @Nullable Runnable whenDurable) {}

    private final AuditSettings settings;
    private final AuditRules rules;
    private final CairnMetrics metrics;
    private final ExecutorService writer;
    private final @Nullable AuditFile file;
    private final @Nullable AuditHead head;
    private final RefusalLimit refusals = new RefusalLimit();
    private final RecentAudit recent = new RecentAudit();
    private final Queue<Pending> queue = new ConcurrentLinkedQueue<>();
    private final AtomicLong queuedBytes = new AtomicLong();
    private final AtomicLong dropped = new AtomicLong();
    private final AtomicBoolean scheduled = new AtomicBoolean();

    /** Why the last write has failed; empty if it has not. */
    private volatile String failure = "";

    /** The last line that was written. */
    private volatile AuditFormat.Line last = AuditFormat.Line.BEFORE_FIRST;

    /**
     * @param memberDirectory holds the {@link AuditHead}
     * @param writer has one thread; closed with this object
     */
    public AuditLog(AuditSettings settings, Path memberDirectory, CairnMetrics metrics, ExecutorService writer)
            throws IOException {
        this.settings = settings;
        this.rules = new AuditRules(settings);
        this.metrics = metrics;
        this.writer = writer;
        Path path = settings.file();
        this.file = path == null ? null : new AuditFile(path, settings);
        this.head = file == null || path == null ? null : resume(file, path, memberDirectory);
        metrics.auditSequence.setSupplier(() -> last.sequence());
        metrics.auditFailing.setSupplier(() -> failure.isEmpty() ? 0 : 1);
    }

    /**
     * Finds the line after which the chain continues. If the head is ahead of the file, the chain continues from the
     * head. For example, if the head is at line 90 and the file ends at line 80, the next line is 91, so a verification
     * shows that ten lines are missing.
     */
    private AuditHead resume(AuditFile opened, Path path, Path memberDirectory) throws IOException {
        AuditHead kept = null;
        try {
            AuditFormat.Line written = opened.lastLine();
            kept = new AuditHead(memberDirectory, path);
            AuditFormat.Line noted = kept.read();
            last = noted.sequence() > written.sequence() ? noted : written;
            if (last.sequence() > 0) {
                kept.write(last);
            }
            return kept;
        } catch (IOException e) {
            opened.abandon();
            if (kept != null) {
                kept.close();
            }
            throw e;
        }
    }

    /** Whether calls may be recorded that do not come from the console. */
    public boolean isEnabled() {
        return settings.enabled();
    }

    /** Whether a call that is about to begin must be refused. */
    public boolean blocks(AuditRecord.Client client, AuditRecord.Action action) {
        return isBlocked() && rules.records(client, action, false);
    }

    /** Whether calls that would be recorded must be refused. */
    public boolean isBlocked() {
        return isFull() || (settings.sync() && !failure.isEmpty());
    }

    public RecentAudit recent() {
        return recent;
    }

    /** Queues a record that no response waits for, if the rules select it. */
    public void add(AuditRecord record) {
        if (rules.records(record)) {
            offer(AuditFormat.complete(record));
        }
    }

    /**
     * Queues the record of a call, if the rules select it. Then responds: at once, or after the line is written if the
     * queue is full or {@code --audit-sync} is set.
     */
    public void add(AuditRecord record, Runnable respond) {
        if (rules.records(record)) {
            add(AuditFormat.complete(record), respond);
        } else {
            respond.run();
        }
    }

    /**
     * Like {@link #add(AuditRecord, Runnable)}, for a call that was refused and has had no effect. The call gets one
     * short line, or is only counted if it exceeds the {@link RefusalLimit}.
     */
    public void addRefused(AuditRecord record, Runnable respond) {
        if (!rules.records(record)) {
            respond.run();
        } else if (!refusals.admits(record.client())) {
            metrics.auditRefusalsCounted.increment();
            respond.run();
        } else if (isBlocked()) {
            offer(List.of(AuditFormat.brief(record)));
            respond.run();
        } else {
            add(List.of(AuditFormat.brief(record)), respond);
        }
    }

    /** Writes the counts of the refused calls that got no line of their own. */
    public void countRefusals() {
        refusals.nextInterval().forEach(count -> offer(AuditFormat.complete(count)));
    }

    /**
     * Records the keys that the end of a lease has deleted, if no call on this member records them. The member that
     * proposed the revocation records them too, unless it has given up waiting or has stopped.
     */
    public void leaseEnded(String user, Revocation ended) {
        if (isEnabled() && !ended.keys().isEmpty()) {
            var client = new AuditRecord.Client(user, "", "", AuditRecord.Client.SERVER.via());
            AuditRecord record = AuditRecord.of(ended, client, "LeaseEnd");
            // Do not claim the revision. The record on the proposing member names its author.
            add(new AuditRecord(record.timeMillis(), client, record.action(), "OK", record.revision(), false));
        }
    }

    /** Records the end of a lease that this member has found expired. */
    public void leaseExpired(Revocation ended) {
        if (isEnabled()) {
            add(AuditRecord.of(ended, AuditRecord.Client.SERVER, "LeaseExpiry"));
        }
    }

    /** Records a change of members or alarms that this member has proposed for a repair. */
    public void administered(String call, String subject, String outcome) {
        var action = new AuditRecord.Action(AuditSettings.Kind.ADMIN, call, List.of(), subject, 0);
        add(AuditRecord.of(AuditRecord.Client.SERVER, action, outcome));
    }

    private void add(List<AuditFormat.Content> lines, Runnable respond) {
        if (settings.sync() || isFull()) {
            enqueue(lines, respond);
        } else {
            enqueue(lines, null);
            respond.run();
        }
    }

    private void offer(List<AuditFormat.Content> lines) {
        if (isFull()) {
            dropped.incrementAndGet();
            metrics.auditDropped.increment();
            schedule();
        } else {
            enqueue(lines, null);
        }
    }

    private boolean isFull() {
        return queuedBytes.get() > QUEUED_BYTES_MAX;
    }

    private void enqueue(List<AuditFormat.Content> lines, @Nullable Runnable whenDurable) {
        for (int i = 0; i < lines.size(); i++) {
            AuditRecord.Action action = lines.get(i).record().action();
            long bytes = (long) RECORD_OVERHEAD_BYTES + action.subject().length();
            for (AuditRecord.Keys keys : action.keys()) {
                bytes += RECORD_OVERHEAD_BYTES
                        + keys.range().start().size()
                        + keys.range().rangeEnd().size();
            }
            queuedBytes.addAndGet(bytes);
            queue.add(new Pending(lines.get(i), bytes, i == lines.size() - 1 ? whenDurable : null));
        }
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
            AuditFormat.complete(AuditRecord.of(AuditRecord.Client.SERVER, action, ""))
                    .forEach(line -> queue.add(new Pending(line, 0, null)));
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
            line = line.next(pending.content());
            String text = line.text();
            recent.add(pending.content().record(), text);
            lines.append(text).append('\n');
        }
        if (file == null) {
            lines.toString().lines().forEach(LINES::info);
        } else if (!append(file, lines.toString().getBytes(StandardCharsets.UTF_8))) {
            return false;
        }
        last = line;
        if (head != null) {
            head.write(line);
        }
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
                failure = "";
                return true;
            } catch (IOException e) {
                if (failure.isEmpty()) {
                    LOG.atError()
                            .setMessage("failed to write the audit; retrying")
                            .addKeyValue("error", GoErrors.text(e))
                            .log();
                }
                failure = GoErrors.text(e);
                if (writer.isShutdown()) {
                    return false;
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }

    /**
     * Writes the queued records, and logs the last hash. With that hash, a later check can detect that the file was cut
     * short.
     */
    @Override
    public void close() {
        countRefusals();
        writer.shutdown();
        try (head;
                file) {
            if (!writer.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS) || !failure.isEmpty()) {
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
