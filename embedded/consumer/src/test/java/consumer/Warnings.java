package consumer;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.cairn.embedded.EmbeddedEtcd;
import java.util.concurrent.CountDownLatch;
import org.slf4j.LoggerFactory;

/** Prints the warnings of a member whose backups fail, as a log pattern does that has only the message. */
final class Warnings extends AppenderBase<ILoggingEvent> {
    private final CountDownLatch backupFailed = new CountDownLatch(1);

    static void logOnlyTo(AppenderBase<ILoggingEvent> appender, Level level) {
        appender.start();
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        root.detachAndStopAllAppenders();
        root.addAppender(appender);
        root.setLevel(level);
    }

    static void print() throws InterruptedException {
        Warnings warnings = new Warnings();
        logOnlyTo(warnings, Level.WARN);
        try (var etcd = EmbeddedEtcd.builder()
                .option("backup-dir", "absent")
                .option("backup-interval", "1s")
                .start()) {
            warnings.backupFailed.await();
        }
    }

    @Override
    protected void append(ILoggingEvent line) {
        // A busy machine causes warnings about slow requests.
        if (!line.getMessage().matches(".*(took too long|request stats|slow).*")) {
            System.out.println(line.getLevel() + " " + line.getFormattedMessage());
        }
        if (line.getMessage().contains("backup")) {
            backupFailed.countDown();
        }
    }
}
