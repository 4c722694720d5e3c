package dev.cairn.config;

import java.util.List;
import java.util.StringJoiner;

/** The result of reading the configuration: start a server, or exit with output. */
public sealed interface Outcome {
    /** Start with this configuration. The caller logs its notices. */
    record Start(ServerConfig config) implements Outcome {}

    /**
     * Exit.
     *
     * @param status the exit status, etcd's for the same situation
     * @param stdout text for standard output; empty or with a final newline
     * @param stderr text for standard error, printed before the notices
     * @param notices lines for the log; a refusal has a fatal one, even if {@code stderr} says the same
     */
    record Exit(int status, String stdout, String stderr, List<ConfigNotice> notices) implements Outcome {
        public Exit {
            notices = List.copyOf(notices);
        }

        /** Why no member starts, in one line, for programs that read a member's flags without being the server. */
        public String reason() {
            return notices.stream()
                    .filter(notice -> notice.severity() == ConfigNotice.Severity.FATAL)
                    .map(Exit::reasonOf)
                    .findFirst()
                    .orElse("these flags start no member");
        }

        private static String reasonOf(ConfigNotice fatal) {
            StringJoiner parts = new StringJoiner("; ");
            if (fatal.fields().stream().noneMatch(field -> field.key().equals("error"))) {
                parts.add(fatal.message());
            }
            fatal.fields().forEach(field -> parts.add(field.value().toString()));
            return parts.toString();
        }
    }
}
