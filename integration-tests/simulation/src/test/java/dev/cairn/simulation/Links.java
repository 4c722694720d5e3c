package dev.cairn.simulation;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The links between machines, one for each direction. A link that is cut loses what arrives. A link that is held keeps
 * it in order, like a connection whose packets are retransmitted, and delivers it later: at once, in part or slowly.
 */
final class Links {
    private static final int PART_MAX = 8;
    private static final int TRICKLE_MAX = 60;
    private static final long TRICKLE_NANOS_MAX = 40_000_000;

    private record Ends(long from, long to) {}

    private static final class Link {
        final ArrayDeque<Runnable> held = new ArrayDeque<>();
        long cutUntil;
        long heldUntil;
        long lastArrivalAt;
    }

    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final Map<Ends, Link> links = new LinkedHashMap<>();

    Links(SimScheduler scheduler) {
        this.scheduler = scheduler;
        this.random = scheduler.random();
    }

    private Link link(long from, long to) {
        return links.computeIfAbsent(new Ends(from, to), ends -> new Link());
    }

    /** @param ordered whether it arrives after everything that was sent in order before */
    void send(long from, long to, long delay, boolean ordered, Runnable arrival) {
        Link link = link(from, to);
        long at = scheduler.now() + delay;
        if (ordered) {
            at = Math.max(at, link.lastArrivalAt);
            link.lastArrivalAt = at;
        }
        scheduler.at(at, "deliver", () -> {
            if (link.heldUntil > scheduler.now() || !link.held.isEmpty()) {
                link.held.add(arrival);
            } else {
                arrival.run();
            }
        });
    }

    void cut(long from, long to, long nanos) {
        Link link = link(from, to);
        link.cutUntil = Math.max(link.cutUntil, scheduler.now() + nanos);
    }

    boolean isCut(long from, long to) {
        return link(from, to).cutUntil > scheduler.now();
    }

    void hold(long from, long to, long nanos) {
        Link link = link(from, to);
        hold(link, nanos, () -> release(link, nanos));
    }

    /** Ends all cuts, and delivers all that is held. */
    void healAll() {
        for (Link link : links.values()) {
            link.cutUntil = 0;
            link.heldUntil = 0;
            scheduler.after(0, "release", () -> deliver(link, Integer.MAX_VALUE));
        }
    }

    private void hold(Link link, long nanos, Runnable then) {
        long until = scheduler.now() + nanos;
        if (until >= link.heldUntil) {
            link.heldUntil = until;
            scheduler.at(until, "release", () -> {
                if (link.heldUntil == until) {
                    then.run();
                }
            });
        }
    }

    private void release(Link link, long heldNanos) {
        switch (random.nextInt(3)) {
            case 0 -> deliver(link, Integer.MAX_VALUE);
            case 1 -> {
                deliver(link, 1 + random.nextInt(PART_MAX));
                long again = random.nextLong(1 + heldNanos / 2);
                hold(link, again, () -> release(link, again));
            }
            default -> trickle(link, 1 + random.nextLong(TRICKLE_NANOS_MAX), TRICKLE_MAX);
        }
    }

    private void trickle(Link link, long gapNanosMax, int left) {
        deliver(link, left == 0 ? Integer.MAX_VALUE : 1);
        if (!link.held.isEmpty()) {
            hold(link, random.nextLong(gapNanosMax), () -> trickle(link, gapNanosMax, left - 1));
        }
    }

    private static void deliver(Link link, int count) {
        for (int i = 0; i < count && !link.held.isEmpty(); i++) {
            link.held.remove().run();
        }
    }
}
