package dev.cairn.etcdutl.kubernetes;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The fields of a pod that tell whether it is stuck, under their names in Kubernetes' API. Immutable. */
record Pod(Metadata metadata, Status status) {
    /** The kubelet first reports a pod as not ready when it starts it. No member becomes ready within this time. */
    private static final Duration FIRST_REPORT = Duration.ofSeconds(1);

    record Metadata(
            String name,
            String uid,
            String resourceVersion,
            Map<String, String> labels,
            @Nullable String deletionTimestamp) {}

    record Status(@Nullable String startTime, @Nullable List<Condition> conditions) {}

    record Condition(String type, String status, String lastTransitionTime) {}

    String revision() {
        return metadata.labels().getOrDefault("controller-revision-hash", "");
    }

    boolean isTerminating() {
        return metadata.deletionTimestamp() != null;
    }

    boolean isReady() {
        return readiness().filter(ready -> ready.status().equals("True")).isPresent();
    }

    boolean mayHaveBeenReady() {
        String started = status.startTime();
        return isReady()
                || (started != null
                        && readiness()
                                .map(ready -> Instant.parse(ready.lastTransitionTime()))
                                .filter(Instant.parse(started).plus(FIRST_REPORT)::isBefore)
                                .isPresent());
    }

    private Optional<Condition> readiness() {
        return Objects.requireNonNullElse(status.conditions(), List.<Condition>of()).stream()
                .filter(condition -> condition.type().equals("Ready"))
                .findFirst();
    }
}
