package dev.cairn.raft;

/**
 * Receives the log lines of the core. Their texts are those of etcd.
 *
 * <p>Called on the thread that drives the node, in the middle of a step: an implementation must return quickly and must
 * not call the node.
 */
public interface RaftLogger {
    /** Ignores all log lines. */
    RaftLogger SILENT = new RaftLogger() {
        @Override
        public boolean isEnabled(Level level) {
            return false;
        }

        @Override
        public void log(Level level, String text) {}
    };

    /** The severity of a log line. */
    enum Level {
        DEBUG,
        INFO,
        WARN,
        ERROR
    }

    /** Whether lines of this level are logged. If not, the core can skip formatting them. */
    boolean isEnabled(Level level);

    /**
     * Whether to log routine events that etcd logs with {@link Level#INFO}. With asynchronous storage writes, a busy
     * node has some of them in every {@code Ready}.
     */
    default boolean isRoutineEnabled() {
        return isEnabled(Level.DEBUG);
    }

    /** Logs one line. */
    void log(Level level, String text);
}
