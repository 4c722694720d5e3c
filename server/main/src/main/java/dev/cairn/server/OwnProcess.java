package dev.cairn.server;

import dev.cairn.config.ServerConfig;
import dev.cairn.config.StartupHint;
import dev.cairn.telemetry.logging.Logs;
import dev.cairn.transport.eventloop.EventLoops;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/** The process of a member that has the JVM to itself. Thread-safe. */
final class OwnProcess implements ProcessControl {
    /** Completes when the member first serves clients. */
    static final CompletableFuture<ListeningMember> SERVING = new CompletableFuture<>();

    private final ServerConfig config;
    private final boolean hint;
    private final HeapTrimmer trimmer = HeapTrimmer.ofProcess();

    /** @param hint whether a person at a terminal is told how to reach the member */
    OwnProcess(ServerConfig config, boolean hint) {
        this.config = config;
        this.hint = hint;
    }

    @Override
    public EventLoops openLoops() {
        return EventLoops.open();
    }

    @Override
    public Runnable onStop(ListeningMember member, Runnable stop) {
        Thread hook = new Thread(stop, "etcd-stop");
        Runtime.getRuntime().addShutdownHook(hook);
        return () -> {
            try {
                Runtime.getRuntime().removeShutdownHook(hook);
            } catch (IllegalStateException e) {
                // A signal was faster. The hook stops the member, and the process ends.
                new Semaphore(0).acquireUninterruptibly();
            }
        };
    }

    @Override
    public void onServing(ListeningMember member) {
        if (SERVING.complete(member)) {
            ClassCacheMaker.startIfRequested();
            if (hint) {
                Logs.flush();
                System.err.println(StartupHint.of(config));
            }
        }
    }

    @Override
    public void maintain() {
        trimmer.run();
    }

    @Override
    public void halt(int status) {
        Runtime.getRuntime().halt(status);
    }

    @Override
    public CompletableFuture<?> ended() {
        return new CompletableFuture<>();
    }
}
