package dev.cairn.telemetry.systemd;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Notifies the service manager that the process is ready, if it requests this, as units with {@code Type=notify} do.
 * Stateless.
 */
public final class ServiceManager {

    private ServiceManager() {}

    /** Notifies the service manager that the environment names. The result is only logged. */
    public static void announceReady(Logger log) {
        log.atInfo().log("notifying init daemon");
        String failure = send("READY=1", System.getenv());
        if (failure == null) {
            log.atInfo().log("successfully notified init daemon");
        } else {
            log.atError()
                    .setMessage("failed to notify systemd for readiness")
                    .addKeyValue("error", failure)
                    .log();
        }
    }

    /**
     * Asks for this much time to start, whatever limit the unit has. A failure is logged when the process is ready,
     * because that notification fails too.
     */
    public static void extendStart(Duration time) {
        send("EXTEND_TIMEOUT_USEC=" + TimeUnit.MICROSECONDS.convert(time), System.getenv());
    }

    /** Returns null if the notification was sent or not requested, otherwise the reason of the failure. */
    static @Nullable String send(String state, Map<String, String> environment) {
        String socket = environment.getOrDefault("NOTIFY_SOCKET", "");
        if (socket.isEmpty()) {
            return null;
        }
        try (UnixDatagrams datagrams = new UnixDatagrams(socket)) {
            datagrams.send(state.getBytes(StandardCharsets.US_ASCII));
            return null;
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
