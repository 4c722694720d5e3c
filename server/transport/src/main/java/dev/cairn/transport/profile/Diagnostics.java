package dev.cairn.transport.profile;

import java.lang.management.ManagementFactory;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Diagnostic reports of the JVM as text, in the format of {@code jcmd}. Thread-safe. Blocks until the JVM has finished
 * the report.
 */
final class Diagnostics {
    private static final String COMMANDS = "com.sun.management:type=DiagnosticCommand";

    private Diagnostics() {}

    /** The stacks of all threads. */
    static String threads(boolean withLocks) throws JMException {
        return run("threadPrint", withLocks ? new String[] {"-l"} : new String[0]);
    }

    /**
     * The number and total size of objects by class.
     *
     * @param afterCollection counts only live objects, which requires a full collection that pauses the process
     */
    static String heap(boolean afterCollection) throws JMException {
        return run("gcClassHistogram", afterCollection ? new String[0] : new String[] {"-all"});
    }

    private static String run(String command, String[] arguments) throws JMException {
        Object text = ManagementFactory.getPlatformMBeanServer()
                .invoke(new ObjectName(COMMANDS), command, new Object[] {arguments}, new String[] {
                    String[].class.getName()
                });
        return String.valueOf(text);
    }
}
