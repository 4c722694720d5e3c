package dev.cairn.member.loop;

import dev.cairn.raft.RaftLogger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the messages of the Raft core to the log, under etcd's logger name. Confined to the Raft loop. */
public final class Slf4jRaftLogger implements RaftLogger {
    private static final Logger LOG = LoggerFactory.getLogger("raft");

    @Override
    public boolean isEnabled(Level level) {
        return LOG.isEnabledForLevel(slf4j(level));
    }

    @Override
    public void log(Level level, String text) {
        LOG.atLevel(slf4j(level)).log(text);
    }

    private static org.slf4j.event.Level slf4j(Level level) {
        return switch (level) {
            case DEBUG -> org.slf4j.event.Level.DEBUG;
            case INFO -> org.slf4j.event.Level.INFO;
            case WARN -> org.slf4j.event.Level.WARN;
            case ERROR -> org.slf4j.event.Level.ERROR;
        };
    }
}
