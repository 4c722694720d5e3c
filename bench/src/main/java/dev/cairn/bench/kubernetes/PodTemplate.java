package dev.cairn.bench.kubernetes;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the pods of one deployment have in common. Makes these pods. Immutable after construction. */
final class PodTemplate {
    private static final List<String> CONDITIONS =
            List.of("PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled");
    private static final String PROBE_FIELDS = "\"f:httpGet\":" + managed("path port scheme");

    final String namespace;
    final String name;

    private final List<Container> containers = new ArrayList<>();
    private final List<String> volumes = new ArrayList<>();
    private final ByteString metadata;
    private final ByteString spec;

    private record Container(String name, String image, String digest, List<String> variables) {}

    PodTemplate(long seed) {
        RandomText random = new RandomText(seed);
        namespace = random.words(1, "");
        name = random.words(2, "-") + "-" + random.hex(5);
        for (int i = random.between(3, 6); i > 0; i--) {
            volumes.add(random.words(2, "-"));
        }
        for (int i = random.between(2, 3); i > 0; i--) {
            List<String> variables = Stream.generate(() -> random.words(3, "_").toUpperCase(Locale.ROOT))
                    .limit(random.between(20, 30))
                    .toList();
            String image = "registry.example.com/" + random.words(2, "/") + ":" + random.hex(4);
            containers.add(new Container(random.words(2, "-"), image, random.hex(32), variables));
        }
        metadata = metadata(random).build();
        spec = spec(random).build();
    }

    /** @param own the metadata that differs from pod to pod */
    Fields pod(Fields own, String node, long seconds, RandomText random) {
        return new Fields()
                .add(1, own.addAll(metadata))
                .add(2, new Fields().addAll(spec).add(10, node))
                .add(3, status(seconds, random));
    }

    private Fields metadata(RandomText random) {
        Fields fields = new Fields();
        String labels = "app app.kubernetes.io/component app.kubernetes.io/instance app.kubernetes.io/name team";
        for (String label : labels.split(" ")) {
            fields.add(11, Fields.of(label, random.words(2, "-")));
        }
        String owner = random.uid();
        String ofMetadata = managed(
                "generateName",
                "\"f:annotations\":" + managed("checksum/config prometheus.io/port"),
                "\"f:labels\":" + managed(labels),
                list("ownerReferences", "uid", List.of(owner), uid -> "{}"));
        String ofStatus = managed(
                "containerStatuses hostIP hostIPs phase podIP podIPs startTime",
                list(
                        "conditions",
                        "type",
                        CONDITIONS,
                        type -> managed("lastProbeTime lastTransitionTime status type")));
        return fields.add(12, Fields.of("checksum/config", random.hex(32)))
                .add(12, Fields.of("prometheus.io/port", Integer.toString(random.between(9000, 9999))))
                .add(
                        13,
                        Fields.of("ReplicaSet")
                                .add(3, name)
                                .add(4, owner)
                                .add(5, "apps/v1")
                                .add(6, 1)
                                .add(7, 1))
                .add(
                        17,
                        manager(
                                "kube-controller-manager",
                                "{\"f:metadata\":" + ofMetadata + ",\"f:spec\":" + managedSpec() + "}"))
                .add(17, manager("kubelet", "{\"f:status\":" + ofStatus + "}").add(8, "status"));
    }

    private String managedSpec() {
        String probe = managed("failureThreshold periodSeconds successThreshold timeoutSeconds", PROBE_FIELDS);
        Map<String, String> byContainer = new LinkedHashMap<>();
        for (Container container : containers) {
            byContainer.put(
                    container.name(),
                    managed(
                            "args image imagePullPolicy name terminationMessagePath terminationMessagePolicy",
                            list("env", "name", container.variables(), variable -> managed("name value")),
                            "\"f:livenessProbe\":" + probe,
                            "\"f:readinessProbe\":" + probe,
                            "\"f:resources\":{\"f:limits\":" + managed("memory") + ",\"f:requests\":" + managed("cpu")
                                    + "}",
                            list("volumeMounts", "mountPath", volumes, volume -> managed("mountPath name readOnly"))));
        }
        return managed(
                "dnsPolicy restartPolicy schedulerName serviceAccountName terminationGracePeriodSeconds tolerations",
                list("containers", "name", byContainer.keySet(), container -> byContainer.getOrDefault(container, "")),
                list(
                        "volumes",
                        "name",
                        volumes,
                        volume -> managed("name", "\"f:configMap\":" + managed("defaultMode name"))));
    }

    private Fields spec(RandomText random) {
        Fields fields = new Fields();
        for (String volume : volumes) {
            Fields configMap =
                    new Fields().add(1, Fields.of(volume + "-" + random.hex(5))).add(3, 420);
            fields.add(1, Fields.of(volume).add(2, new Fields().add(19, configMap)));
        }
        containers.forEach(container -> fields.add(2, container(container, random)));
        return fields.add(3, "Always")
                .add(4, 30)
                .add(6, "ClusterFirst")
                .add(8, name)
                .add(19, "default-scheduler")
                .add(
                        22,
                        Fields.of("node.kubernetes.io/not-ready", "Exists", "", "NoExecute")
                                .add(5, 300))
                .add(
                        22,
                        Fields.of("node.kubernetes.io/unreachable", "Exists", "", "NoExecute")
                                .add(5, 300));
    }

    private Fields container(Container container, RandomText random) {
        Fields fields = Fields.of(container.name(), container.image());
        for (int i = random.between(1, 5); i > 0; i--) {
            fields.add(4, "--" + random.words(2, "-") + "=" + random.setting());
        }
        container.variables().forEach(variable -> fields.add(7, Fields.of(variable, random.setting())));
        fields.add(
                8,
                new Fields()
                        .add(1, Fields.of("memory").add(2, Fields.of(128 * random.between(1, 32) + "Mi")))
                        .add(2, Fields.of("cpu").add(2, Fields.of(50 * random.between(1, 40) + "m"))));
        volumes.forEach(volume -> fields.add(9, Fields.of(volume).add(2, 1).add(3, "/etc/" + volume)));
        Fields get = Fields.of("/healthz")
                .add(2, new Fields().add(2, random.between(8000, 9999)))
                .add(4, "HTTP");
        Fields probe = new Fields()
                .add(1, new Fields().add(2, get))
                .add(3, 1)
                .add(4, 10)
                .add(5, 1)
                .add(6, 3);
        return fields.add(10, probe)
                .add(11, probe)
                .add(13, "/dev/termination-log")
                .add(14, "IfNotPresent")
                .add(20, "File");
    }

    private Fields status(long seconds, RandomText random) {
        Fields status = Fields.of("Running");
        for (String condition : CONDITIONS) {
            status.add(2, Fields.of(condition, "True", "").add(4, Fields.time(seconds + random.between(0, 20))));
        }
        status.add(5, random.address()).add(6, random.address()).add(7, Fields.time(seconds));
        for (Container container : containers) {
            status.add(
                    8,
                    Fields.of(container.name())
                            .add(
                                    2,
                                    new Fields()
                                            .add(2, new Fields().add(1, Fields.time(seconds + random.between(0, 20)))))
                            .add(4, 1)
                            .add(5, random.between(0, 3))
                            .add(6, container.image())
                            .add(7, container.image() + "@sha256:" + container.digest())
                            .add(8, "containerd://" + random.hex(32)));
        }
        return status.add(9, "Burstable");
    }

    /** An entry of {@code managedFields}. */
    static Fields manager(String name, String json) {
        return Fields.of(name, "Update", "v1").add(6, "FieldsV1").add(7, Fields.of(json));
    }

    /** An object in the notation of {@code managedFields}, from names separated by spaces and further members. */
    static String managed(String leaves, String... members) {
        return Stream.concat(Stream.of(members), Stream.of(leaves.split(" ")).map(leaf -> "\"f:" + leaf + "\":{}"))
                .sorted()
                .collect(Collectors.joining(",", "{\".\":{},", "}"));
    }

    private static String list(String field, String key, Collection<String> values, UnaryOperator<String> content) {
        return values.stream()
                .sorted()
                .map(value -> "\"k:{\\\"" + key + "\\\":\\\"" + value + "\\\"}\":" + content.apply(value))
                .collect(Collectors.joining(",", "\"f:" + field + "\":{\".\":{},", "}"));
    }
}
