package dev.cairn.threads;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A thread as the scheduler of Linux sees it. Immutable. */
final class KernelThread {
    private static final Path PROC = Path.of("/proc");

    /** The places of the fields in {@code stat}, counted from the one after the name. */
    private static final int STATE = 0;

    private static final int USER_TICKS = 11;
    private static final int SYSTEM_TICKS = 12;

    /** Linux reports times in hundredths of a second on all processors that have a JVM. */
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Path stat;

    private KernelThread(Path stat) {
        this.stat = stat;
    }

    /** Null on other systems. */
    static @Nullable KernelThread current() {
        try {
            return new KernelThread(PROC.resolve(Files.readSymbolicLink(PROC.resolve("thread-self")))
                    .resolve("stat"));
        } catch (IOException | UnsupportedOperationException e) {
            return null;
        }
    }

    /** See {@link ThreadOwner#cpuNanosIfRunnable}. */
    long cpuNanosIfRunnable() {
        try {
            String line = Files.readString(stat, StandardCharsets.ISO_8859_1);
            String[] fields = line.substring(line.lastIndexOf(") ") + 2).split(" ", -1);
            return fields.length > SYSTEM_TICKS && fields[STATE].equals("R")
                    ? (Long.parseLong(fields[USER_TICKS]) + Long.parseLong(fields[SYSTEM_TICKS])) * TICK_NANOS
                    : -1;
        } catch (IOException | NumberFormatException e) {
            // The thread has ended.
            return -1;
        }
    }
}
