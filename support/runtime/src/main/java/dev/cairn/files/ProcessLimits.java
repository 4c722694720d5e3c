package dev.cairn.files;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** The soft resource limits of this process. Each is NaN if {@code /proc} cannot be read. Stateless. */
public final class ProcessLimits {
    /** What etcd reports without a limit: the maximum of a 64-bit number. */
    private static final double UNLIMITED = 0x1p64;

    private ProcessLimits() {}

    public static double openFiles() {
        return read("Max open files");
    }

    public static double addressSpaceBytes() {
        return read("Max address space");
    }

    private static double read(String name) {
        try {
            for (String line : Files.readAllLines(Path.of("/proc/self/limits"), StandardCharsets.ISO_8859_1)) {
                if (line.startsWith(name)) {
                    String soft = line.substring(name.length()).trim().split(" +")[0];
                    return soft.equals("unlimited") ? UNLIMITED : Double.parseDouble(soft);
                }
            }
            return Double.NaN;
        } catch (IOException | NumberFormatException e) {
            return Double.NaN;
        }
    }
}
