package consumer;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.cairn.embedded.EmbeddedEtcd;

/** Prints the name of the logger of each line that a member writes from its start to its end. */
final class LoggerNames extends AppenderBase<ILoggingEvent> {
    static void print() {
        Warnings.logOnlyTo(new LoggerNames(), Level.INFO);
        EmbeddedEtcd.start().close();
    }

    @Override
    protected void append(ILoggingEvent line) {
        System.out.println("logger " + line.getLoggerName());
    }
}
