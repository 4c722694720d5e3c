package dev.cairn.storage.scrub;

import dev.cairn.gotext.GoErrors;
import dev.cairn.incident.Incident;
import dev.cairn.loops.Duty;
import dev.cairn.loops.NanoClock;
import dev.cairn.mvcc.store.StoreExports;
import dev.cairn.telemetry.metrics.ScrubMetrics;
import dev.cairn.threads.ThreadOwner;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when the log and the store are read for damage, and how fast.
 *
 * <pre>
 * Idle              the interval has passed      Periodic
 * Idle, Periodic    an urgent pass is wanted     Urgent, with a new pass
 * Periodic, Urgent  the pass is done, or fails   Idle
 * </pre>
 *
 * <p>Confined to a thread that may block on the disk and is never interrupted. It stops before the store and the log
 * are closed. {@link #damage} and {@link #copyRefusal} are thread-safe.
 */
public final class Scrub implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);

    /** A pause takes this many times as long as its step, so the scrub makes way on a busy processor or disk. */
    private static final int PAUSE_FACTOR = 49;

    /** With the size of a step, this limits a periodic pass to 25 MiB/s, which leaves the disk to the log. */
    private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(10);

    private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

    /** Before the first pass. Shorter than most intervals, so that a member that restarts daily is scrubbed too. */
    private static final long DELAY_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** Before the first pass after an abrupt end. */
    private static final long SOON_NANOS = TimeUnit.SECONDS.toNanos(1);

    sealed interface State {}

    record Idle() implements State {}

    sealed interface Reading extends State {
        ScrubPass pass();

        long startedNanos();
    }

    record Periodic(ScrubPass pass, long startedNanos) implements Reading {}

    /** A repair or an alert waits for this pass, so it takes half of the thread's time. */
    record Urgent(ScrubPass pass, long startedNanos) implements Reading {}

    private final long intervalNanos;
    private final WalWriter wal;
    private final StoreExports store;
    private final LastRun lastRun;
    private final Runnable wake;
    private final ScrubMetrics metrics;
    private final NanoClock clock;
    private final ScrubFindings findings;
    private final Probation probation;

    private State state = new Idle();
    private long nextStepNanos;

    /** Any thread sets this, and the end of an urgent pass clears it. */
    private volatile boolean urgentPassWanted;

    /**
     * @param interval from the end of a pass to the start of the next; zero for no passes
     * @param wake wakes the duty's thread
     */
    public Scrub(
            Duration interval,
            WalWriter wal,
            StoreExports store,
            LastRun lastRun,
            Runnable wake,
            ScrubMetrics metrics,
            NanoClock clock) {
        this.intervalNanos = interval.toNanos();
        this.wal = wal;
        this.store = store;
        this.lastRun = lastRun;
        this.wake = wake;
        this.metrics = metrics;
        this.clock = clock;
        long now = clock.nanos();
        findings = new ScrubFindings(metrics, now);
        probation = new Probation(lastRun, now);
        nextStepNanos = now + Math.min(intervalNanos, probation.isCleared() ? DELAY_NANOS : SOON_NANOS);
    }

    /** The wrong checksum that the last pass has found; null if there is none. */
    public @Nullable String damage() {
        return findings.damage();
    }

    /**
     * Why the store must not be sent to another member now; null if a recent pass has found it intact. A damaged store
     * could not be sent. Starts an urgent pass if there is no recent one, also without an interval.
     */
    public @Nullable String copyRefusal() {
        if (damage() != null) {
            return "the files of the peer are damaged too";
        }
        if (findings.isVerified(clock.nanos())) {
            return null;
        }
        requestUrgentPass();
        return "the peer is verifying its store";
    }

    /**
     * Starts an urgent pass if another background job has failed to read the store, so that alerts and repairs follow
     * without waiting for the next periodic one. Call it every second, on one thread of the member.
     */
    public void followUp() {
        // The failure waits while the last urgent pass is recent, which bounds the time that such passes take.
        RuntimeException failure = findings.isVerified(clock.nanos()) ? null : store.takeToleratedFailure();
        if (failure != null && damage() == null) {
            ThreadOwner.report(Incident.BACKGROUND_READ_FAILED, GoErrors.text(failure));
            LOG.atError()
                    .setMessage("a background job failed to read the store; starting a scrub")
                    .addKeyValue("error", GoErrors.text(failure))
                    .log();
            requestUrgentPass();
        }
    }

    private void requestUrgentPass() {
        urgentPassWanted = true;
        wake.run();
    }

    @Override
    public int doWork(long nowNanos) {
        if (urgentPassWanted && !(state instanceof Urgent)) {
            state = new Urgent(newPass(true), nowNanos);
            nextStepNanos = nowNanos;
        }
        probation.update(nowNanos);
        if (nowNanos - nextStepNanos >= 0) {
            if (state instanceof Idle && intervalNanos != 0) {
                state = new Periodic(newPass(damage() != null), nowNanos);
            }
            if (state instanceof Reading reading) {
                step(reading, nowNanos);
            }
        }
        // A step is always followed by a pause, so it delays a stop by no more than itself.
        return 0;
    }

    private ScrubPass newPass(boolean checksPages) {
        return new ScrubPass(wal.scrub(), store.scrub(), lastRun.store(), checksPages, metrics);
    }

    private void step(Reading reading, long nowNanos) {
        try {
            if (!reading.pass().step()) {
                long now = clock.nanos();
                nextStepNanos = now + pauseAfter(now - nowNanos);
                return;
            }
            findings.completed(reading instanceof Urgent, reading.startedNanos(), clock.nanos());
            probation.passCompleted();
        } catch (IOException | RuntimeException e) {
            findings.failed(e);
        }
        if (reading instanceof Urgent) {
            urgentPassWanted = false;
        }
        state = new Idle();
        nextStepNanos = clock.nanos() + intervalNanos;
    }

    private long pauseAfter(long stepNanos) {
        return state instanceof Urgent
                ? stepNanos
                : Math.clamp(stepNanos * PAUSE_FACTOR, PAUSE_NANOS_MIN, PAUSE_NANOS_MAX);
    }

    @Override
    public long nextDeadlineNanos() {
        if (state instanceof Idle && intervalNanos == 0) {
            return Long.MAX_VALUE;
        }
        long soon = clock.nanos() + SOON_NANOS;
        return !probation.isCleared() && soon - nextStepNanos < 0 ? soon : nextStepNanos;
    }

    @Override
    public void onStop() {
        lastRun.ended();
    }
}
