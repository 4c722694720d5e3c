package dev.cairn.server;

import dev.cairn.member.MemberLeases;
import dev.cairn.member.lease.HeldRenewals;
import dev.cairn.threads.ThreadOwner;
import dev.cairn.transport.eventloop.EventLoops;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Tells {@link HeldRenewals} what happens to renewals before any service sees them: an event loop that does not get to
 * its sockets, and a port that refuses for lack of memory or file descriptors. Confined to the watchdog's thread.
 */
final class PortProbe implements Runnable {
    private final MemberLeases leases;
    private final ThreadOwner threads;
    private final List<Executor> loops;

    /** The loops that have not run their last probe yet. */
    private final Set<Executor> probed = ConcurrentHashMap.newKeySet();

    private long refusals;

    PortProbe(MemberLeases leases, EventLoops network) {
        this.leases = leases;
        threads = network.threads();
        loops = List.copyOf(network.byName().values());
    }

    @Override
    public void run() {
        long refusedBefore = refusals;
        refusals = threads.refusals();
        if (leases.lessor().size() == 0) {
            return;
        }
        if (refusals != refusedBefore) {
            leases.held().refused();
        }
        loops.stream().filter(probed::add).forEach(this::probe);
    }

    private void probe(Executor loop) {
        HeldRenewals.Hold hold = leases.held().hold();
        try {
            loop.execute(() -> {
                hold.release();
                probed.remove(loop);
            });
        } catch (RejectedExecutionException e) {
            // The loop has ended.
            hold.release();
        }
    }
}
