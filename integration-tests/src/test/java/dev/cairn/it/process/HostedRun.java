package dev.cairn.it.process;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.cairn.config.ServerConfig;
import dev.cairn.server.ListeningMember;
import dev.cairn.server.ProcessControl;
import dev.cairn.server.ServerCommand;
import dev.cairn.transport.eventloop.EventLoops;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A member inside the JVM of the test, with real ports and files. It runs the server's own {@link ServerCommand}, so it
 * has the log lines and exit codes of a process, but its code is loaded and compiled already. Thread-safe.
 *
 * <p>A kill cuts all connections at once and loses what the store has not flushed, as a crash does. Unlike a crash, it
 * lets each write to a file finish.
 */
final class HostedRun implements ServerRun, ProcessControl {
    private static final int KILLED = 137;

    /** After this time, the thread of the command is taken to wait for a lock or a peer, and is interrupted. */
    private static final Duration PATIENCE = Duration.ofMillis(500);

    private static final Duration THREADS_LIMIT = Duration.ofSeconds(30);

    /** @param orderly whether the action for a stop runs */
    private record Ending(int status, boolean orderly) {}

    private record Started(ListeningMember member, Runnable stop) {}

    private final ServerLog log;
    private final List<EventLoops> loops = new CopyOnWriteArrayList<>();

    /** The thread that takes the member out of here must close it. */
    private final AtomicReference<@Nullable Started> started = new AtomicReference<>();

    /** The first of an exit, a halt and a signal. */
    private final CompletableFuture<Ending> ending = new CompletableFuture<>();

    private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
    private final CompletableFuture<Integer> exit = new CompletableFuture<>();

    HostedRun(ServerConfig config, ServerLog log) {
        this.log = log;
        Leaks.watchBuffers();
        Thread main = HostedLog.start(log, "hosted-main", () -> run(config));
        HostedLog.start(log, "hosted-end", () -> {
            try {
                exit.complete(end(main, ending.join()));
            } catch (RuntimeException | Error e) {
                exit.completeExceptionally(e);
            }
        });
    }

    private void run(ServerConfig config) {
        try {
            ending.complete(new Ending(new ServerCommand(config, this).run(), true));
        } catch (InterruptedException | Ended e) {
            // Only the end of this run causes these.
        }
    }

    /** Does what the system does for a process: it ends the threads, and releases the ports and files. */
    private int end(Thread main, Ending how) {
        Started stopped = how.orderly() ? started.getAndSet(null) : null;
        if (stopped != null) {
            stopped.stop().run();
            Leaks.checkAccounts(stopped.member(), log);
        }
        log.close();
        ended.complete(null);
        for (Duration waited = Duration.ZERO; main.isAlive(); waited = waited.plus(PATIENCE)) {
            if (waited.compareTo(THREADS_LIMIT) > 0) {
                throw new AssertionError("The command of a member goes on: " + List.of(main.getStackTrace()));
            }
            Uninterruptibles.joinUninterruptibly(main, PATIENCE);
            main.interrupt();
        }
        Started running = started.getAndSet(null);
        if (running != null) {
            abort(running.member());
        }
        loops.forEach(HostedRun::release);
        return how.status();
    }

    private void abort(ListeningMember member) {
        CompletableFuture<Void> cut = new CompletableFuture<>();
        loops.getLast().threads().pauseUntil(cut);
        member.abort(() -> cut.complete(null));
    }

    private static void release(EventLoops each) {
        each.close();
        // The thread that limits the time of a stop waits for the end of its process.
        each.threads().alive().forEach(Thread::interrupt);
        List<String> left = each.threads().awaitEnd(THREADS_LIMIT);
        HostedLog.forget(each.threads());
        if (!left.isEmpty()) {
            throw new AssertionError("Threads of a member go on: " + left);
        }
    }

    @Override
    public CompletableFuture<Integer> exit() {
        return exit;
    }

    @Override
    public void terminate() {
        ending.complete(new Ending(0, true));
    }

    @Override
    public void kill() {
        halt(KILLED);
    }

    @Override
    public void checkLeaks() {
        Started running = started.get();
        if (running != null) {
            running.member().cutClients();
            Leaks.checkAccounts(running.member(), log);
        }
    }

    @Override
    public long pid() {
        throw new IllegalStateException("This member runs inside the test's JVM; give the test @OwnProcesses");
    }

    @Override
    public EventLoops openLoops() {
        EventLoops opened = EventLoops.open();
        loops.add(opened);
        HostedLog.follow(opened.threads(), log);
        return opened;
    }

    @Override
    public Runnable onStop(ListeningMember member, Runnable stop) {
        started.set(new Started(member, stop));
        return () -> {
            if (started.getAndSet(null) == null) {
                throw new Ended();
            }
        };
    }

    /** A process has had its first flush when a test gets to kill it. A kill of this run waits for this one. */
    @Override
    public void onServing(ListeningMember member) {
        try {
            member.server().store().flusher().flush();
        } catch (RuntimeException e) {
            // A stop has closed the store, or the member's own flush meets the same failure and reports it.
        }
    }

    @Override
    public void maintain() {
        // The heap belongs to the test.
    }

    @Override
    public void halt(int status) {
        if (ending.complete(new Ending(status, false))) {
            log.close();
        }
    }

    @Override
    public CompletableFuture<?> ended() {
        return ended;
    }

    /** Ends the thread of the command, which in a process would wait for the exit. */
    private static final class Ended extends Error {}
}
