package dev.cairn.bench.kubernetes;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The objects of a cluster with {@value #DEPLOYMENTS} deployments on {@value #NODES} nodes. Pods have 10 to 20 KB.
 * Stateless: the arguments determine each object.
 */
public final class ClusterObjects {
    public static final String PODS_START = "/registry/pods/";
    public static final String PODS_END = "/registry/pods0";

    private static final int DEPLOYMENTS = 1000;
    private static final int NODES = 500;
    private static final long EPOCH_SECONDS = 1_790_000_000;
    private static final ByteString MAGIC = ByteString.copyFromUtf8("k8s\0");

    /** A prime, so that consecutive updates go to different pods all over the store. */
    private static final long STRIDE = 7919;

    private static final List<PodTemplate> TEMPLATES =
            LongStream.range(0, DEPLOYMENTS).mapToObj(PodTemplate::new).toList();

    private ClusterObjects() {}

    public static String podKey(long pod) {
        return PODS_START + template(pod).namespace + "/" + podName(pod);
    }

    public static PutRequest pod(long pod, long version) {
        PodTemplate template = template(pod);
        Fields own = metadata(podName(pod), template.namespace, pod);
        RandomText random = new RandomText(pod << Integer.SIZE ^ ~version);
        return put(podKey(pod), "v1", "Pod", template.pod(own, node(pod), EPOCH_SECONDS + pod + version, random));
    }

    /** The pod that the request with this number reads or updates. */
    public static long podOf(long number, long pods) {
        return number * STRIDE % pods;
    }

    /** An update of one of this many pods. */
    public static PutRequest podUpdate(long number, long pods) {
        return pod(podOf(number, pods), 1 + number);
    }

    /** One write of a running cluster. Of twenty, nine renew leases, six update pods, four are events. */
    public static PutRequest update(long number, long pods) {
        long kind = number % 20;
        if (kind < 9) {
            return lease(number);
        }
        if (kind < 15) {
            return podUpdate(number / 20 * 6 + kind, pods);
        }
        return kind < 19 ? event(number, podOf(number, pods)) : configMap(number / 20 % DEPLOYMENTS);
    }

    private static PutRequest lease(long number) {
        String node = node(number);
        Fields metadata = metadata(node, "kube-node-lease", number % NODES)
                .add(
                        13,
                        Fields.of("Node")
                                .add(3, node)
                                .add(4, new RandomText(node.hashCode()).uid())
                                .add(5, "v1"))
                .add(
                        17,
                        PodTemplate.manager(
                                "kubelet",
                                PodTemplate.managed("holderIdentity leaseDurationSeconds ownerReferences renewTime")));
        Fields spec = Fields.of(node).add(2, 40).add(4, Fields.time(EPOCH_SECONDS + number));
        return put(
                "/registry/leases/kube-node-lease/" + node,
                "coordination.k8s.io/v1",
                "Lease",
                new Fields().add(1, metadata).add(2, spec));
    }

    private static PutRequest event(long number, long pod) {
        RandomText random = new RandomText(number);
        String namespace = template(pod).namespace;
        String name = podName(pod) + "." + random.hex(8);
        String managed = PodTemplate.managed(
                "count firstTimestamp involvedObject lastTimestamp message reason reportingComponent source type");
        Fields event = new Fields()
                .add(1, metadata(name, namespace, number).add(17, PodTemplate.manager("kubelet", managed)))
                .add(2, Fields.of("Pod", namespace, podName(pod), random.uid(), "v1", Long.toString(number)))
                .add(3, "Started")
                .add(4, "Started container " + random.words(2, "-"))
                .add(5, Fields.of("kubelet", node(pod)))
                .add(6, Fields.time(EPOCH_SECONDS + number))
                .add(9, "Normal");
        return put("/registry/events/" + namespace + "/" + name, "v1", "Event", event);
    }

    private static PutRequest configMap(long number) {
        RandomText random = new RandomText(number);
        PodTemplate owner = template(number);
        String text = Stream.generate(() -> random.words(3, ".") + "=" + random.setting())
                .limit(random.between(10, 300))
                .collect(Collectors.joining("\n"));
        Fields map = new Fields()
                .add(1, metadata(owner.name, owner.namespace, number))
                .add(2, Fields.of("application.properties", text));
        return put("/registry/configmaps/" + owner.namespace + "/" + owner.name, "v1", "ConfigMap", map);
    }

    private static PodTemplate template(long pod) {
        return TEMPLATES.get((int) (pod % DEPLOYMENTS));
    }

    private static String podName(long pod) {
        return template(pod).name + "-" + Long.toString(pod * STRIDE, Character.MAX_RADIX);
    }

    private static String node(long number) {
        return "ip-" + new RandomText(number % NODES).address().replace('.', '-') + ".compute.internal";
    }

    private static Fields metadata(String name, String namespace, long number) {
        return Fields.of(name, "", namespace, "", new RandomText(name.hashCode()).uid(), "")
                .add(7, 0)
                .add(8, Fields.time(EPOCH_SECONDS + number));
    }

    private static PutRequest put(String key, String apiVersion, String kind, Fields object) {
        Fields envelope = new Fields()
                .addAll(MAGIC)
                .add(1, Fields.of(apiVersion, kind))
                .add(2, object)
                .add(3, "")
                .add(4, "");
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(envelope.build())
                .build();
    }
}
