package dev.cairn.etcdutl.print;

import dev.cairn.storage.snapshot.DatabaseExport;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;

/**
 * Shows progress on a terminal in one line that is overwritten. Prints nothing if standard error is not a terminal, and
 * nothing within the first second. Confined to the working thread.
 */
public final class ProgressLine implements WorkProgress, DatabaseExport.Progress, AutoCloseable {
    private static final long SHOWN_AFTER_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long SHOWN_EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int WIDTH = 30;

    /** Set by the start script, because not every JDK can tell whether standard error is a terminal. */
    private static final String TERMINAL_PROPERTY = "cairn.terminal";

    private final PrintWriter out;
    private final boolean terminal;
    private long showNanos = System.nanoTime() + SHOWN_AFTER_NANOS;
    private boolean shown;

    public ProgressLine(PrintWriter out) {
        this(out, Boolean.getBoolean(TERMINAL_PROPERTY));
    }

    ProgressLine(PrintWriter out, boolean terminal) {
        this.out = out;
        this.terminal = terminal;
    }

    @Override
    public void at(String step, long done, long all) {
        if (!terminal || System.nanoTime() - showNanos < 0) {
            return;
        }
        shown = true;
        showNanos = System.nanoTime() + SHOWN_EVERY_NANOS;
        out.print('\r' + line(step, done, all));
        out.flush();
    }

    static String line(String step, long done, long all) {
        double part = all <= 0 ? 1 : Math.clamp(done / (double) all, 0.0, 1.0);
        int full = (int) (part * WIDTH);
        return String.format(
                "%-12s [%s%s] %3d %%", step, "#".repeat(full), ".".repeat(WIDTH - full), (int) (part * 100));
    }

    @Override
    public void written(long bytes, long allBytes) {
        at("writing", bytes, allBytes);
    }

    @Override
    public void close() {
        endLine();
    }

    /** Ends the line. The next update starts a new one. */
    public void endLine() {
        if (shown) {
            shown = false;
            out.println();
            out.flush();
        }
    }
}
