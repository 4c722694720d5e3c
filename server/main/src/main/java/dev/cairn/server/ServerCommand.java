package dev.cairn.server;

import dev.cairn.cluster.discovery.DiscoveryAdvice;
import dev.cairn.cluster.discovery.DiscoveryException;
import dev.cairn.cluster.discovery.SrvDiscovery;
import dev.cairn.config.ConfigNotice;
import dev.cairn.config.DiscoveryUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.config.StartFields;
import dev.cairn.config.StartupHint;
import dev.cairn.gotext.GoErrors;
import dev.cairn.loops.ThreadStacks;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.stop.StopReason;
import dev.cairn.supervisor.Supervisor;
import dev.cairn.telemetry.logging.Logs;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.systemd.ServiceManager;
import dev.cairn.threads.OutOfMemory;
import dev.cairn.transport.eventloop.EventLoops;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Runs the member of an {@code etcd} command from its start to its end, with etcd's log lines and exit statuses. It
 * reaches its process only through a {@link ProcessControl}. One thread runs it. Its stop and its failures run on
 * others.
 */
public final class ServerCommand {
    static final int EXIT_FAILURE = 1;

    private static final Logger LOG = LoggerFactory.getLogger(ServerCommand.class);

    /** How long a stop may take. Kubernetes kills a process 30 s after it has asked it to stop. */
    private static final Duration STOP_LIMIT = Duration.ofSeconds(25);

    /** Ten times what a slow machine needs. */
    private static final Duration IMPORT_PER_GIB = Duration.ofMinutes(10);

    private final ServerConfig config;
    private final ProcessControl process;

    public ServerCommand(ServerConfig config, ProcessControl process) {
        this.config = config;
        this.process = process;
    }

    /** Returns the status with which the process must exit. That exit runs the action for a stop, if there is one. */
    public int run() throws InterruptedException {
        try {
            for (ConfigNotice notice : config.notices()) {
                Logs.write(LOG, notice);
            }
            LoggingEventBuilder start = LOG.atInfo().setMessage("starting an etcd server");
            for (Map.Entry<String, Object> field : StartFields.of(config).entrySet()) {
                start = start.addKeyValue(field.getKey(), field.getValue());
            }
            start.log();
            if (Files.isDirectory(config.memberDir())) {
                LOG.atInfo()
                        .setMessage("server has already been initialized")
                        .addKeyValue("data-dir", config.dataDir())
                        .addKeyValue("dir-type", "member")
                        .log();
            }
            allowTimeForImport();
            return serve();
        } catch (DiscoveryException e) {
            Optional<DiscoveryUrl> url = config.discoveryUrl();
            if (url.isPresent()) {
                DiscoveryAdvice.write(LOG, config, url.get(), e);
                return EXIT_FAILURE;
            }
            config.discovery()
                    .ifPresent(discovery -> LOG.atWarn()
                            .setMessage("failed to bootstrap; discovery token was already used")
                            .addKeyValue("discovery-token", discovery.token())
                            .addKeyValue("discovery-endpoints", discovery.endpoints())
                            .addKeyValue("error", e.getMessage())
                            .log());
            LOG.atWarn().log("do not reuse discovery token; generate a new one to bootstrap a cluster");
            return EXIT_FAILURE;
        } catch (IOException | StartException | RuntimeException | Error e) {
            // Any failure during the start ends the process, so that no partly started server keeps running.
            boolean bySrv = e.getCause() instanceof SrvDiscovery.NobodyFound;
            LOG.atError()
                    .addMarker(Logs.FATAL)
                    .setMessage(bySrv ? "discovery failed" : "failed to start")
                    .addKeyValue(
                            "error",
                            e instanceof RuntimeException || e instanceof Error ? e.toString() : GoErrors.text(e))
                    .addKeyValue("runbook", StopReason.of(e).runbook().link())
                    .log();
            return EXIT_FAILURE;
        }
    }

    /** An import that systemd ends begins again at the next start, so it would never finish. */
    private void allowTimeForImport() {
        long bytes = config.memberDir().resolve("snap/db").toFile().length();
        if (bytes > 0) {
            ServiceManager.extendStart(IMPORT_PER_GIB.multipliedBy(Math.ceilDiv(bytes, 1L << 30)));
        }
    }

    /** Runs until the process is stopped. After a repair, the member starts again in the same process. */
    private int serve() throws IOException, StartException, InterruptedException {
        Supervision supervision =
                new Supervision(config, process::openLoops, new Metrics(), ServerCommand::nextMetrics, this::start);
        Throwable failure = supervision.run(process.ended(), process::maintain);
        if (failure != null) {
            fail(new AtomicBoolean(), "main", failure);
        }
        if (failure != null || process.ended().isDone()) {
            return EXIT_FAILURE;
        }
        TimeUnit.NANOSECONDS.sleep(Supervisor.REMOVAL_GRACE_NANOS);
        LOG.atWarn()
                .setMessage("server error")
                .addKeyValue("error", "the member has been permanently removed from the cluster")
                .log();
        LOG.atWarn().log("data-dir used by this member must be removed");
        return 0;
    }

    /** The counters of repairs go on from one start to the next. */
    private static Metrics nextMetrics(Metrics before) {
        Metrics next = new Metrics();
        next.repair.continueFrom(before.repair);
        return next;
    }

    private Supervisor.Run start(Metrics metrics) throws IOException, StartException, InterruptedException {
        AtomicBoolean stopping = new AtomicBoolean();
        CompletableFuture<Throwable> failed = new CompletableFuture<>();
        EventLoops loops = process.openLoops();
        MemberHost host = MemberHost.ofProcess(config, loops, (thread, failure) -> {
            OutOfMemory.check(failure);
            if (failed.isDone() || Supervisor.mayRepair(config, failure)) {
                failed.complete(failure);
            } else {
                fail(stopping, thread, failure);
            }
        });
        ListeningMember member;
        try {
            member = ListeningMember.start(config, metrics, host);
        } catch (IOException | StartException | RuntimeException e) {
            if (config.autoRepair()) {
                closeForRepair(null, loops);
            }
            throw e;
        }
        Runnable withdraw = process.onStop(member, () -> stop(stopping, member, loops));
        member.servePeers();
        Runnable close = () -> {
            // From here on, no failure of this member ends the process.
            failed.cancel(false);
            withdraw.run();
            closeForRepair(member, loops);
        };
        EtcdServer server = member.server();
        return server.supervised(server.published(), failed, () -> serveClients(member), close);
    }

    private void serveClients(ListeningMember member) {
        member.serveClients();
        ServiceManager.announceReady(LOG);
        Logs.write(LOG, StartupHint.notice(config));
        process.onServing(member);
    }

    /** Ends the process if the member cannot be closed. */
    private void closeForRepair(@Nullable ListeningMember member, EventLoops loops) {
        CountDownLatch closed = new CountDownLatch(1);
        // Not a thread of the member, whose end is awaited.
        new Thread(() -> haltIfLate(closed), "etcd-deadline").start();
        if (member != null) {
            member.server().transferLeadership();
            member.disconnect();
            try {
                member.server().close();
            } catch (RuntimeException e) {
                // The last flush may meet the damage again. The files are closed nevertheless.
                LOG.atWarn()
                        .setMessage("repair: failed to flush the damaged store")
                        .setCause(e)
                        .log();
            }
        }
        loops.close();
        // Waits longer than the deadline, so that no thread of this member survives into the next start.
        loops.threads().awaitEnd(STOP_LIMIT.multipliedBy(2));
        closed.countDown();
    }

    private void stop(AtomicBoolean stopping, ListeningMember member, EventLoops loops) {
        stopping.set(true);
        loops.threads()
                .newThread("etcd-deadline", () -> haltIfLate(new CountDownLatch(1)))
                .start();
        if (!member.server().removed().isDone()) {
            LOG.atInfo().log("received signal; shutting down");
        }
        LOG.atInfo().log("closing etcd server");
        member.stop();
        loops.close();
        LOG.atInfo().log("closed etcd server");
    }

    /** Ends the process unless the stop is done in time. That is safe: the next start recovers as after a crash. */
    private void haltIfLate(CountDownLatch done) {
        try {
            if (done.await(STOP_LIMIT.toNanos(), TimeUnit.NANOSECONDS)) {
                return;
            }
            LOG.atError()
                    .addMarker(Logs.FATAL)
                    .setMessage("failed to stop in time; exiting")
                    .addKeyValue("limit", STOP_LIMIT)
                    .addKeyValue("runbook", Runbook.MEMBER_DOWN.link())
                    .addKeyValue(
                            "threads",
                            ThreadStacks.of(Thread.getAllStackTraces().keySet()))
                    .log();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            if (done.getCount() > 0) {
                process.halt(EXIT_FAILURE);
            }
        }
    }

    /** The member cannot continue. Its state in memory may be wrong, so nothing more is written. */
    private void fail(AtomicBoolean stopping, String thread, Throwable failure) {
        LOG.atError()
                .addMarker(Logs.FATAL)
                .setMessage("unrecoverable failure; exiting")
                .addKeyValue("thread", thread)
                .addKeyValue("reason", rootOf(failure).toString())
                .addKeyValue("runbook", StopReason.of(failure).runbook().link())
                .setCause(failure)
                .log();
        if (!stopping.get()) {
            process.halt(EXIT_FAILURE);
        }
    }

    private static Throwable rootOf(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return root;
    }
}
