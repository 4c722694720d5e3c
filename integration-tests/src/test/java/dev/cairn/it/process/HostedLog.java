package dev.cairn.it.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import dev.cairn.telemetry.logging.LineEncoder;
import dev.cairn.threads.ThreadOwner;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Gives each {@link HostedRun} the lines of its own threads, in the server's format. All other lines pass on to the
 * test's output. Thread-safe.
 */
final class HostedLog extends Filter<ILoggingEvent> {
    private static final InheritableThreadLocal<@Nullable ServerLog> OF_THREAD = new InheritableThreadLocal<>();
    private static final Map<ThreadOwner, ServerLog> OF_OWNER = new ConcurrentHashMap<>();
    private static final LineEncoder ENCODER = new LineEncoder(true);

    static {
        // Another appender keeps the warnings of the whole process for the doctor, where members would see each
        // other's.
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        Appender<ILoggingEvent> output = root.getAppender("log");
        root.iteratorForAppenders().forEachRemaining(root::detachAppender);
        // This filter comes first, because the output's own drops all lines while "etcdutl preflight" runs in this JVM.
        List<Filter<ILoggingEvent>> own = output.getCopyOfAttachedFiltersList();
        output.clearAllFilters();
        output.addFilter(new HostedLog());
        own.forEach(output::addFilter);
        root.addAppender(output);
    }

    private HostedLog() {}

    /** Starts a thread whose lines go to this log, like those of the plain threads that it creates. */
    static Thread start(ServerLog log, String name, Runnable task) {
        return Thread.ofPlatform().daemon().name(name).start(() -> {
            OF_THREAD.set(log);
            task.run();
        });
    }

    /** The threads of an owner inherit nothing. Their lines go to this log until they are {@link #forget forgotten}. */
    static void follow(ThreadOwner threads, ServerLog log) {
        OF_OWNER.put(threads, log);
    }

    static void forget(ThreadOwner threads) {
        OF_OWNER.remove(threads);
    }

    private static @Nullable ServerLog ofThisThread() {
        if (OF_THREAD.get() == null) {
            OF_OWNER.forEach((threads, log) -> {
                if (threads.alive().contains(Thread.currentThread())) {
                    OF_THREAD.set(log);
                }
            });
        }
        return OF_THREAD.get();
    }

    @Override
    public FilterReply decide(ILoggingEvent event) {
        ServerLog log = ofThisThread();
        if (log != null) {
            log.add(new String(ENCODER.encode(event), UTF_8).stripTrailing());
        }
        return log == null ? FilterReply.NEUTRAL : FilterReply.DENY;
    }
}
