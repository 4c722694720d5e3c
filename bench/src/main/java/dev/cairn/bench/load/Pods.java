package dev.cairn.bench.load;

import com.google.protobuf.ByteString;
import dev.cairn.bench.kubernetes.ClusterObjects;
import dev.cairn.bench.process.Channels;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/** Requests for the pods of {@link ClusterObjects}. Stateless. */
public final class Pods {
    /** Pods in a transaction that fills a store; well below the limit of a request. */
    public static final int PER_TXN = 20;

    /** The average length of a pod, rounded down. */
    public static final int BYTES = 14_500;

    /** The throughput of a slow machine; used to estimate durations. */
    public static final double FILLED_PER_SECOND = 4_000;

    private Pods() {}

    /** Creates the pods with numbers from {@code from} to below {@code to}. */
    public static void create(Channels channels, long from, long to) throws IOException {
        Preload.puts(channels, to - from, PER_TXN, number -> ClusterObjects.pod(from + number, 0));
    }

    /** Updates pods all over a store of this many. */
    public static OpenLoop.Request put(long pods) {
        AtomicLong next = new AtomicLong();
        return Requests.put(number -> ClusterObjects.podUpdate(next.getAndIncrement(), pods));
    }

    /** Reads pods all over a store of this many. A second run goes on with other pods. */
    public static OpenLoop.Request get(long pods) {
        AtomicLong next = new AtomicLong(pods / 2);
        return Requests.get(
                number -> ByteString.copyFromUtf8(
                        ClusterObjects.podKey(ClusterObjects.podOf(next.getAndIncrement(), pods))),
                false);
    }
}
