package dev.cairn.simulation;

import dev.cairn.cluster.peer.PeerCalls;
import dev.cairn.loops.NanoClock;
import dev.cairn.peers.PeerClient;
import dev.cairn.transport.http.HttpRequest;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/** Carries the requests of a process to the leader's own handlers, over the simulated network. */
final class SimPeerCalls implements PeerCalls {
    /** A call that takes longer may have lost the race with an expiry through no fault of a member. */
    private static final long PROMPT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final World world;
    private final SimProcess process;
    private long lastLateAt = Long.MIN_VALUE;
    private long confirmedAt = Long.MIN_VALUE;

    SimPeerCalls(World world, SimProcess process) {
        this.world = world;
        this.process = process;
    }

    /** When the network last lost or delayed a call of this process. */
    long lastLateAt() {
        return lastLateAt;
    }

    /** The latest time at which a quorum had followed a member that has answered this process. */
    long confirmedAt() {
        return confirmedAt;
    }

    @Override
    public CompletableFuture<PeerClient.Reply> post(
            String url, String path, Map<String, String> headers, byte[] body, Duration limit) {
        CompletableFuture<PeerClient.Reply> reply = new CompletableFuture<>();
        schedule(limit, () -> reply.completeExceptionally(new TimeoutException()));
        AtomicBoolean arrived = new AtomicBoolean();
        world.scheduler().after(PROMPT_NANOS, "call", () -> {
            if (!arrived.get()) {
                lastLateAt = world.scheduler().now();
            }
        });
        SimMember target = world.machineAt(url);
        world.network().call(process.member().id(), target.id(), () -> {
            SimProcess peer = target.process();
            if (peer != null
                    && peer.cluster.identity().clusterId()
                            == process.cluster.identity().clusterId()) {
                arrived.set(true);
                peer.execute(() -> serve(peer, HttpRequest.of("POST", path, Map.of(), body), reply));
            }
        });
        return reply;
    }

    private void serve(SimProcess peer, HttpRequest request, CompletableFuture<PeerClient.Reply> reply) {
        var _ = peer.peerRoutes.handle(request).thenAccept(response -> {
            confirmedAt = Math.max(confirmedAt, peer.checks.confirmedAt());
            var received = new PeerClient.Reply(response.status(), Map.of(), response.body());
            world.network()
                    .call(
                            peer.member().id(),
                            process.member().id(),
                            () -> process.execute(() -> reply.complete(received)));
        });
    }

    @Override
    public void schedule(Duration delay, Runnable task) {
        world.scheduler().after(delay.toNanos(), "timer", () -> process.execute(task));
    }

    @Override
    public NanoClock clock() {
        return process.member().clock()::nanos;
    }
}
