package dev.cairn.config;

import java.util.List;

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
     * @param notices lines for the log
     */
    record Exit(int status, String stdout, String stderr, List<ConfigNotice> notices) implements Outcome {
        public Exit {
            notices = List.copyOf(notices);
        }
    }
}
