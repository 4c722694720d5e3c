package dev.cairn.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/** The name under which {@code ps}, {@code pgrep} and {@code killall} know this process on Linux. Stateless. */
public final class ProcessName {
    /**
     * The first argument from {@code bin/etcd}, followed by the path of the command. So the command line has that path
     * directly before the flags, where patterns of {@code pgrep -f} expect it.
     */
    private static final String STARTED_AS = "--started-as=";

    private ProcessName() {}

    /**
     * Replaces {@code java} by this name, if {@code bin/etcd} has started the JVM.
     *
     * @return the user's arguments
     */
    public static String[] adopt(String name, String[] arguments) {
        if (arguments.length == 0 || !arguments[0].startsWith(STARTED_AS)) {
            return arguments;
        }
        try {
            Files.writeString(Path.of("/proc/self/comm"), name, StandardOpenOption.WRITE);
        } catch (IOException e) {
            // The system has no such file. The first word of the command line still names the command.
        }
        return Arrays.copyOfRange(arguments, 1, arguments.length);
    }
}
