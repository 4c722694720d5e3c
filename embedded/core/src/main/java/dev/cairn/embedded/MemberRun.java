package dev.cairn.embedded;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.gotext.GoErrors;
import dev.cairn.localclient.InProcessEndpoint;
import dev.cairn.member.membership.Member;
import dev.cairn.member.request.Completion;
import dev.cairn.member.stop.StartException;
import dev.cairn.peers.PeerRoutes;
import dev.cairn.server.EtcdServer;
import dev.cairn.server.ListeningMember;
import dev.cairn.server.MemberHost;
import dev.cairn.storage.directory.DataDirectory;
import dev.cairn.storage.recovery.DiskStorage;
import dev.cairn.storage.recovery.Storage;
import dev.cairn.supervisor.Supervisor;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.threads.OutOfMemory;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.inprocess.InProcessPort;
import dev.cairn.transport.listen.ClientPort;
import dev.cairn.transport.tls.ClientTls;
import io.grpc.ServerInterceptor;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of a member, from its start to its end: what a process is to a member of its own. The run ends by itself if
 * the member fails or is removed from its cluster. Thread-safe.
 */
final class MemberRun {
    private static final Logger LOG = LoggerFactory.getLogger(MemberRun.class);

    private static final Duration THREADS_LIMIT = Duration.ofSeconds(10);

    private final EventLoops loops = EventLoops.openPortable();
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private final CompletableFuture<Void> ending = new CompletableFuture<>();
    private final ListeningMember member;
    private final CompletableFuture<Void> serving;
    private final Object lock = new Object();

    /** Waits from the start on, so that a thread without memory only has to wake it. */
    private final Thread stopper = loops.threads().newThread("etcd-stop", this::stopWhenDue);

    private final Consumer<Throwable> stopping = this::stopAfter;
    private final Object causeLock = new Object();
    private final ServerConfig config;

    /** The first failure. Written under its lock. */
    private volatile @Nullable Throwable cause;

    @GuardedBy("lock")
    private boolean stopped;

    // Written under the lock. Both are complete unless the member is paused.
    private volatile CompletableFuture<Void> networkResumed = CompletableFuture.completedFuture(null);

    @GuardedBy("lock")
    private CompletableFuture<Void> dutiesResumed = networkResumed;

    /** Null while the clients are cut off, and after the end. Written under the lock. */
    private volatile @Nullable InProcessEndpoint port;

    /** What differs between the members of tests and of applications; see {@link MemberHost}. */
    record Host(
            Storage storage,
            PeerRoutes routes,
            LongSupplier skippedNanos,
            Random random,
            List<ServerInterceptor> interceptors,
            Runnable onLeader) {
        static Host ofNode(ServerConfig config, Runnable onLeader) {
            return new Host(new DiskStorage(config), PeerRoutes.DIRECT, () -> 0, new Random(), List.of(), onLeader);
        }
    }

    /** @param metrics returns the metrics, given a test of whether this run goes on */
    MemberRun(ServerConfig config, Host host, Function<BooleanSupplier, Metrics> metrics) {
        this.config = config;
        SharedThreads.detach(config);
        loops.threads().onError(this::fail);
        try {
            if (Files.isDirectory(config.memberDir())) {
                // The server would wait for the lock without a limit.
                DataDirectory.openNow(config.dataDir(), config.memberDir(), config.walDir())
                        .close();
            }
            ClientTls.prepareForJavaClients(config);
            member = ListeningMember.start(
                    config,
                    metrics.apply(this::isRunning),
                    new MemberHost(
                            loops,
                            host.storage(),
                            host.routes(),
                            host.skippedNanos(),
                            host.random()::nextLong,
                            host.interceptors(),
                            host.onLeader(),
                            (thread, thrown) -> fail(thrown)));
        } catch (IOException | StartException | InterruptedException | RuntimeException | Error e) {
            ending.complete(null);
            loops.close();
            awaitThreads();
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            String reason = e instanceof IOException || e instanceof StartException ? GoErrors.text(e) : e.toString();
            throw new EmbeddedEtcdException("cannot start " + config.name() + ": " + reason, e);
        }
        openPort();
        member.servePeers();
        serving = server().published()
                .thenCompose(published -> adoptPeerUrls(config))
                .thenRun(member::serveClients);
        CompletableFuture.anyOf(server().removed(), ending).thenRun(() -> LockSupport.unpark(stopper));
        stopper.start();
    }

    /**
     * A member that was bootstrapped alone, without a peer URL, takes the one that it has now. Others could not join it
     * otherwise. After a failure the member ends, and the future does not complete.
     */
    private CompletableFuture<Void> adoptPeerUrls(ServerConfig config) {
        List<String> given = EtcdUrl.texts(config.initialAdvertisePeerUrls());
        List<Member> members = server().cluster().view().members();
        if (members.size() != 1
                || given.stream().anyMatch(MemberOptions::isNominal)
                || !members.getFirst().peerUrls().stream().allMatch(MemberOptions::isNominal)) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> adopted = new CompletableFuture<>();
        server().reconfiguration()
                .update(members.getFirst().id(), given, Completion.of(view -> adopted.complete(null), error -> {
                    if (isRunning()) {
                        fail(new EmbeddedEtcdException("cannot change the peer URL: " + error.message()));
                    }
                }));
        return adopted;
    }

    private void openPort() {
        ClientPort.Content content = member.content();
        port = new InProcessEndpoint(
                new InProcessPort(
                        content.services(), content.tracer(), loops.group().next()),
                this::checkQuorum,
                Duration.ofMillis(config.electionTimeoutMillis()));
    }

    private void checkQuorum(Runnable onConfirmed) {
        try {
            loops.group()
                    .execute(() -> server().reads().awaitRound(Completion.of(index -> onConfirmed.run(), error -> {})));
        } catch (RejectedExecutionException e) {
            // The member has stopped, so nothing is confirmed.
        }
    }

    @GuardedBy("lock")
    private void closePort() {
        InProcessEndpoint open = port;
        port = null;
        if (open != null) {
            open.port().close();
        }
    }

    /** The port for clients in this JVM, while the member serves them. */
    Optional<Endpoint> port() {
        return isServing() && isRunning() ? Optional.ofNullable(port) : Optional.empty();
    }

    void cutClients() {
        synchronized (lock) {
            if (port != null) {
                closePort();
                member.cutClients();
            }
        }
    }

    /** The member must not be paused. */
    void reconnectClients() {
        synchronized (lock) {
            if (port == null && isRunning()) {
                try {
                    member.bindClients();
                } catch (IOException e) {
                    throw new EmbeddedEtcdException("cannot open the client port again: " + e.getMessage(), e);
                }
                openPort();
                serving.thenRun(member::serveClients);
            }
        }
    }

    CompletableFuture<Void> serving() {
        return serving;
    }

    /** Completes when the run begins to end. */
    CompletableFuture<Void> ending() {
        return ending;
    }

    boolean isLeader() {
        return isRunning()
                && isServing()
                && server().status().leader() == server().cluster().identity().memberId();
    }

    EtcdServer server() {
        return member.server();
    }

    boolean isRunning() {
        return cause == null && !ending.isDone();
    }

    boolean isPaused() {
        return !networkResumed.isDone();
    }

    boolean isServing() {
        return serving.isDone();
    }

    /** This run for the supervisor of a node. */
    Supervisor.Run supervised(Runnable onServing, Runnable close) {
        return server().supervised(serving, failure, onServing, close);
    }

    Optional<Throwable> failure() {
        return Optional.ofNullable(cause);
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

    @GuardedBy("lock")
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
            if (stopped) {
                return;
            }
            stopped = true;
            ending.complete(null);
            try {
                if (gracefully && cause == null) {
                    resume();
                    member.stop();
                } else {
                    pauseDuties();
                    networkResumed.complete(null);
                    closePort();
                    member.abort(this::resume);
                }
            } catch (OutOfMemoryError e) {
                // The next attempt needs the event loop.
                stopped = false;
                fail(e);
                throw e;
            } finally {
                if (stopped) {
                    closePort();
                    loops.close();
                }
            }
        }
    }

    /** Ends the run in the background. Allocates nothing. */
    void fail(Throwable thrown) {
        synchronized (causeLock) {
            cause = cause == null ? thrown : cause;
        }
        LockSupport.unpark(stopper);
    }

    /** Returns whether a run that has failed or was removed has stopped within the limit. */
    boolean awaitStop(Duration limit) {
        Uninterruptibles.joinUninterruptibly(stopper, limit.toNanos(), TimeUnit.NANOSECONDS);
        return !stopper.isAlive();
    }

    private void stopWhenDue() {
        while (isRunning() && !server().removed().isDone()) {
            LockSupport.park(this);
            Thread.interrupted();
        }
        long graceEnd = System.nanoTime() + Supervisor.REMOVAL_GRACE_NANOS;
        while (isRunning() && graceEnd - System.nanoTime() > 0) {
            LockSupport.parkNanos(this, graceEnd - System.nanoTime());
        }
        Throwable thrown = cause;
        if (thrown != null) {
            OutOfMemory.outlast(stopping, thrown);
        } else if (isRunning()) {
            stopAbruptly();
        }
    }

    private void stopAfter(Throwable thrown) {
        if (failure.complete(thrown)) {
            LOG.error("unrecoverable failure; stopping member {}", config.name(), thrown);
        }
        stopAbruptly();
    }

    private void stopAbruptly() {
        try {
            shutDown(false);
        } catch (RuntimeException e) {
            // The last flush may meet the same failure again. The files are closed nevertheless.
            LOG.warn("failed to close member cleanly", e);
        }
    }

    private void awaitThreads() {
        List<String> left = loops.threads().awaitEnd(THREADS_LIMIT);
        if (!left.isEmpty()) {
            LOG.warn("threads of a stopped member are still running: {}", left);
        }
    }
}
