package dev.cairn.server;

import static dev.cairn.server.ServerCommand.EXIT_FAILURE;

import dev.cairn.config.CommandLine;
import dev.cairn.config.ConfigNotice;
import dev.cairn.config.Outcome;
import dev.cairn.config.Release;
import dev.cairn.config.ServerConfig;
import dev.cairn.config.StartupHint;
import dev.cairn.config.Subcommand;
import dev.cairn.crypto.ProcessTls;
import dev.cairn.dns.SystemNames;
import dev.cairn.failpoint.FailPoints;
import dev.cairn.files.ProcessName;
import dev.cairn.member.stop.Runbook;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.telemetry.logging.Logs;
import dev.cairn.telemetry.logging.StartConfigurator;
import java.io.IOException;
import java.util.List;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@code etcd} command: reads the configuration, runs one member, and exits like etcd. Only this package ends the
 * process.
 */
public final class Main {
    /** The exit status of a Go program that panics. */
    private static final int EXIT_PANIC = 2;

    /** Set by {@code bin/etcd} if the output goes to a terminal. */
    private static final String TERMINAL = "cairn.terminal";

    private Main() {}

    /** Blocks until the member that {@link #main} runs on another thread serves clients. */
    public static ListeningMember awaitServing() {
        return OwnProcess.SERVING.join();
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
        openLog(config, LoggerFactory.getLogger(Main.class));
        System.exit(new ServerCommand(config, new OwnProcess(config, hint)).run());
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
}
