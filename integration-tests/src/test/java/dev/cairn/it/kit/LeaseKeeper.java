package dev.cairn.it.kit;

import static dev.cairn.it.kit.ProcessCluster.poll;

import com.google.common.collect.EvictingQueue;
import com.google.common.collect.Queues;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Instant;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Renews leases through one member as the Go client does: on one stream that requires a leader, which it opens again
 * half a second after a failure. Unlike that client, it never gives a lease up. Thread-safe.
 */
public final class LeaseKeeper implements AutoCloseable {
    private static final long TICK_MILLIS = 500;
    private static final int EVENTS_MAX = 60;

    private final StubClient member;
    private final ScheduledExecutorService ticks = Executors.newSingleThreadScheduledExecutor();

    /** For each lease, the time from which on it is sent again. */
    private final Map<Long, Long> dueNanos = new ConcurrentHashMap<>();

    private final Set<Long> unanswered = ConcurrentHashMap.newKeySet();
    private final Set<Long> lost = ConcurrentHashMap.newKeySet();

    /** What has happened lately to the stream and to traced leases, so that a loss can be put down to one side. */
    private final Queue<String> events = Queues.synchronizedQueue(EvictingQueue.create(EVENTS_MAX));

    private final Set<Long> traced = ConcurrentHashMap.newKeySet();
    private volatile @Nullable StreamObserver<LeaseKeepAliveRequest> stream;

    public LeaseKeeper(StubClient member) {
        this.member = member.withHeader("hasleader", "true");
        var _ = ticks.scheduleWithFixedDelay(this::sendDue, 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Renews the lease soon, and from then on after each third of its TTL. */
    public void keep(long lease) {
        dueNanos.put(lease, System.nanoTime());
    }

    /** As {@link #keep}, and notes each renewal and response for {@link #events}. */
    public void keepAndTrace(long lease) {
        traced.add(lease);
        keep(lease);
    }

    public String events() {
        synchronized (events) {
            return String.join("\n", events);
        }
    }

    private void trace(long lease, String event) {
        if (traced.contains(lease)) {
            events.add(Instant.now() + " " + event);
        }
    }

    /** Waits until the lease has been renewed from now on, or has ended. Returns whether it lives. */
    public boolean confirms(long lease) {
        long asked = System.nanoTime();
        dueNanos.replace(lease, asked);
        poll("a response for lease " + lease)
                .until(() -> lost.contains(lease) || dueNanos.getOrDefault(lease, asked) != asked);
        return !lost.contains(lease);
    }

    private void sendDue() {
        StreamObserver<LeaseKeepAliveRequest> requests = stream;
        if (requests == null) {
            unanswered.clear();
            member.connection().resetConnectBackoff();
            requests = open();
        }
        for (Map.Entry<Long, Long> due : dueNanos.entrySet()) {
            if (System.nanoTime() - due.getValue() >= 0 && unanswered.add(due.getKey())) {
                requests.onNext(
                        LeaseKeepAliveRequest.newBuilder().setID(due.getKey()).build());
                trace(due.getKey(), "sent");
            }
        }
    }

    private synchronized StreamObserver<LeaseKeepAliveRequest> open() {
        var opened = LeaseGrpc.newStub(member.channel()).leaseKeepAlive(new StreamObserver<>() {
            @Override
            public void onNext(LeaseKeepAliveResponse response) {
                trace(response.getID(), "TTL " + response.getTTL());
                if (response.getTTL() > 0) {
                    dueNanos.put(response.getID(), System.nanoTime() + TimeUnit.SECONDS.toNanos(response.getTTL()) / 3);
                } else {
                    lost.add(response.getID());
                    dueNanos.remove(response.getID());
                }
                unanswered.remove(response.getID());
            }

            @Override
            public void onError(Throwable failure) {
                events.add(Instant.now() + " " + failure.getMessage());
                onCompleted();
            }

            @Override
            public void onCompleted() {
                synchronized (LeaseKeeper.this) {
                    stream = null;
                }
            }
        });
        stream = opened;
        return opened;
    }

    @Override
    public void close() {
        ticks.close();
        StreamObserver<LeaseKeepAliveRequest> requests = stream;
        if (requests != null) {
            requests.onError(Status.CANCELLED.asException());
        }
    }
}
