package dev.cairn.bench.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The resource usage of a running process, as reported by the kernel. Thread-safe. */
public record Usage(long pid) {
    private static final double TICKS_PER_SECOND = 100;
    private static final double KIBIBYTES_PER_MEBIBYTE = 1024;

    public double cpuSeconds() throws IOException {
        String stat = Files.readString(proc("stat"));
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / TICKS_PER_SECOND;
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
