package dev.cairn.telemetry.logging;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.core.spi.ContextAwareBase;

/**
 * Loaded by logback as a service. In a process of the server it configures the log in code, so that logback neither
 * searches for configuration files nor loads its XML parser, which would be the slowest part of the start. In an
 * application that only has the server on its class path, it does nothing.
 */
public final class StartConfigurator extends ContextAwareBase implements Configurator {
    private static final String OWN_PROCESS = "cairn.logging";

    /**
     * Part of Netty's channel IDs, which never leave the process. Without the property Netty searches the network
     * interfaces for a hardware address, and warns if there is none.
     */
    private static final String MACHINE_ID = "io.grpc.netty.shaded.io.netty.machineId";

    /** Marks the process as a server or one of its tools. Must be called before anything logs. */
    public static void ownProcess() {
        System.setProperty(OWN_PROCESS, "true");
        System.getProperties().putIfAbsent(MACHINE_ID, "00:00:00:00:00:00");
    }

    @Override
    public ExecutionStatus configure(LoggerContext context) {
        if (!Boolean.getBoolean(OWN_PROCESS)) {
            return ExecutionStatus.INVOKE_NEXT_IF_ANY;
        }
        Logs.configureDefault(context);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }
}
