package dev.cairn.telemetry.tracing;

import dev.cairn.config.TracingConfig;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.common.AttributesBuilder;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporter;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporterBuilder;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends spans to a collector by OTLP over gRPC, without TLS as in etcd. Thread-safe. */
public final class OpenTelemetryTracing implements Tracing {
    private static final Logger LOG = LoggerFactory.getLogger(OpenTelemetryTracing.class);

    /** The maximum number of spans in the queue, as in etcd. Further spans are dropped. */
    private static final int QUEUED_MAX = 2048;

    private static final int BATCH_MAX = 512;
    private static final Duration BATCH_DELAY = Duration.ofSeconds(5);
    private static final Duration SEND_LIMIT = Duration.ofSeconds(10);

    /** The time limit at shutdown, so that an unreachable collector does not keep the server from stopping. */
    private static final long LAST_SEND_MILLIS = 2000;

    private static final double MILLION = 1e6;

    private final SdkTracerProvider provider;
    private final TraceInterceptor interceptor;

    private OpenTelemetryTracing(SdkTracerProvider provider, WatchNotices notices) {
        this.provider = provider;
        this.interceptor = new TraceInterceptor(provider, notices);
    }

    static OpenTelemetryTracing start(TracingConfig config, WatchNotices notices) {
        TracingVariables variables = TracingVariables.of(System.getenv());
        OtlpGrpcSpanExporterBuilder exporter = OtlpGrpcSpanExporter.builder()
                .setEndpoint("http://" + config.address())
                .setTimeout(SEND_LIMIT);
        variables.headers().forEach(exporter::addHeader);
        OpenTelemetryTracing tracing = new OpenTelemetryTracing(
                provider(config, variables.attributes(), exporter.build(), BATCH_DELAY), notices);
        LOG.atDebug()
                .setMessage("distributed tracing enabled")
                .addKeyValue("address", config.address())
                .addKeyValue("service-name", config.serviceName())
                .addKeyValue("service-instance-id", config.instanceId())
                .addKeyValue("sampling-rate", config.samplesPerMillion())
                .log();
        LOG.info("distributed tracing setup enabled");
        return tracing;
    }

    /** Tracing with another exporter. */
    public static OpenTelemetryTracing to(
            TracingConfig config, SpanExporter exporter, Duration delay, WatchNotices notices) {
        return new OpenTelemetryTracing(provider(config, Map.of(), exporter, delay), notices);
    }

    private static SdkTracerProvider provider(
            TracingConfig config, Map<String, String> attributes, SpanExporter exporter, Duration delay) {
        AttributesBuilder resource = Attributes.builder();
        attributes.forEach(resource::put);
        resource.put("service.name", config.serviceName());
        if (!config.instanceId().isEmpty()) {
            resource.put("service.instance.id", config.instanceId());
        }
        Sampler root = config.samplesPerMillion() == 0
                ? Sampler.alwaysOff()
                : Sampler.traceIdRatioBased(config.samplesPerMillion() / MILLION);
        return SdkTracerProvider.builder()
                .setResource(Resource.create(resource.build()))
                .setSampler(Sampler.parentBased(root))
                .addSpanProcessor(BatchSpanProcessor.builder(exporter)
                        .setMaxQueueSize(QUEUED_MAX)
                        .setMaxExportBatchSize(BATCH_MAX)
                        .setScheduleDelay(delay)
                        .setExporterTimeout(SEND_LIMIT)
                        .build())
                .build();
    }

    @Override
    public ServerServiceDefinition traced(ServerServiceDefinition service) {
        return ServerInterceptors.intercept(service, interceptor);
    }

    @Override
    public boolean isOn() {
        return true;
    }

    @Override
    public void close() {
        provider.shutdown().join(LAST_SEND_MILLIS, TimeUnit.MILLISECONDS);
    }
}
