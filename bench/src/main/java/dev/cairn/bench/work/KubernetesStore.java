package dev.cairn.bench.work;

import com.google.protobuf.ByteString;
import dev.cairn.bench.kubernetes.ClusterObjects;
import dev.cairn.bench.load.Preload;
import dev.cairn.bench.load.Requests;
import dev.cairn.bench.process.Members;
import dev.cairn.proto.etcdserverpb.DefragmentRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.StatusResponse;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;

/**
 * The store of a cluster. Pods are created and updated once, and the space is measured after a compaction. Then they
 * are updated among leases, events and config maps. Lists and gets of pods are measured there, and the space again.
 */
record KubernetesStore(Heading heading, int pods) implements Scenario {
    static final Figure PODS = Figure.of("pods: pages in use after compaction", "B/B");
    static final Figure LIST_CPU = Figure.of("CPU for a list", "ms");
    static final Figure GET_CPU = Figure.of("CPU for a get", "µs");

    private static final Figure LIST = Figure.of("list p50", "ms");
    private static final Figure GETS = new Figure("gets", "1/s", true);
    private static final Figure COMPACTED = Figure.of("all kinds: pages in use after compaction", "B/B");
    private static final Figure DEFRAGMENTED = Figure.of("all kinds: file after defragmentation", "B/B");
    private static final Figure DEFRAGMENTATION = Figure.of("defragmentation took", "s");
    private static final int UPDATES_PER_POD = 5;
    private static final int LISTS = 12;
    private static final int CLIENTS = 100;
    private static final int CONNECTIONS = 10;

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + plan.warmUpSeconds() + plan.closed() + plan.count(pods) / 500.0;
    }

    @Override
    public Sample run(Run run) throws IOException {
        int count = run.plan().count(pods);
        try (Members members = run.start(setting())) {
            ManagedChannel channel = members.open(0);
            try {
                Map<ByteString, Integer> live = new HashMap<>();
                long last = write(
                        members,
                        live,
                        2L * count,
                        number -> number < count
                                ? ClusterObjects.pod(number, 0)
                                : ClusterObjects.podUpdate(number, count));
                Sample sample = new Sample().add(PODS, compactedBytes(members, channel, last) / sum(live));
                last = write(
                        members, live, (long) UPDATES_PER_POD * count, number -> ClusterObjects.update(number, count));
                list(run, members, sample);
                get(run, members, sample, count / 2);
                sample.add(COMPACTED, compactedBytes(members, channel, last) / sum(live));
                long began = System.nanoTime();
                MaintenanceGrpc.newBlockingStub(channel).defragment(DefragmentRequest.getDefaultInstance());
                return sample.add(DEFRAGMENTATION, (System.nanoTime() - began) / 1e9)
                        .add(DEFRAGMENTED, members.first().storeFileBytes() / sum(live));
            } finally {
                channel.shutdownNow();
            }
        }
    }

    /** Notes the length of each key's newest value. Returns the last revision. */
    private static long write(Members members, Map<ByteString, Integer> live, long count, LongFunction<PutRequest> puts)
            throws IOException {
        return Preload.puts(members, count, 1, number -> {
            PutRequest put = puts.apply(number);
            live.put(put.getKey(), put.getValue().size());
            return put;
        });
    }

    private static long sum(Map<ByteString, Integer> lengths) {
        return lengths.values().stream().mapToLong(Integer::longValue).sum();
    }

    private static void list(Run run, Members members, Sample sample) throws IOException {
        List<String> command = List.of("range", ClusterObjects.PODS_START, ClusterObjects.PODS_END);
        if (!run.plan().cold()) {
            run.closedLoop(members, command, 1, 1, LISTS);
        }
        double cpu = members.cpuSeconds();
        sample.add(LIST, run.closedLoop(members, command, 1, 1, LISTS).p50Millis());
        sample.add(LIST_CPU, (members.cpuSeconds() - cpu) * 1e3 / LISTS);
    }

    private static void get(Run run, Members members, Sample sample, int pod) throws IOException {
        List<String> command = List.of("range", ClusterObjects.podKey(pod));
        long total = Run.total(
                run.warmUp(members, command, CLIENTS, CONNECTIONS, 5_000),
                run.plan().closed(),
                CLIENTS);
        double cpu = members.cpuSeconds();
        sample.add(
                GETS,
                run.closedLoop(members, command, CLIENTS, CONNECTIONS, total).perSecond());
        sample.add(GET_CPU, (members.cpuSeconds() - cpu) * 1e6 / total);
    }

    /** Compacts, and returns the size of the file without its free pages. */
    private static double compactedBytes(Members members, ManagedChannel channel, long revision) throws IOException {
        KVGrpc.newBlockingStub(channel).compact(Requests.physicalCompaction(revision));
        StatusResponse status = members.status(members.first());
        return members.first().storeFileBytes() - (status.getDbSize() - status.getDbSizeInUse());
    }
}
