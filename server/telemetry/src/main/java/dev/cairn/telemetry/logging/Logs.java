package dev.cairn.telemetry.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import dev.cairn.config.AuditSettings;
import dev.cairn.config.ConfigNotice;
import dev.cairn.config.LogSettings;
import dev.cairn.gotext.GoErrors;
import dev.cairn.telemetry.systemd.Journal;
import java.io.FileDescriptor;
import java.io.FileNotFoundException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.LogManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.MarkerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Configures the log. Called by main before any other thread starts; existing loggers use the new settings too. Before
 * that, the log goes to standard error as JSON, at level info.
 */
public final class Logs {
    /** Marks the last line of a failing process, which is written with level fatal. */
    public static final Marker FATAL = MarkerFactory.getMarker("FATAL");

    /** The running calls of {@link #quietly}. They cover all threads, because event loops log for the work too. */
    private static final AtomicInteger QUIET = new AtomicInteger();

    private static volatile @Nullable OutputAppender opened;

    /**
     * The lines of one message.
     *
     * @param count at most 100
     * @param fields some of those of the last line
     */
    public record Warning(String message, long count, String fields) {}

    private Logs() {}

    /** Of the whole process in the last minute, the most frequent first. None if an application owns the log. */
    public static List<Warning> recentWarnings() {
        return RecentWarnings.OF_PROCESS.list(System.nanoTime());
    }

    /**
     * Applies the settings.
     *
     * @throws IOException when a file cannot be opened; the previous configuration then stays in effect. The message is
     *     etcd's
     */
    public static void open(LogSettings settings) throws IOException {
        List<LogOutput> outputs = new ArrayList<>();
        for (String output : settings.outputs()) {
            outputs.add(new QueuedOutput(open(output, settings), lines -> reportDropped(output, lines)));
        }
        OutputAppender appender = configure((LoggerContext) LoggerFactory.getILoggerFactory(), settings, outputs);
        opened = appender;
        Runtime.getRuntime().addShutdownHook(new Thread(appender::onExit, "etcd-log-exit"));
        // grpc-java logs through the JDK's logging.
        LogManager.getLogManager().reset();
        java.util.logging.Logger root = LogManager.getLogManager().getLogger("");
        if (root != null) {
            root.addHandler(new JdkLogHandler());
            root.setLevel(java.util.logging.Level.WARNING);
        }
    }

    private static void reportDropped(String output, long lines) {
        LoggerFactory.getLogger(Logs.class)
                .atError()
                .setMessage("dropped log lines because the output did not take them")
                .addKeyValue("output", output)
                .addKeyValue("lines", lines)
                .log();
    }

    /** Waits a short time for lines that are queued. Call it before a halt, or before other output that must follow. */
    public static void flush() {
        OutputAppender appender = opened;
        if (appender != null) {
            appender.flush();
        }
    }

    /**
     * Silences the output meanwhile. It is for a tool that runs a part of the server's start only to see it succeed.
     */
    public static void quietly(Runnable work) {
        QUIET.incrementAndGet();
        try {
            work.run();
        } finally {
            QUIET.decrementAndGet();
        }
    }

    /** Writes a line that was deferred because the log was not configured yet. */
    public static void write(org.slf4j.Logger logger, ConfigNotice notice) {

        LoggingEventBuilder line = switch (notice.severity()) {
            case INFO -> logger.atInfo();
            case WARN -> logger.atWarn();
            default -> logger.atError().addMarker(FATAL);
        };
        for (ConfigNotice.Field field : notice.fields()) {
            line = line.addKeyValue(field.key(), field.value());
        }
        line.log(notice.message());
    }

    static boolean isAudit(ILoggingEvent event) {
        return AuditSettings.LOGGER.equals(event.getLoggerName());
    }

    static boolean isFatal(ILoggingEvent event) {
        List<Marker> markers = event.getMarkerList();
        return markers != null && markers.contains(FATAL);
    }

    /** Opens an output. Standard streams are unbuffered: each line is one write. */
    private static LogOutput open(String output, LogSettings settings) throws IOException {
        switch (output) {
            case "stderr" -> {
                return standardError();
            }
            case "stdout" -> {
                return new LogOutput.Stream(new FileOutputStream(FileDescriptor.out));
            }
            case LogSettings.JOURNAL -> {
                return new JournalOutput(Journal.open(Journal.SOCKET, "etcd"), standardError());
            }
            default -> {
                try {
                    return file(output, settings);
                } catch (IOException e) {
                    throw new IOException("open sink \"" + output + "\": " + reason(output, e), e);
                }
            }
        }
    }

    private static LogOutput standardError() {
        return new LogOutput.Stream(new FileOutputStream(FileDescriptor.err));
    }

    private static LogOutput file(String output, LogSettings settings) throws IOException {
        int colon = output.indexOf(':');
        // As in etcd, anything that looks like a URL is treated as one, and only file URLs are supported.
        boolean url = colon > 0 && output.substring(0, colon).matches("[a-zA-Z][a-zA-Z0-9+.-]*");
        if (url && !output.startsWith("file:")) {
            throw new IOException("no sink found for scheme \"" + output.substring(0, colon) + "\"");
        }
        String path = url ? output.substring(colon + 1).replaceFirst("^//", "") : output;
        return settings.rotation().isPresent()
                ? new RotatingFile(Path.of(path), settings.rotation().get(), Clock.systemDefaultZone())
                : new LogOutput.Stream(new FileOutputStream(path, true));
    }

    /**
     * Extracts the system's error text: the JDK reports it as {@code <path> (<text>)}, or by the type of the exception.
     */
    private static String reason(String output, IOException e) {
        String text = String.valueOf(e.getMessage());
        if (e instanceof FileNotFoundException) {
            String why = text.substring(text.lastIndexOf('(') + 1, text.length() - 1);
            return "open " + output + ": " + Character.toLowerCase(why.charAt(0)) + why.substring(1);
        }
        if (e instanceof FileSystemException failed) {
            // A file stands where a directory is to be created.
            boolean file = failed instanceof FileAlreadyExistsException;
            return "open " + output + ": " + (file ? "not a directory" : GoErrors.reason(failed));
        }
        return text;
    }

    static void configureDefault(LoggerContext context) {
        configure(context, LogSettings.DEFAULT, List.of(new LogOutput.Stream(System.err)));
    }

    /** The libraries below {@code io} log at level warn or above, because their debug output is not useful here. */
    static OutputAppender configure(LoggerContext context, LogSettings settings, List<LogOutput> outputs) {
        boolean fatalOnly =
                settings.level().endsWith("panic") || settings.level().equals("fatal");
        LineEncoder encoder = new LineEncoder(settings.format().equals("json"));
        encoder.setContext(context);
        encoder.start();
        OutputAppender appender = new OutputAppender(
                encoder,
                outputs,
                fatalOnly,
                settings.outputs().contains(LogSettings.JOURNAL) ? null : new LineSampler());
        appender.setContext(context);
        appender.setName("log");
        appender.start();
        Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        root.detachAndStopAllAppenders();
        OutOfMemoryAppender errors = new OutOfMemoryAppender();
        errors.setContext(context);
        errors.start();
        root.addAppender(errors);
        root.addAppender(appender);
        RecentWarnings.OF_PROCESS.start();
        root.addAppender(RecentWarnings.OF_PROCESS);
        Level level = fatalOnly ? Level.ERROR : level(settings.level());
        root.setLevel(level);
        // Netty logs the errors that it catches as warnings, so these reach the appenders at any level.
        context.getLogger("io").setLevel(Level.WARN);
        appender.addFilter(new Filter<>() {
            @Override
            public FilterReply decide(ILoggingEvent event) {
                boolean hidden = !event.getLevel().isGreaterOrEqual(level)
                        && event.getLoggerName().startsWith("io.");
                return hidden || QUIET.get() > 0 ? FilterReply.DENY : FilterReply.NEUTRAL;
            }
        });
        // The AWS SDK's debug lines contain the headers of requests, with their tokens.
        context.getLogger("software.amazon").setLevel(level.isGreaterOrEqual(Level.WARN) ? level : Level.WARN);
        return appender;
    }

    private static Level level(String name) {
        // logback does not know the name "warning".
        return Level.toLevel(name.equals("warning") ? "warn" : name, Level.INFO);
    }
}
