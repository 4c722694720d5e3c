package dev.cairn.testing;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Prepares a JVM for a test that kills it, fills its heap, or needs settings of a whole JVM. Stateless. */
public final class ChildJvm {
    private ChildJvm() {}

    /**
     * Returns the command that runs a class on the JDK and class path of this JVM. It inherits no options. Its
     * optimizing compiler is off, because a short program ends before that pays.
     */
    public static ProcessBuilder of(List<String> options, Class<?> main, String... arguments) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("-XX:TieredStopAtLevel=1");
        command.addAll(options);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command);
    }
}
