package dev.cairn.embedded;

import dev.cairn.backup.directory.DataDirectory;
import dev.cairn.backup.recovery.Storage;
import dev.cairn.config.ServerConfig;
import dev.cairn.files.FileFailures;
import dev.cairn.member.api.StartException;
import dev.cairn.peers.PeerRoutes;
import dev.cairn.server.EtcdServer;
import dev.cairn.server.ListeningMember;
import dev.cairn.server.MemberHost;
import dev.cairn.transport.net.EventLoops;
import dev.cairn.transport.tls.ClientTls;
import dev.cairn.virtual.VirtualClock;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of a member, from its start to its end: what a process is to a member of its own. The run ends by itself if
 * the member fails or is removed from its cluster. Thread-safe.
 */
final class MemberRun {
    private static final Logger LOG = LoggerFactory.getLogger(MemberRun.class);

    /** Leaves a removed member time to respond to the client that has removed it. */
    private static final Duration REMOVED_GRACE = Duration.ofSeconds(1);

    private static final Duration THREADS_LIMIT = Duration.ofSeconds(10);

    private final EventLoops loops = EventLoops.openPortable();
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private final CountDownLatch ending = new CountDownLatch(1);
    private final ListeningMember member;
    private final CompletableFuture<Void> serving;
    private final Object lock = new Object();

    // Written under the lock. Both are complete unless the member is paused.
    private volatile CompletableFuture<Void> networkResumed = CompletableFuture.completedFuture(null);
    private CompletableFuture<Void> dutiesResumed = networkResumed;

    MemberRun(
            ServerConfig config,
            Storage storage,
            PeerRoutes routes,
            VirtualClock clock,
            Random random,
            MemberMetrics metrics) {
        try {
            if (Files.isDirectory(config.memberDir())) {
                // The server would wait for the lock without a limit.
                DataDirectory.openNow(config.dataDir(), config.memberDir(), config.walDir())
                        .close();
            }
            ClientTls.prepareForJavaClients(config);
            member = ListeningMember.start(
                    config,
                    metrics.newRun(this::isRunning),
                    new MemberHost(
                            loops,
                            storage,
                            routes,
                            clock::skippedNanos,
                            random::nextLong,
                            (thread, cause) -> failure.complete(cause)));
        } catch (IOException | StartException | InterruptedException | RuntimeException | LinkageError e) {
            ending.countDown();
            loops.close();
            awaitThreads();
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            String reason =
                    e instanceof IOException || e instanceof StartException ? FileFailures.text(e) : e.toString();
            throw new EmbeddedEtcdException("cannot start " + config.name() + ": " + reason, e);
        }
        member.servePeers();
        serving = server().published().thenRun(member::serveClients);
        server().removed().thenRun(() -> endAfter(REMOVED_GRACE));
        failure.thenAccept(cause -> {
            LOG.error("unrecoverable failure; stopping member {}", config.name(), cause);
            endAfter(Duration.ZERO);
        });
    }

    EtcdServer server() {
        return member.server();
    }

    boolean isRunning() {
        return ending.getCount() > 0;
    }

    boolean isPaused() {
        return !networkResumed.isDone();
    }

    boolean isServing() {
        return serving.isDone();
    }

    Optional<Throwable> failure() {
        return Optional.ofNullable(failure.getNow(null));
    }

    /** Returns after the event loop has stopped, so that the member sends nothing from then on. */
    void pause() {
        synchronized (lock) {
            if (!isRunning() || isPaused()) {
                return;
            }
            CompletableFuture<Void> stopped = new CompletableFuture<>();
            CompletableFuture<Void> resumed = new CompletableFuture<>();
            loops.group().execute(() -> {
                stopped.complete(null);
                resumed.join();
            });
            stopped.join();
            networkResumed = resumed;
            pauseDuties();
        }
    }

    private void pauseDuties() {
        if (dutiesResumed.isDone()) {
            dutiesResumed = new CompletableFuture<>();
            loops.threads().pauseUntil(dutiesResumed);
        }
    }

    void resume() {
        synchronized (lock) {
            dutiesResumed.complete(null);
            networkResumed.complete(null);
        }
    }

    /** Ends the run, unless it has ended, and waits for its threads. An interrupt of the caller stays pending. */
    void end(boolean gracefully) {
        // An interrupted thread closes the files that it writes to.
        boolean interrupted = Thread.interrupted();
        try {
            shutDown(gracefully);
        } finally {
            awaitThreads();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void shutDown(boolean gracefully) {
        synchronized (lock) {
            if (!isRunning()) {
                return;
            }
            ending.countDown();
            try {
                if (gracefully) {
                    resume();
                    member.stop();
                } else {
                    // Nothing is committed or applied while the connections are cut.
                    pauseDuties();
                    networkResumed.complete(null);
                    member.disconnect();
                    resume();
                    server().close();
                }
            } finally {
                loops.close();
            }
        }
    }

    /** Uses a new thread, because the caller is one of those that have to end. */
    private void endAfter(Duration delay) {
        Runnable end = () -> {
            try {
                ending.await(delay.toNanos(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                // The member ends without the delay.
            }
            shutDown(false);
        };
        loops.threads().newThread("etcd-stop", end).start();
    }

    private void awaitThreads() {
        List<String> left = loops.threads().awaitEnd(THREADS_LIMIT);
        if (!left.isEmpty()) {
            LOG.warn("threads of a stopped member are still running: {}", left);
        }
    }
}
