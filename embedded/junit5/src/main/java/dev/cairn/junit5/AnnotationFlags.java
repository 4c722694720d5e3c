package dev.cairn.junit5;

import dev.cairn.embedded.EmbeddedEtcd;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/** Turns flags into options of a builder. Stateless. */
final class AnnotationFlags {
    private AnnotationFlags() {}

    /** Takes {@code name=value} with or without dashes, {@code --name value}, and {@code --name} for true. */
    static EmbeddedEtcd.Builder addTo(EmbeddedEtcd.Builder builder, List<String> arguments) {
        Queue<String> rest = new ArrayDeque<>(arguments);
        while (!rest.isEmpty()) {
            String argument = rest.remove();
            String[] parts = argument.replaceFirst("^--?", "").split("=", 2);
            if (parts.length == 2) {
                builder.option(parts[0], parts[1]);
            } else if (argument.startsWith("-")
                    && !rest.isEmpty()
                    && !rest.element().matches("--?[a-z].*")) {
                builder.option(parts[0], rest.remove());
            } else {
                builder.option(parts[0], "true");
            }
        }
        return builder;
    }
}
