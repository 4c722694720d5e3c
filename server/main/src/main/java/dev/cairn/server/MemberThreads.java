package dev.cairn.server;

import dev.cairn.loops.DutyThread;
import dev.cairn.loops.Watchdog;
import dev.cairn.loops.WatchedLoop;
import dev.cairn.member.StateMachine;
import dev.cairn.member.loop.LoopThreads;
import dev.cairn.telemetry.metrics.CairnMetrics;
import dev.cairn.threads.ThreadOwner;
import dev.cairn.transport.eventloop.EventLoops;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;

/** The long-lived threads of a member. Started and stopped by one thread; any thread may wake them. */
final class MemberThreads {
    /** A loop counts as stalled after this time plus two election timeouts: before the requests in it time out. */
    private static final Duration STALL_LIMIT = Duration.ofSeconds(3);

    /** Creates all threads of the member, also those of its pools. */
    final ThreadOwner owner;

    final LoopThreads loops;
    final DutyThread flush;
    final DutyThread watch;
    final DutyThread house;
    final DutyThread scrub;
    final DutyThread watchdog;

    /** Runs the Raft loop after the caller's poll if that is an event loop, and otherwise wakes it. */
    final Runnable wakeRaft;

    private final EventLoops network;

    /** @param alone whether the cluster has no other member */
    MemberThreads(EventLoops network, BooleanSupplier alone, BiConsumer<String, Throwable> onFailure) {
        this.network = network;
        owner = network.threads();
        flush = new DutyThread(owner, "etcd-flush", onFailure);
        watch = new DutyThread(owner, "etcd-watch", onFailure);
        house = new DutyThread(owner, "etcd-house", onFailure);
        scrub = new DutyThread(owner, "etcd-scrub", onFailure);
        watchdog = new DutyThread(owner, "etcd-watchdog", onFailure);
        loops = new LoopThreads(owner, alone, onFailure);
        wakeRaft = network.oncePerPoll(loops::runRaft, loops::wakeRaft);
    }

    /** Watches the progress of these threads and of the event loops. */
    Watchdog newWatchdog(StateMachine stateMachine, long electionTimeoutMillis, CairnMetrics metrics) {
        ToLongFunction<Thread> storeSteps = stateMachine.store().flusher()::longWorkSteps;
        List<WatchedLoop> watched = new ArrayList<>(loops.watched(stateMachine.apply()::appliedIndex, storeSteps));
        watched.add(flush.watched(storeSteps));
        watched.add(watch.watched(thread -> stateMachine.watches().longWorkSteps()));
        watched.add(house.watched());
        network.byName().forEach((name, loop) -> watched.add(WatchedLoop.of(name, loop)));
        watched.forEach(loop -> metrics.loopStalled(loop.name(), false));
        return new Watchdog(
                watched,
                owner::alive,
                owner::cpuNanosIfRunnable,
                STALL_LIMIT.plusMillis(2 * electionTimeoutMillis),
                metrics::loopStalled,
                System.nanoTime());
    }
}
