package dev.cairn.bench.work;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.cairn.bench.load.Keys;
import dev.cairn.bench.load.Preload;
import dev.cairn.bench.process.Members;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * The bytes that reach the disk for a put of 256 bytes to a store that has all keys already. The last load includes the
 * stop of the server, and so all writes that the server has put off.
 */
record BytesWritten(Heading heading, int keys) implements Workload {
    private static final List<Load> LOADS =
            List.of(new Load(1000, true), new Load(1, true), new Load(1, false), new Load(1000, false));

    private record Load(int clients, boolean inOrder) {
        Figure figure() {
            return Figure.of(
                    (inOrder ? "in order, " : "random, ") + clients + (clients == 1 ? " client" : " clients"), "B/op");
        }

        /** The random load has a put for each key, because it also pays for what filling the store has put off. */
        int puts(int keys) {
            return clients == 1 ? 10_000 : Math.max(200_000, inOrder ? 0 : keys);
        }
    }

    /** The same ratio as a target for all loads. */
    static Target[] targets(double ratio) {
        return LOADS.stream().map(load -> Target.ratio(load.figure(), ratio)).toArray(Target[]::new);
    }

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + Preload.seconds(plan.count(keys)) + (40 + keys / 20_000.0) / plan.share();
    }

    @Override
    public Sample run(Run run) throws IOException {
        int count = run.plan().count(keys);
        try (Members members = run.start(setting())) {
            Preload.puts(
                    members,
                    count,
                    number -> Keys.put(number).toBuilder()
                            .setKey(keyOfTool(number))
                            .build());
            Sample sample = new Sample();
            for (Load load : LOADS) {
                List<String> command = List.of(
                        "put",
                        "--key-size=" + Long.BYTES,
                        "--val-size=" + Keys.VALUE_BYTES,
                        "--key-space-size=" + count,
                        "--sequential-keys=" + load.inOrder());
                int puts = Math.max(load.clients(), run.plan().count(load.puts(keys)));
                double before = members.bytesWritten();
                run.closedLoop(members, command, load.clients(), Math.max(1, load.clients() / 10), puts);
                if (load.equals(LOADS.getLast())) {
                    members.first().stop();
                }
                sample.add(load.figure(), (members.bytesWritten() - before) / puts);
            }
            return sample;
        }
    }

    /** etcd's tool writes the number of a key as a signed varint. */
    private static ByteString keyOfTool(long number) {
        byte[] key = new byte[Long.BYTES];
        try {
            CodedOutputStream.newInstance(key).writeSInt64NoTag(number);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return ByteString.copyFrom(key);
    }
}
