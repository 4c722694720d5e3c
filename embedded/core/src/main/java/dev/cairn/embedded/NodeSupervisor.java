package dev.cairn.embedded;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.cairn.clientcore.engine.Connection;
import dev.cairn.clientcore.engine.OneTimeEvent;
import dev.cairn.clientcore.engine.StateListeners;
import dev.cairn.config.ServerConfig;
import dev.cairn.gotext.GoErrors;
import dev.cairn.logging.Loggers;
import dev.cairn.member.stop.StartException;
import dev.cairn.server.Supervision;
import dev.cairn.supervisor.Supervisor;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.threads.OutOfMemory;
import dev.cairn.threads.ThreadOwner;
import dev.cairn.transport.eventloop.EventLoops;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link Supervision} of an {@link EtcdNode} on the thread {@code etcd-node}, and tells the application what
 * has become of the member. Thread-safe.
 */
final class NodeSupervisor {
    private static final Logger LOG = LoggerFactory.getLogger(NodeSupervisor.class);

    /** A start takes longer only for a large log, or if it waits for others, as discovery does. */
    private static final Duration START_LIMIT = Duration.ofSeconds(10);

    private static final Duration STOP_LIMIT = Duration.ofSeconds(45);

    /** Long enough for an election. Leases that are not revoked by then expire. */
    private static final Duration REVOCATION_LIMIT = Duration.ofSeconds(3);

    /** A failure is reported after the member has stopped, or after this time if it cannot. */
    private static final Duration REPORT_LIMIT = Duration.ofSeconds(3);

    private static final Duration LOG_LIMIT = Duration.ofMillis(100);

    final MemberMetrics metrics;
    final Connection connection;
    final StateListeners leadership;
    final OneTimeEvent<Void> ready;
    final OneTimeEvent<Throwable> failure;

    private final ServerConfig config;
    private final DirectoryClaim claim;
    private final Thread thread = new ThreadOwner().newThread("etcd-node", this::supervise);
    private final CompletableFuture<Void> started = new CompletableFuture<>();

    /** Completes with the first reason to end: the node is closed, or its client or its member has failed. */
    private final CompletableFuture<Throwable> stopping = new CompletableFuture<>();

    /** Created in advance, for a time without memory. */
    private final Consumer<Throwable> finishing = this::finish;

    /** The reason that is no failure. */
    private final Throwable closed;

    private volatile @Nullable MemberRun latest;

    /** Whether the thread starts or repairs the member, which only an interrupt ends. */
    private volatile boolean blocked = true;

    NodeSupervisor(ServerConfig config) {
        this.config = config;
        closed = new EmbeddedEtcdException(config.name() + " is closed");
        claim = new DirectoryClaim(config.dataDir());
        connection = new Connection(
                () -> running().flatMap(MemberRun::port),
                false,
                config.heapBytes(),
                System::nanoTime,
                cause -> stop(failedBy(cause)));
        connection.setStarting(true);
        metrics = new MemberMetrics(connection::notifyListener);
        leadership = new StateListeners(connection, this::isLeader);
        ready = new OneTimeEvent<>(connection);
        failure = new OneTimeEvent<>(connection);
    }

    /** Returns when the ports are bound and the data is open, or a repair has begun, or after {@link #START_LIMIT}. */
    void start() {
        thread.start();
        try {
            started.get(START_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            LOG.info("member {} goes on starting in the background", config.name());
        } catch (InterruptedException e) {
            close();
            Thread.currentThread().interrupt();
            throw new EmbeddedEtcdException("interrupted while " + config.name() + " was starting", e);
        } catch (ExecutionException e) {
            close();
            Throwable cause = Objects.requireNonNull(e.getCause());
            throw new EmbeddedEtcdException(String.valueOf(cause.getMessage()), cause);
        }
    }

    /** The latest run, also if it has ended. */
    Optional<MemberRun> latest() {
        return Optional.ofNullable(latest);
    }

    Optional<MemberRun> running() {
        return latest().filter(MemberRun::isRunning);
    }

    boolean isLeader() {
        return running().filter(MemberRun::isLeader).isPresent();
    }

    private void supervise() {
        Throwable end;
        try {
            end = runMember();
        } catch (Throwable e) {
            end = e;
        }
        blocked = false;
        Thread.interrupted();
        OutOfMemory.outlast(finishing, end);
    }

    /** Returns why the member ends. */
    private Throwable runMember() throws InterruptedException {
        try {
            BooleanSupplier runs = () -> running().isPresent();
            Throwable failed = new Supervision(
                            config,
                            EventLoops::openPortable,
                            metrics.newRun(runs),
                            before -> metrics.newRun(runs),
                            this::startRun)
                    .run(stopping, () -> started.complete(null));
            if (failed != null) {
                return failedBy(failed);
            }
            // A removed member ends by itself, after it has responded.
            running()
                    .ifPresent(run ->
                            CompletableFuture.anyOf(run.ending(), stopping).join());
            return new EmbeddedEtcdException(config.name() + " was removed from its cluster");
        } catch (IOException | StartException e) {
            return new EmbeddedEtcdException("cannot repair " + config.name() + ": " + GoErrors.text(e), e);
        }
    }

    private EmbeddedEtcdException failedBy(Throwable cause) {
        return new EmbeddedEtcdException(config.name() + " has failed: " + cause, cause);
    }

    private Supervisor.Run startRun(Metrics ofRun) {
        MemberRun run = new MemberRun(config, MemberRun.Host.ofNode(config, leadership::changed), running -> ofRun);
        blocked = false;
        latest = run;
        checkPeerPort(run);
        Runnable onServing = () -> {
            leadership.changed();
            connection.setStarting(false);
            ready.complete(null);
        };
        return run.supervised(onServing, () -> {
            try {
                end(run);
            } catch (RuntimeException e) {
                // The last flush may meet the damage again. The files are closed nevertheless.
                LOG.warn("repair: failed to flush the damaged store", e);
            }
            // Set before the supervision looks at stopping again, so that stop() either is seen there or interrupts.
            blocked = true;
        });
    }

    private void end(MemberRun run) {
        try {
            // A member that can still serve hands over its leadership.
            run.end(true);
        } finally {
            leadership.changed();
        }
    }

    private void checkPeerPort(MemberRun run) {
        int members = run.server().cluster().view().members().size();
        if (members > 1 && config.listenPeerUrls().isEmpty()) {
            throw new EmbeddedEtcdException(
                    config.dataDir() + " belongs to a cluster of " + members + " members; call cluster() or peerUri()");
        }
    }

    /** Each step can be repeated. */
    private void finish(Throwable ofMember) {
        stopping.complete(ofMember instanceof RuntimeException ? ofMember : failedBy(ofMember));
        Throwable end = stopping.join();
        if (end != closed) {
            connection.explain(end);
        }
        connection.close(running().isPresent() ? REVOCATION_LIMIT : Duration.ZERO);
        MemberRun run = latest;
        try {
            if (run != null && end != closed) {
                running().ifPresent(alive -> alive.fail(end));
                leadership.changed();
                if (!run.awaitStop(REPORT_LIMIT)) {
                    report(end);
                }
            }
            latest().ifPresent(this::end);
        } catch (RuntimeException | LinkageError e) {
            LOG.warn("failed to close member cleanly", e);
        }
        claim.close();
        report(end);
    }

    private void report(Throwable end) {
        // A listener may exit the JVM, and the log has the details.
        Loggers.flush(LOG_LIMIT);
        ready.fail(end);
        if (end != closed) {
            failure.complete(end);
            if (!started.completeExceptionally(end)) {
                LOG.error("member {} has stopped for good: {}", config.name(), end.getMessage());
            }
        }
    }

    private void stop(Throwable reason) {
        stopping.complete(reason);
        if (blocked) {
            thread.interrupt();
        }
    }

    /** The work is done on the node's thread. An interrupt of the caller stays pending. */
    void close() {
        stop(closed);
        Uninterruptibles.joinUninterruptibly(thread, STOP_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
        if (thread.isAlive()) {
            LOG.warn("member {} is still stopping", config.name());
            connection.close(Duration.ZERO);
        }
        connection.awaitThreads();
        Loggers.flush(Loggers.CLOSE_LIMIT);
    }
}
