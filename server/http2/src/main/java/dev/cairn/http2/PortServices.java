package dev.cairn.http2;

import io.grpc.Context;
import io.grpc.HandlerRegistry;
import io.grpc.ServerStreamTracer;
import org.jspecify.annotations.Nullable;

/**
 * What a connection serves. Immutable.
 *
 * @param context the parent of the contexts of all calls
 * @param methods the methods that are served; it may also handle calls of unknown methods
 * @param tracers creates a tracer for every call
 * @param httpHandler answers requests that are not gRPC calls; null if only gRPC is served
 */
record PortServices(
        Context context,
        HandlerRegistry methods,
        ServerStreamTracer.Factory tracers,
        @Nullable HttpRequestHandler httpHandler) {}
