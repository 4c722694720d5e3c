package dev.cairn.member.corruption;

import dev.cairn.loops.Duty;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one kind of check at intervals while a condition holds. Confined to the thread that runs the duty. The
 * check itself runs on the executor, one at a time; a check that falls due while another runs is skipped.
 */
public final class CorruptionDuty implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(CorruptionDuty.class);

    /** The check to run; it may block. */
    public interface Check {
        void run() throws CorruptionCheck.CheckException;
    }

    private final long intervalNanos;
    private final BooleanSupplier wanted;
    private final Check check;
    private final Executor executor;
    private final AtomicBoolean running = new AtomicBoolean();
    private long nextNanos;

    /** @param wanted whether a check that falls due is made, for example whether this member is the leader */
    public CorruptionDuty(Duration interval, BooleanSupplier wanted, Check check, Executor executor, long nowNanos) {
        if (interval.isZero() || interval.isNegative()) {
            throw new IllegalArgumentException("interval: " + interval + " (expected: more than 0)");
        }
        this.intervalNanos = interval.toNanos();
        this.wanted = wanted;
        this.check = check;
        this.executor = executor;
        this.nextNanos = nowNanos + intervalNanos;
    }

    @Override
    public int doWork(long nowNanos) {
        if (nowNanos - nextNanos < 0) {
            return 0;
        }
        nextNanos = nowNanos + intervalNanos;
        if (wanted.getAsBoolean() && running.compareAndSet(false, true)) {
            try {
                executor.execute(this::run);
            } catch (RejectedExecutionException e) {
                // The server is stopping.
                running.set(false);
            }
        }
        return 1;
    }

    private void run() {
        try {
            check.run();
        } catch (CorruptionCheck.CheckException | RuntimeException e) {
            LOG.atWarn()
                    .setMessage("failed to check hash KV")
                    .addKeyValue("error", String.valueOf(e.getMessage()))
                    .log();
        } finally {
            running.set(false);
        }
    }

    @Override
    public long nextDeadlineNanos() {
        return nextNanos;
    }
}
