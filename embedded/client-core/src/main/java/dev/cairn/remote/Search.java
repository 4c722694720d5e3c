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
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Connects to the members while the client has none that serves. The endpoints begin one after the other, so a first
 * one that works is the only one that is dialled. Each then retries on its own, so one that hangs delays no other. A
 * member that answers stays connected until the search ends, so an outage causes no storm of handshakes. Confined to
 * {@code etcd-io}.
 */
final class Search {
    /** The head start of an endpoint, unless it fails sooner. */
    private static final long STAGGER_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    interface Listener {
        /** Returns a probe that has not started. */
        Probe connect(MemberUrl url, InetSocketAddress address, @Nullable SSLContext tls);

        void onProblem(MemberUrl url, String problem);
    }

    private final Dialer dialer;
    private final Listener listener;
    private final Deque<MemberUrl> untried;
    private final List<Probe> candidates = new ArrayList<>();
    private final int failuresBefore;
    private boolean over;

    /** @param failuresBefore how many connections have been lost in a row, without having served */
    Search(Dialer dialer, List<MemberUrl> urls, int failuresBefore, Listener listener) {
        this.dialer = dialer;
        this.untried = new ArrayDeque<>(urls);
        this.failuresBefore = failuresBefore;
        this.listener = listener;
    }

    void start() {
        after(failuresBefore == 0 ? 0 : Backoff.nanosAfter(failuresBefore - 1), this::staggerNext);
    }

    private void staggerNext() {
        if (!untried.isEmpty()) {
            tryNext();
            after(STAGGER_NANOS, this::staggerNext);
        }
    }

    /** Begins with the next endpoint now, because one before it has failed. */
    void tryNext() {
        if (!untried.isEmpty()) {
            dial(untried.remove(), failuresBefore);
        }
    }

    private void dial(MemberUrl url, int failures) {
        dialer.prepare(url, route -> {
            if (over) {
                return;
            }
            after(Backoff.nanosAfter(failures + 2), () -> dial(url, failures + 1));
            if (route.addresses().isEmpty()) {
                listener.onProblem(url, route.problem());
                tryNext();
            }
            candidates.removeIf(probe -> probe.health() == Health.LOST);
            for (InetSocketAddress address : route.addresses()) {
                if (candidates.stream()
                        .noneMatch(probe -> probe.link.url.equals(url) && probe.address.equals(address))) {
                    Probe probe = listener.connect(url, address, route.tls());
                    candidates.add(probe);
                    probe.start();
                }
            }
        });
    }

    private void after(long nanos, Runnable task) {
        var unused = dialer.loop.schedule(
                () -> {
                    if (!over) {
                        task.run();
                    }
                },
                nanos,
                TimeUnit.NANOSECONDS);
    }

    /** A candidate that belongs to the cluster and answers, if there is one. */
    Optional<Probe> answering() {
        return candidates.stream()
                .filter(probe -> probe.health() == Health.GREETED || probe.health() == Health.REFUSING)
                .findFirst();
    }

    /** Closes the connections of all candidates but this one. */
    void end(@Nullable Probe kept) {
        over = true;
        candidates.stream().filter(probe -> probe != kept).forEach(probe -> probe.stop("another member serves"));
    }
}
