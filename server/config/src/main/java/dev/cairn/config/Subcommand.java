package dev.cairn.config;

import java.util.List;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/**
 * An additional subcommand of {@code etcd}, selected by its first argument. Modules above this one provide
 * implementations as services, so that a member does not load their classes.
 */
public interface Subcommand {
    /** The first argument that selects this subcommand. */
    String name();

    /**
     * Runs the subcommand until it ends. Called once, on the main thread.
     *
     * @param arguments the whole command line, beginning with the name
     * @return the exit status
     */
    int run(List<String> arguments) throws InterruptedException;

    /** Runs the subcommand that the first argument names and returns its exit status. Returns null if there is none. */
    static @Nullable Integer runNamed(List<String> arguments) throws InterruptedException {
        if (arguments.isEmpty() || arguments.getFirst().startsWith("-")) {
            return null;
        }
        for (Subcommand subcommand : ServiceLoader.load(Subcommand.class)) {
            if (subcommand.name().equals(arguments.getFirst())) {
                return subcommand.run(arguments);
            }
        }
        return null;
    }
}
