package dev.cairn.bench.work;

import com.google.protobuf.ByteString;
import dev.cairn.bench.load.Keys;
import dev.cairn.bench.load.Preload;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Server;
import dev.cairn.bench.process.Waiting;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import io.grpc.ManagedChannel;
import java.io.IOException;

/**
 * Measures the time from the start of a filled server until it has answered a linearizable get. Its files are in the
 * kernel's page cache. All pairs use the same data.
 *
 * @param keys the number of keys in the store
 */
record Restart(Heading heading, int keys) implements Scenario {
    static final Figure READ = Figure.of("exec to first linearizable read", "ms");
    static final Figure RESIDENT = Figure.of("RSS after restart", "MiB");
    private static final Figure READY = Figure.of("exec to serving", "ms");
    private static final Figure OWN = Figure.of("own memory after restart", "MiB");

    private static final long SETTLE_MILLIS = 2_000;

    /** For real etcd, which reads all keys at the start; our server does not. */
    private static final double KEYS_PER_SECOND = 400_000;

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + plan.count(keys) / KEYS_PER_SECOND;
    }

    @Override
    public double fillSeconds(Plan plan) {
        return Plan.AROUND_SECONDS + Preload.seconds(plan.count(keys));
    }

    @Override
    public Sample run(Run run) throws IOException {
        int count = run.plan().count(keys);
        Members members = run.kept(setting(), filled -> {
            Preload.keys(filled, count);
            Preload.untilSnapshot(filled);
            // Warms up the client code, so that the measurement does not include it.
            get(filled, Keys.key(count - 1));
        });
        Server server = members.first();
        try {
            double ready = server.start();
            get(members, Keys.key(count - 1));
            double read = (System.nanoTime() - server.launchedAtNanos()) / 1e6;
            Waiting.pause(SETTLE_MILLIS);
            return new Sample()
                    .add(READ, read)
                    .add(READY, ready)
                    .add(RESIDENT, server.usage().residentMebibytes())
                    .add(OWN, server.usage().ownMebibytes());
        } finally {
            server.stop();
        }
    }

    /** A linearizable read of a key that must exist. */
    static void get(Members members, ByteString key) throws IOException {
        ManagedChannel channel = members.open(0);
        try {
            RangeRequest request = RangeRequest.newBuilder().setKey(key).build();
            if (KVGrpc.newBlockingStub(channel).range(request).getKvsCount() != 1) {
                throw new IOException("key " + key.toStringUtf8() + " not found");
            }
        } finally {
            channel.shutdownNow();
        }
    }
}
