package dev.cairn.backup.writer;

import dev.cairn.loops.NanoClock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The description of a gap, which the doctor and the alert show for an hour. Thread-safe. */
public final class GapNotice {
    private static final long SHOWN_NANOS = TimeUnit.HOURS.toNanos(1);

    private record Raised(String text, long nanos) {}

    private final NanoClock clock;
    private volatile @Nullable Raised raised;

    public GapNotice(NanoClock clock) {
        this.clock = clock;
    }

    public void raise(String text) {
        raised = new Raised(text, clock.nanos());
    }

    public void clear() {
        raised = null;
    }

    /** Empty if there is nothing to show. */
    public String text() {
        Raised last = raised;
        return last != null && clock.nanos() - last.nanos() < SHOWN_NANOS ? last.text() : "";
    }
}
