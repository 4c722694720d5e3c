package dev.cairn.server;

import dev.cairn.cluster.discovery.DiscoveryAdvice;
import dev.cairn.cluster.discovery.SrvDiscovery;
import dev.cairn.config.CommandLine;
import dev.cairn.config.ConfigNotice;
import dev.cairn.config.DiscoveryUrl;
import dev.cairn.config.Outcome;
import dev.cairn.config.Release;
import dev.cairn.config.ServerConfig;
import dev.cairn.config.StartFields;
import dev.cairn.config.StartupHint;
import dev.cairn.config.Subcommand;
import dev.cairn.crypto.ProcessTls;
import dev.cairn.dns.SystemNames;
import dev.cairn.failpoint.FailPoints;
import dev.cairn.files.ProcessName;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.api.DiscoveryException;
import dev.cairn.member.api.Runbook;
import dev.cairn.member.api.StartException;
import dev.cairn.member.corruption.Damage;
import dev.cairn.member.repair.Supervisor;
import dev.cairn.member.thread.ThreadStacks;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.telemetry.logging.Logs;
import dev.cairn.telemetry.logging.StartConfigurator;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.systemd.ServiceManager;
import dev.cairn.threads.OutOfMemory;
import dev.cairn.transport.net.EventLoops;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * The {@code etcd} command: reads the configuration, runs one member, and exits like etcd. Only this package ends the
 * process.
 */
public final class Main {
    private static final int EXIT_FAILURE = 1;

    /** The exit status of a Go program that panics. */
    private static final int EXIT_PANIC = 2;

    /** How long a stop may take. Kubernetes kills a process 30 s after it has asked it to stop. */
    private static final Duration STOP_LIMIT = Duration.ofSeconds(25);

    /** Set by {@code bin/etcd} if the output goes to a terminal. */
    private static final String TERMINAL = "cairn.terminal";

    /** Completes when the member of this process serves clients. */
    private static final CompletableFuture<ListeningMember> SERVING = new CompletableFuture<>();

    private Main() {}

    /** Blocks until the member that {@link #main} runs on another thread serves clients. */
    public static ListeningMember awaitServing() {
        return SERVING.join();
    }

    public static void main(String[] commandLine) throws InterruptedException {
        String[] arguments = ProcessName.adopt("etcd", commandLine);
        if (List.of(arguments).equals(List.of("--version"))) {
            // Scripts and probes ask for it, and preparing the process would take most of their time.
            System.out.print(Release.versionText());
            System.out.flush();
            return;
        }
        StartConfigurator.ownProcess();
        OutOfMemoryExit.install();
        StopSignals.install();
        SystemNames.disableJvmCache();
        ProcessTls.claimServerProcess();
        if (arguments.length > 0 && !arguments[0].startsWith("-")) {
            // A proxy serves until the end of the next call.
            ClassCacheMaker.startIfRequested();
        }
        Integer ended = Subcommand.runNamed(List.of(arguments));
        if (ended != null) {
            System.exit(ended);
        }
        openFailPoints();
        Outcome outcome = CommandLine.read(List.of(arguments), System.getenv());
        exitUnlessStart(outcome);
        if (outcome instanceof Outcome.Start start) {
            run(
                    start.config(),
                    Boolean.getBoolean(TERMINAL) && StartupHint.isWanted(List.of(arguments), System.getenv()));
        }
    }

    /** Exits if no server is to be started. */
    private static void exitUnlessStart(Outcome outcome) {
        if (outcome instanceof Outcome.Exit exit) {
            System.err.print(exit.stderr());
            System.err.flush();
            System.out.print(exit.stdout());
            System.out.flush();
            // A person who has read the plain text needs no log line that repeats it.
            if (!exit.notices().isEmpty() && (exit.stderr().isEmpty() || !Boolean.getBoolean(TERMINAL))) {
                Logger log = LoggerFactory.getLogger(Main.class);
                exit.notices().forEach(notice -> Logs.write(log, withRunbook(notice)));
            }
            System.exit(exit.status());
        }
    }

    private static ConfigNotice withRunbook(ConfigNotice notice) {
        return notice.severity() == ConfigNotice.Severity.FATAL
                ? notice.with("runbook", Runbook.MEMBER_DOWN.link())
                : notice;
    }

    /** Runs first, so that every fail point is active from the start. */
    private static void openFailPoints() {
        IntConsumer exit = FailPoints.areAny() ? AbruptExit.find() : Runtime.getRuntime()::halt;
        String refusal = FailPoints.open(System.getenv(), message -> {
            Logs.flush();
            System.err.println("panic: " + message);
            exit.accept(EXIT_PANIC);
        });
        if (refusal != null) {
            System.out.println(refusal);
            System.exit(EXIT_FAILURE);
        }
    }

    private static void run(ServerConfig config, boolean hint) throws InterruptedException {
        // Loading LMDB takes as long as all that runs before it is needed, so both run in parallel.
        Thread preload = new Thread(StoreOptions::preloadLmdb, "etcd-preload");
        preload.setDaemon(true);
        preload.start();
        Logger log = LoggerFactory.getLogger(Main.class);
        openLog(config, log);
        try {
            for (ConfigNotice notice : config.notices()) {
                Logs.write(log, notice);
            }
            LoggingEventBuilder start = log.atInfo().setMessage("starting an etcd server");
            for (Map.Entry<String, Object> field : StartFields.of(config).entrySet()) {
                start = start.addKeyValue(field.getKey(), field.getValue());
            }
            start.log();
            if (Files.isDirectory(config.memberDir())) {
                log.atInfo()
                        .setMessage("server has already been initialized")
                        .addKeyValue("data-dir", config.dataDir())
                        .addKeyValue("dir-type", "member")
                        .log();
            }
            serve(config, hint, log);
        } catch (DiscoveryException e) {
            Optional<DiscoveryUrl> url = config.discoveryUrl();
            if (url.isPresent()) {
                DiscoveryAdvice.write(log, config, url.get(), e);
                System.exit(EXIT_FAILURE);
            }
            config.discovery()
                    .ifPresent(discovery -> log.atWarn()
                            .setMessage("failed to bootstrap; discovery token was already used")
                            .addKeyValue("discovery-token", discovery.token())
                            .addKeyValue("discovery-endpoints", discovery.endpoints())
                            .addKeyValue("error", e.getMessage())
                            .log());
            log.atWarn().log("do not reuse discovery token; generate a new one to bootstrap a cluster");
            System.exit(EXIT_FAILURE);
        } catch (IOException | StartException | RuntimeException | Error e) {
            // Any failure during the start ends the process, so that no partly started server keeps running.
            boolean bySrv = e.getCause() instanceof SrvDiscovery.NobodyFound;
            log.atError()
                    .addMarker(Logs.FATAL)
                    .setMessage(bySrv ? "discovery failed" : "failed to start")
                    .addKeyValue(
                            "error",
                            e instanceof RuntimeException || e instanceof Error ? e.toString() : GoErrors.text(e))
                    .addKeyValue("runbook", Damage.runbookFor(e).link())
                    .log();
            System.exit(EXIT_FAILURE);
        }
    }

    /** A log that cannot be written is reported as an error in the flags. */
    private static void openLog(ServerConfig config, Logger log) {
        try {
            Logs.open(config.log());
        } catch (IOException e) {
            config.notices().stream()
                    .filter(notice -> notice.message().equals(ConfigNotice.RUNNING))
                    .forEach(notice -> Logs.write(log, notice));
            log.atError()
                    .addMarker(Logs.FATAL)
                    .setMessage("failed to verify flags")
                    .addKeyValue("error", e.getMessage())
                    .addKeyValue("runbook", Runbook.MEMBER_DOWN.link())
                    .log();
            System.exit(EXIT_FAILURE);
        }
    }

    /** Runs until the process is stopped. After a repair, the member starts anew in the same process. */
    private static void serve(ServerConfig config, boolean hint, Logger log)
            throws IOException, StartException, InterruptedException {
        HeapTrimmer trimmer = HeapTrimmer.ofProcess();
        Supervision supervision = new Supervision(
                config,
                EventLoops::open,
                new Metrics(),
                Main::nextMetrics,
                metrics -> start(config, metrics, hint, log));
        Throwable failure = supervision.run(new CompletableFuture<>(), trimmer::run);
        if (failure != null) {
            fail(log, new AtomicBoolean(), "main", failure);
        }
        TimeUnit.NANOSECONDS.sleep(Supervisor.REMOVAL_GRACE_NANOS);
        log.atWarn()
                .setMessage("server error")
                .addKeyValue("error", "the member has been permanently removed from the cluster")
                .log();
        log.atWarn().log("data-dir used by this member must be removed");
        System.exit(0);
    }

    /** The counters of repairs go on from one start to the next. */
    private static Metrics nextMetrics(Metrics before) {
        Metrics next = new Metrics();
        next.repair.continueFrom(before.repair);
        return next;
    }

    private static Supervisor.Run start(ServerConfig config, Metrics metrics, boolean hint, Logger log)
            throws IOException, StartException, InterruptedException {
        AtomicBoolean stopping = new AtomicBoolean();
        CompletableFuture<Throwable> failed = new CompletableFuture<>();
        EventLoops loops = EventLoops.open();
        MemberHost host = MemberHost.ofProcess(config, loops, (thread, failure) -> {
            OutOfMemory.check(failure);
            if (failed.isDone() || Supervisor.mayRepair(config, failure)) {
                failed.complete(failure);
            } else {
                fail(log, stopping, thread, failure);
            }
        });
        ListeningMember member;
        try {
            member = ListeningMember.start(config, metrics, host);
        } catch (IOException | StartException | RuntimeException e) {
            if (config.autoRepair()) {
                closeForRepair(log, null, loops);
            }
            throw e;
        }
        Thread hook = new Thread(() -> stop(log, stopping, member, loops), "etcd-stop");
        Runtime.getRuntime().addShutdownHook(hook);
        member.servePeers();
        Runnable close = () -> {
            // From here on, no failure of this member ends the process.
            failed.cancel(false);
            try {
                Runtime.getRuntime().removeShutdownHook(hook);
            } catch (IllegalStateException e) {
                // A signal was faster. The hook stops the member, and the process ends.
                new Semaphore(0).acquireUninterruptibly();
            }
            closeForRepair(log, member, loops);
        };
        EtcdServer server = member.server();
        return server.supervised(server.published(), failed, () -> serveClients(config, member, hint, log), close);
    }

    private static void serveClients(ServerConfig config, ListeningMember member, boolean hint, Logger log) {
        member.serveClients();
        ServiceManager.announceReady(log);
        Logs.write(log, StartupHint.notice(config));
        if (SERVING.complete(member)) {
            ClassCacheMaker.startIfRequested();
            if (hint) {
                Logs.flush();
                System.err.println(StartupHint.of(config));
            }
        }
    }

    /** Ends the process if the member cannot be closed. */
    private static void closeForRepair(Logger log, @Nullable ListeningMember member, EventLoops loops) {
        CountDownLatch closed = new CountDownLatch(1);
        // Not a thread of the member, whose end is awaited.
        new Thread(() -> haltIfLate(log, closed), "etcd-deadline").start();
        if (member != null) {
            member.server().transferLeadership();
            member.disconnect();
            try {
                member.server().close();
            } catch (RuntimeException e) {
                // The last flush may meet the damage again. The files are closed nevertheless.
                log.atWarn()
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

    private static void stop(Logger log, AtomicBoolean stopping, ListeningMember member, EventLoops loops) {
        stopping.set(true);
        loops.threads()
                .newThread("etcd-deadline", () -> haltIfLate(log, new CountDownLatch(1)))
                .start();
        if (!member.server().removed().isDone()) {
            log.atInfo().log("received signal; shutting down");
        }
        log.atInfo().log("closing etcd server");
        member.stop();
        loops.close();
        log.atInfo().log("closed etcd server");
    }

    /** Ends the process unless the stop is done in time. That is safe: the next start recovers as after a crash. */
    private static void haltIfLate(Logger log, CountDownLatch done) {
        try {
            if (done.await(STOP_LIMIT.toNanos(), TimeUnit.NANOSECONDS)) {
                return;
            }
            log.atError()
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
                Runtime.getRuntime().halt(EXIT_FAILURE);
            }
        }
    }

    /** The member cannot continue. Its state in memory may be wrong, so nothing more is written. */
    private static void fail(Logger log, AtomicBoolean stopping, String thread, Throwable failure) {
        log.atError()
                .addMarker(Logs.FATAL)
                .setMessage("unrecoverable failure; exiting")
                .addKeyValue("thread", thread)
                .addKeyValue("reason", rootOf(failure).toString())
                .addKeyValue("runbook", Damage.runbookFor(failure).link())
                .setCause(failure)
                .log();
        if (!stopping.get()) {
            Runtime.getRuntime().halt(EXIT_FAILURE);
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
