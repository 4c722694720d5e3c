package dev.cairn.telemetry.tracing;

import io.grpc.ServerServiceDefinition;

/** Tracing that is off: returns everything unchanged. Thread-safe. */
final class NoTracing implements Tracing {
    @Override
    public ServerServiceDefinition traced(ServerServiceDefinition service) {
        return service;
    }

    @Override
    public boolean isOn() {
        return false;
    }

    @Override
    public void close() {}
}
