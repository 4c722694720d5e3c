package dev.cairn.server;

import dev.cairn.loops.Duty;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.Router;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import java.util.List;

/**
 * A feature around a member: administration, the audit, scheduled backups or the v2 API. Used by the thread that
 * starts or stops the server.
 */
interface Extension {
    /** The work for the housekeeping thread. */
    List<Duty> duties(long nowNanos);

    /** The work for the watchdog's thread, which must never block. */
    default List<Duty> watchdogDuties() {
        return List.of();
    }

    /** The gRPC services for the client port, to which the server adds permission checks. */
    default List<ServerServiceDefinition> services() {
        return List.of();
    }

    /** The interceptors for the gRPC services of the member and of all extensions. They run after the member's own. */
    default List<ServerInterceptor> interceptors() {
        return List.of();
    }

    default void addClientRoutes(Router router) {}

    default void addMetricsRoutes(Router router) {}

    default void addPeerRoutes(Router router) {}

    /** Wraps all HTTP endpoints of the client port. */
    default HttpHandler intercept(HttpHandler endpoints) {
        return endpoints;
    }

    /** Called after the duties have ended, while the member is still part of its cluster. */
    default void stop() {}

    /** Called after the last entry has been applied, while the store is still open. */
    default void close() {}
}
