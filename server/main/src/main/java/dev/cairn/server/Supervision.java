package dev.cairn.server;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.cairn.backup.destination.BackupWitness;
import dev.cairn.cluster.peer.PeerLinks;
import dev.cairn.cluster.peer.PeerPort;
import dev.cairn.cluster.peer.PeerRepairs;
import dev.cairn.config.BackupSettings;
import dev.cairn.config.ServerConfig;
import dev.cairn.gotext.GoErrors;
import dev.cairn.json.JsonWriter;
import dev.cairn.member.stop.StartException;
import dev.cairn.peers.PeerRoutes;
import dev.cairn.storage.directory.DataDirectory;
import dev.cairn.supervisor.Supervisor;
import dev.cairn.supervisor.files.RepairFiles;
import dev.cairn.supervisor.protocol.BootstrapPlan;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.metrics.RepairMetrics;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import dev.cairn.transport.http.StatusHandlers;
import dev.cairn.transport.listen.ClientPort;
import dev.cairn.transport.tls.PeerTls;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Runs a {@link Supervisor} on the calling thread, with the real disk and network. Never ends the process. */
public final class Supervision implements Supervisor.Host {
    private static final Duration THREADS_LIMIT = Duration.ofSeconds(10);

    /** Starts the member with these metrics. */
    public interface Starter {
        Supervisor.Run start(Metrics metrics) throws IOException, StartException, InterruptedException;
    }

    private final ServerConfig config;
    private final Supplier<EventLoops> network;
    private final UnaryOperator<Metrics> renewal;
    private final Starter starter;
    private final Supervisor supervisor;
    private final Semaphore wakeUps = new Semaphore(0);
    private Metrics metrics;
    private boolean started;

    /** Lists the backups during a pause, and ends with it; null before the first. */
    private @Nullable Executor listing;

    /**
     * @param network opens the event loops on which a stopped member asks its peers
     * @param renewal returns new metrics that follow the given ones
     */
    public Supervision(
            ServerConfig config,
            Supplier<EventLoops> network,
            Metrics first,
            UnaryOperator<Metrics> renewal,
            Starter starter) {
        this.config = config;
        this.network = network;
        this.renewal = renewal;
        this.starter = starter;
        metrics = first;
        supervisor = new Supervisor(config, new RepairFiles(config.memberDir(), config.walDir()), this);
    }

    /**
     * Returns when the member has ended for good, or on {@code stop}. The caller then closes its last run.
     *
     * @param chore runs after the first step, and then about every three seconds
     * @return the failure that has ended the member, if one has
     */
    public @Nullable Throwable run(CompletableFuture<?> stop, Runnable chore)
            throws IOException, StartException, InterruptedException {
        stop.thenRun(wakeUps::release);
        long choreNanos = System.nanoTime();
        try {
            while (!stop.isDone() && !supervisor.isOver()) {
                supervisor.doWork(System.nanoTime());
                if (System.nanoTime() - choreNanos >= 0) {
                    choreNanos = System.nanoTime() + HeapTrimmer.INTERVAL.toNanos();
                    chore.run();
                }
                long nanos = supervisor.isOver() ? 0 : supervisor.nextDeadlineNanos() - System.nanoTime();
                wakeUps.tryAcquire(nanos, TimeUnit.NANOSECONDS);
            }
            return supervisor.failure();
        } finally {
            supervisor.onStop();
        }
    }

    @Override
    public Supervisor.Run start() throws IOException, StartException, InterruptedException {
        Supervisor.Run run = starter.start(renewMetrics());
        run.published().thenRun(wakeUps::release);
        CompletableFuture.anyOf(run.removed(), run.failure()).thenRun(wakeUps::release);
        return run;
    }

    @Override
    public Supervisor.Pause pause(boolean listens) throws IOException, StartException, InterruptedException {
        // If this process still holds the lock, the member could not close its files, and waiting would not end.
        DataDirectory directory = started
                ? DataDirectory.openNow(config.dataDir(), config.memberDir(), config.walDir())
                : DataDirectory.open(config.dataDir(), config.memberDir(), config.walDir());
        EventLoops loops = network.get();
        Deque<Runnable> opened = new ArrayDeque<>(List.of(loops::close));
        Closeable release = () -> {
            opened.forEach(Runnable::run);
            loops.threads().awaitEnd(THREADS_LIMIT);
            directory.close();
        };
        try {
            renewMetrics().repair.active.set(true);
            listing = loops.threads().newPool("etcd-backup-list", 1);
            PeerTls tls = PeerTls.of(config);
            PeerLinks links = new PeerLinks(config, loops, tls, PeerRoutes.DIRECT, metrics, () -> {});
            opened.push(links::close);
            PeerRepairs transport = links.repairs();
            ClientPort metricsPort = ClientPort.bindMetrics(config, loops, metricsRoutes(loops));
            opened.push(() -> metricsPort.stop(Duration.ZERO));
            metricsPort.serveMetrics();
            if (listens) {
                Router routes = transport.routes(supervisor::presence);
                // Peers may still take this member for their leader, and to them 404 means that a lease has ended.
                routes.under("/", _ -> completedFuture(HttpResponse.plain(503, "the member is stopped\n")));
                PeerPort port = PeerPort.bind(config, loops, tls.listeners(), () -> routes, () -> null);
                opened.push(() -> port.stop(Duration.ZERO));
                port.serve();
            }
            return new Supervisor.Pause(transport, release);
        } catch (IOException | RuntimeException e) {
            release.close();
            throw e;
        }
    }

    @Override
    public CompletableFuture<Optional<Refusal>> consultBackups(BootstrapPlan plan) {
        return config.backups()
                .map(backups ->
                        CompletableFuture.supplyAsync(() -> consult(backups, plan), Objects.requireNonNull(listing)))
                .orElse(completedFuture(Optional.empty()));
    }

    private Optional<Refusal> consult(BackupSettings backups, BootstrapPlan plan) {
        try {
            return new BackupWitness(plan.clusterId(), BackupWitness.linksOf(config))
                    .find(backups)
                    .map(Obstacle.HAS_BACKUPS::with);
        } catch (IOException e) {
            return Optional.of(Obstacle.BACKUPS_ARE_SILENT.with(GoErrors.text(e)));
        }
    }

    /** A member that waits is alive, because a restart would not help, and not ready. */
    private Router metricsRoutes(EventLoops loops) {
        Router router = Router.plain();
        Executor loader = loops.threads().newPool("etcd-scrape", 1);
        Metrics waiting = metrics;
        StatusHandlers.addMetrics(router, () -> waiting.scrape(loader));
        router.get("/livez", request -> completedFuture(HttpResponse.plain(200, "ok\n")));
        Supplier<String> failed = () -> "[-]" + supervisor.activity() + " failed: " + supervisor.waitingFor() + "\n\n";
        router.get("/readyz", request -> completedFuture(HttpResponse.plain(503, failed.get())));
        router.get("/health", request -> {
            // Older manifests use this form as their liveness probe.
            List<String> serializable = request.parameters().getOrDefault("serializable", List.of());
            boolean alive = serializable.contains("true");
            JsonWriter json = new JsonWriter().beginObject().field("health", Boolean.toString(alive));
            String reason = supervisor.activity().toUpperCase(Locale.ROOT) + ": " + supervisor.waitingFor();
            json.field("reason", alive ? "" : reason);
            String body = json.endObject().toString();
            return completedFuture(alive ? HttpResponse.text(200, body) : HttpResponse.plain(503, body + "\n"));
        });
        return router;
    }

    /** A member registers its series once, so each run and each pause has new metrics. */
    private Metrics renewMetrics() {
        metrics = started ? renewal.apply(metrics) : metrics;
        started = true;
        return metrics;
    }

    @Override
    public RepairMetrics metrics() {
        return metrics.repair;
    }
}
