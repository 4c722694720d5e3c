package dev.cairn.telemetry.tracing;

import dev.cairn.config.ServerConfig;
import dev.cairn.config.TracingConfig;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.ServerServiceDefinition;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Creates spans for calls, if tracing is on. Thread-safe. */
public interface Tracing extends AutoCloseable {
    /** Recognizes the responses that tell of the start or the end of a watcher. */
    interface WatchNotices {
        /** The watch response without events that a service sends as this object; null for any other message. */
        @Nullable
        WatchResponse decode(Object message);
    }

    /** Creates the configured kind of tracing. */
    static Tracing of(ServerConfig config, WatchNotices notices) {
        Optional<TracingConfig> on = config.tracing();
        // Not a method reference, which would always load the library.
        return on.isPresent() ? OpenTelemetryTracing.start(on.get(), notices) : new NoTracing();
    }

    /** Adds tracing to the calls of a service. */
    ServerServiceDefinition traced(ServerServiceDefinition service);

    /** Whether spans are created. Otherwise nothing may use {@link CallTrace}, which loads the library. */
    boolean isOn();

    /** Sends the queued spans, within a short time limit. */
    @Override
    void close();
}
