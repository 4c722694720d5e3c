package dev.cairn.transport.tls;

import dev.cairn.jdk.JdkInternals;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the ClientHello that the JDK's engine has received and will parse in its next delegated task. The engine has
 * hashed the message already and parses a copy, so a change of the copy leaves the handshake's transcript intact.
 * Stateless.
 */
final class PendingHello {
    private static final Logger LOG = LoggerFactory.getLogger(PendingHello.class);
    private static final Byte CLIENT_HELLO = 1;

    /** The fields that lead from an engine to its queue of messages; empty if the runtime denies access. */
    private static final List<VarHandle> PATH = find();

    private PendingHello() {}

    /** Returns the body of the message, or null if none is pending. Call it just before a delegated task. */
    static @Nullable ByteBuffer of(SSLEngine engine) {
        Object reached = engine;
        for (VarHandle field : PATH) {
            if (!field.coordinateTypes().getFirst().isInstance(reached)) {
                // The handshake has ended, or the application has installed another provider of TLS.
                return null;
            }
            reached = field.get(reached);
        }
        return reached instanceof Queue<?> messages
                        && messages.peek() instanceof Map.Entry<?, ?> next
                        && CLIENT_HELLO.equals(next.getKey())
                        && next.getValue() instanceof ByteBuffer body
                ? body
                : null;
    }

    private static List<VarHandle> find() {
        try {
            MethodHandles.Lookup lookup = JdkInternals.lookup();
            Class<?> engine = Class.forName("sun.security.ssl.SSLEngineImpl");
            Class<?> transport = Class.forName("sun.security.ssl.TransportContext");
            Class<?> handshake = Class.forName("sun.security.ssl.HandshakeContext");
            return List.of(
                    lookup.findVarHandle(engine, "conContext", transport),
                    lookup.findVarHandle(transport, "handshakeContext", handshake),
                    lookup.findVarHandle(handshake, "delegatedActions", Queue.class));
        } catch (ReflectiveOperationException e) {
            LOG.atWarn()
                    .setMessage("this Java runtime refuses TLS clients that send host names such as etcd_1, unless it"
                            + " is started with -Djdk.tls.server.disableExtensions=server_name")
                    .addKeyValue("error", String.valueOf(e.getCause() == null ? e : e.getCause()))
                    .log();
            return List.of();
        }
    }
}
