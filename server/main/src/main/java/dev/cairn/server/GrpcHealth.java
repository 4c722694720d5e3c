package dev.cairn.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.loops.Watchdog;
import io.grpc.BindableService;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * The status of {@code grpc.health.v1.Health}, and etcd's log line about it. Tools connect when they see that line, so
 * nothing is logged before the member serves clients. Thread-safe.
 */
final class GrpcHealth {
    private static final Logger LOG = LoggerFactory.getLogger(GrpcHealth.class);

    private final HealthStatusManager manager = new HealthStatusManager();

    @GuardedBy("this")
    private Watchdog.@Nullable Stall stall;

    @GuardedBy("this")
    private boolean announced;

    BindableService service() {
        return manager.getHealthService();
    }

    /** Logs the status, and from now on its changes. Call it when the client port serves. */
    synchronized void announce() {
        announced = true;
        log();
    }

    /** Sets the status: the member serves unless it has a stall. */
    synchronized void update(Watchdog.@Nullable Stall current) {
        ServingStatus before = status();
        stall = current;
        manager.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, status());
        if (announced && status() != before) {
            log();
        }
    }

    @GuardedBy("this")
    private ServingStatus status() {
        return stall == null ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    }

    @GuardedBy("this")
    private void log() {
        LoggingEventBuilder line = stall == null ? LOG.atInfo() : LOG.atWarn().addKeyValue("reason", stall.text());
        line.setMessage("grpc service status changed")
                .addKeyValue("service", HealthStatusManager.SERVICE_NAME_ALL_SERVICES)
                .addKeyValue("status", status().name())
                .log();
    }
}
