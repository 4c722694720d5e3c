package dev.cairn.bench.process;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;

/** The resource usage of a running process, as reported by the kernel. Thread-safe. */
public record Usage(long pid) {
    @SuppressWarnings("restricted")
    private static final MethodHandle CLOCK_GETTIME = Linker.nativeLinker()
            .downcallHandle(
                    Linker.nativeLinker().defaultLookup().findOrThrow("clock_gettime"),
                    FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS));

    private static final double KIBIBYTES_PER_MEBIBYTE = 1024;

    /** Reads the CPU clock of the process, because {@code /proc} counts in steps of 10 ms. */
    public double cpuSeconds() throws IOException {
        // Linux derives the ID of that clock from the process ID in this way.
        int clock = ~Math.toIntExact(pid) << 3 | 2;
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment time = arena.allocate(JAVA_LONG, 2);
            if ((int) CLOCK_GETTIME.invokeExact(clock, time) == 0) {
                return time.getAtIndex(JAVA_LONG, 0) + time.getAtIndex(JAVA_LONG, 1) / 1e9;
            }
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
        throw new IOException("process " + pid + " has ended");
    }

    public double residentMebibytes() throws IOException {
        return number("status", "VmRSS:") / KIBIBYTES_PER_MEBIBYTE;
    }

    /** Resident memory without file pages, which the kernel can reclaim at any time. */
    public double anonymousMebibytes() throws IOException {
        return number("status", "RssAnon:") / KIBIBYTES_PER_MEBIBYTE;
    }

    private Path proc(String file) {
        return Path.of("/proc", Long.toString(pid), file);
    }

    /** @throws IOException if the field is missing, for example because the process has ended */
    private long number(String file, String field) throws IOException {
        for (String line : Files.readAllLines(proc(file))) {
            if (line.startsWith(field)) {
                return Long.parseLong(line.replaceAll("\\D", ""));
            }
        }
        throw new IOException(proc(file) + " has no " + field);
    }
}
