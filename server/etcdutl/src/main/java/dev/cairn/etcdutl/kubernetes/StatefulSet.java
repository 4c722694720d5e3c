package dev.cairn.etcdutl.kubernetes;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The fields of a StatefulSet that tell which pods are outdated, under their names in Kubernetes' API. Immutable. */
record StatefulSet(Metadata metadata, Spec spec, Status status) {
    record Metadata(long generation) {}

    record Spec(Strategy updateStrategy, @Nullable List<Object> volumeClaimTemplates) {}

    record Strategy(String type, @Nullable RollingUpdate rollingUpdate) {}

    record RollingUpdate(int partition) {}

    record Status(long observedGeneration, @Nullable String updateRevision) {}

    /** Whether the controller has seen the present specification. */
    boolean isObserved() {
        return status.observedGeneration() >= metadata.generation();
    }

    boolean isPersistent() {
        List<Object> claims = spec.volumeClaimTemplates();
        return claims != null && !claims.isEmpty();
    }

    /** Whether a rolling update is to replace the pod. With a partition or OnDelete, the operator decides that. */
    boolean awaitsUpdateOf(Pod pod) {
        RollingUpdate update = spec.updateStrategy().rollingUpdate();
        return spec.updateStrategy().type().equals("RollingUpdate")
                && (update == null || update.partition() == 0)
                && !pod.revision().equals(status.updateRevision());
    }
}
