package dev.cairn.clientcore.engine;

import dev.cairn.client.ClientStatistics;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeyCache;
import dev.cairn.client.Lease;
import dev.cairn.client.Leases;
import dev.cairn.client.Watch;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import io.grpc.MethodDescriptor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/** The statistics of one connection. Counting allocates nothing, so it works without memory. Thread-safe. */
public final class Counters implements ClientStatistics {
    private final AtomicLongArray requests = new AtomicLongArray(RequestType.values().length);

    /**
     * The sums are in microseconds, because nanoseconds would overflow within months if thousands of requests are
     * always open.
     */
    private final AtomicLongArray requestMicros = new AtomicLongArray(RequestType.values().length);

    private final AtomicLongArray failures = new AtomicLongArray(Reason.values().length);
    private final AtomicLong retries = new AtomicLong();
    private final AtomicInteger watches = new AtomicInteger();
    private final AtomicInteger leases = new AtomicInteger();

    public static RequestType typeOf(MethodDescriptor<?, ?> method) {
        return switch (method.getFullMethodName()) {
            case "etcdserverpb.KV/Range" -> RequestType.GET;
            case "etcdserverpb.KV/Put" -> RequestType.PUT;
            case "etcdserverpb.KV/DeleteRange" -> RequestType.DELETE;
            case "etcdserverpb.KV/Txn" -> RequestType.TXN;
            default -> LeaseGrpc.SERVICE_NAME.equals(method.getServiceName()) ? RequestType.LEASE : RequestType.OTHER;
        };
    }

    public void countRequest(RequestType type, long nanos) {
        requests.incrementAndGet(type.ordinal());
        requestMicros.addAndGet(type.ordinal(), TimeUnit.NANOSECONDS.toMicros(nanos));
    }

    public void countRetry() {
        retries.incrementAndGet();
    }

    public void countFailure(Reason reason) {
        failures.incrementAndGet(reason.ordinal());
    }

    /** @param change 1 if the activity has begun, and -1 if it has ended */
    public void countActivity(Object activity, int change) {
        if (activity instanceof Watch || activity instanceof KeyCache) {
            watches.addAndGet(change);
        } else if (activity instanceof Lease || activity instanceof Leases.KeepAlive) {
            leases.addAndGet(change);
        }
    }

    @Override
    public long requests(RequestType type) {
        return requests.get(type.ordinal());
    }

    @Override
    public double requestSeconds(RequestType type) {
        return requestMicros.get(type.ordinal()) / 1e6;
    }

    @Override
    public long retries() {
        return retries.get();
    }

    @Override
    public long failures(Reason reason) {
        return failures.get(reason.ordinal());
    }

    @Override
    public int watches() {
        return watches.get();
    }

    @Override
    public int leases() {
        return leases.get();
    }
}
