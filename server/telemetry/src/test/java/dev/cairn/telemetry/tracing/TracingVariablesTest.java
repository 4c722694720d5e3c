package dev.cairn.telemetry.tracing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class TracingVariablesTest {
    @Test
    void shouldReadPairs() {
        TracingVariables read = TracingVariables.of(Map.of(
                "OTEL_EXPORTER_OTLP_HEADERS", "authorization=Bearer%20a+b==, x = 1 ,nothing,=2",
                "OTEL_EXPORTER_OTLP_TRACES_HEADERS", "x=2",
                "OTEL_RESOURCE_ATTRIBUTES", "deployment.environment=test,odd=100%"));
        assertThat(read.headers()).isEqualTo(Map.of("authorization", "Bearer a+b==", "x", "2"));
        assertThat(read.attributes()).isEqualTo(Map.of("deployment.environment", "test", "odd", "100%"));
    }

    @Test
    void shouldAcceptMissingVariables() {
        assertThat(TracingVariables.of(Map.of())).isEqualTo(new TracingVariables(Map.of(), Map.of()));
    }
}
