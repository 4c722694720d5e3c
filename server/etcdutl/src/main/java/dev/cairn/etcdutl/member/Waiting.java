package dev.cairn.etcdutl.member;

import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The pauses between the attempts of a command. All share the time limit of {@code --wait}, and each reason is printed
 * once. Confined to the main thread.
 */
final class Waiting {
    private static final long PAUSE_MILLIS = 300;

    private final Duration limit;
    private final PrintWriter err;
    private final long startNanos = System.nanoTime();
    private final Set<String> printed = new HashSet<>();

    Waiting(Duration limit, PrintWriter err) {
        this.limit = limit;
        this.err = err;
    }

    /**
     * @param reasons one for each failed attempt since the last pause
     * @throws IOException if the time is up
     */
    void pause(List<String> reasons) throws IOException, InterruptedException {
        if (System.nanoTime() - startNanos >= limit.toNanos()) {
            throw new IOException(
                    "the time of --wait is up; it is safe to repeat the command: " + String.join("; ", reasons));
        }
        for (String reason : reasons) {
            if (printed.add(reason)) {
                err.println("Waiting: " + reason);
            }
        }
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS * reasons.size());
    }
}
