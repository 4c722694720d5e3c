package dev.cairn.server;

import dev.cairn.member.stop.Runbook;
import dev.cairn.telemetry.logging.Logs;
import dev.cairn.threads.OutOfMemory;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;

/**
 * Ends the process after an {@link OutOfMemoryError}, which may have left any work half done. Status and last line are
 * those of {@code -XX:+ExitOnOutOfMemoryError}, which {@code bin/etcd} sets for the heap. Thread-safe.
 */
final class OutOfMemoryExit {
    private static final int STATUS = 3;
    private static final AtomicBoolean ENDING = new AtomicBoolean();

    private OutOfMemoryExit() {}

    /** Only for a process that is Cairn's own. */
    static void install() {
        OutOfMemory.handleWith(OutOfMemoryExit::exit);
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            OutOfMemory.check(failure);
            System.err.print("Exception in thread \"" + thread.getName() + "\" ");
            failure.printStackTrace(System.err);
        });
    }

    private static void exit(OutOfMemoryError error) {
        // The log reports the error again.
        if (ENDING.getAndSet(true)) {
            return;
        }
        try {
            try {
                LoggerFactory.getLogger(OutOfMemoryExit.class)
                        .atError()
                        .addMarker(Logs.FATAL)
                        .setMessage("out of memory; exiting")
                        .addKeyValue("thread", Thread.currentThread().getName())
                        .addKeyValue("reason", error.toString())
                        .addKeyValue("runbook", Runbook.MEMBER_DOWN.link())
                        .setCause(error)
                        .log();
            } finally {
                // The log needs memory and a thread, so its line may be missing.
                System.err.println("Terminating due to " + error);
            }
        } finally {
            Runtime.getRuntime().halt(STATUS);
        }
    }
}
