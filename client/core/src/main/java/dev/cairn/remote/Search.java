package dev.cairn.remote;

import dev.cairn.clientcore.port.Backoff;
import dev.cairn.remote.Probe.Health;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Connects to the members while the client has none that serves. The endpoints begin one after the other, so if the
 * first endpoint works, no other is dialled. Each endpoint then retries on its own, so one that hangs delays no other.
 *
 * <p>A connection whose member does not serve is replaced after some time, because a load balancer may give the next
 * connection to another member. That time grows with the outage, so that a long outage causes no storm of handshakes.
 * Confined to {@code etcd-io}.
 */
final class Search {
    /** The head start of an endpoint, unless it fails sooner. */
    private static final long STAGGER_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** A candidate is kept for a third of the time that the search has taken, but within these bounds. */
    private static final long KEEP_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long KEEP_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);
    private static final int KEEP_DIVISOR = 3;

    /**
     * A connection without an answer may only be slow. So it is not replaced, but gets a second connection beside it.
     */
    private static final int CONNECTIONS_PER_ADDRESS = 2;

    /**
     * After the loss of a member, the pause doubles only after this many attempts. A load balancer may still list that
     * member, as after a shrinking, so one failure says little about the next attempt.
     */
    private static final int ATTEMPTS_PER_STEP_AFTER_LOSS = 3;

    /** The step of the {@link Backoff} while another cluster is being confirmed: 200 to 400 ms. */
    private static final int CONFIRMATION_BACKOFF = 4;

    private final Network network;
    private final Probe.Factory probes;
    private final ClusterIdentity identity;
    private final Deque<MemberUrl> untried;
    private final List<Probe> candidates = new ArrayList<>();
    private final int failuresBefore;
    private final int attemptsPerStep;
    private final long createdNanos;
    private boolean over;

    /**
     * @param failuresBefore how many connections have been lost in a row, without having served
     * @param afterLoss whether the client has had a member until now
     */
    Search(
            Network network,
            Probe.Factory probes,
            ClusterIdentity identity,
            List<MemberUrl> urls,
            int failuresBefore,
            boolean afterLoss) {
        this.network = network;
        this.probes = probes;
        this.identity = identity;
        this.untried = new ArrayDeque<>(urls);
        this.failuresBefore = failuresBefore;
        this.attemptsPerStep = afterLoss ? ATTEMPTS_PER_STEP_AFTER_LOSS : 1;
        this.createdNanos = network.nanoTime();
    }

    void start() {
        after(failuresBefore == 0 ? 0 : Backoff.nanosAfter(failuresBefore - 1, network.random()), this::staggerNext);
    }

    private void staggerNext() {
        if (!untried.isEmpty()) {
            tryNext();
            after(STAGGER_NANOS, this::staggerNext);
        }
    }

    /** Begins with the next endpoint now, because an earlier endpoint has failed. */
    void tryNext() {
        if (!untried.isEmpty()) {
            dial(untried.remove(), 0);
        }
    }

    private void dial(MemberUrl url, int attempts) {
        probes.resolve(url, route -> {
            if (over) {
                return;
            }
            int failures = failuresBefore + attempts / attemptsPerStep;
            int backoff = identity.awaitsConfirmation(url) ? CONFIRMATION_BACKOFF : failures + 2;
            after(Backoff.nanosAfter(backoff, network.random()), () -> dial(url, attempts + 1));
            if (route.addresses().isEmpty()) {
                tryNext();
                return;
            }
            dropOldCandidates(url);
            for (InetSocketAddress address : route.addresses()) {
                List<Probe> open = candidates.stream()
                        .filter(probe -> probe.link.url.equals(url) && probe.address.equals(address))
                        .toList();
                if (open.size() < CONNECTIONS_PER_ADDRESS && open.stream().allMatch(this::isOld)) {
                    candidates.add(probes.connect(url, route, address));
                }
            }
        });
    }

    private void dropOldCandidates(MemberUrl url) {
        for (Probe probe : candidates) {
            boolean failing = probe.health() == Health.REFUSING || probe.health() == Health.SILENT;
            if (failing && probe.link.url.equals(url) && isOld(probe)) {
                probe.stop("a new connection may reach another member");
            }
        }
        candidates.removeIf(probe -> probe.health() == Health.LOST);
    }

    private boolean isOld(Probe probe) {
        long now = network.nanoTime();
        return now - probe.createdNanos
                >= Math.clamp((now - createdNanos) / KEEP_DIVISOR, KEEP_NANOS_MIN, KEEP_NANOS_MAX);
    }

    private void after(long nanos, Runnable task) {
        var _ = network.schedule(nanos, () -> {
            if (!over) {
                task.run();
            }
        });
    }

    /** Returns a candidate that belongs to the cluster and answers, if there is one. */
    Optional<Probe> answering() {
        return candidates.stream()
                .filter(probe -> probe.health() == Health.GREETED || probe.health() == Health.REFUSING)
                .findFirst();
    }

    /** This candidate has become the client's member, so the search no longer closes it. */
    void release(Probe chosen) {
        candidates.remove(chosen);
    }

    /** Closes the connections of all candidates. */
    void end() {
        over = true;
        candidates.forEach(probe -> probe.stop("the search has ended"));
    }
}
