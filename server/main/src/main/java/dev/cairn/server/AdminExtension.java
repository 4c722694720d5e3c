package dev.cairn.server;

import dev.cairn.admin.accounting.EarlyCompaction;
import dev.cairn.admin.accounting.PrefixMonitor;
import dev.cairn.admin.accounting.QuotaResumption;
import dev.cairn.admin.audit.RecentAudit;
import dev.cairn.admin.diagnosis.ClientTable;
import dev.cairn.admin.diagnosis.DiagnosisText;
import dev.cairn.admin.diagnosis.FindingGauges;
import dev.cairn.admin.diagnosis.LargestPrefixes;
import dev.cairn.admin.diagnosis.MetricSamples;
import dev.cairn.admin.diagnosis.SelfObserver;
import dev.cairn.admin.diagnosis.Trends;
import dev.cairn.backup.schedule.ScheduledBackups;
import dev.cairn.cluster.peer.LinkProbes;
import dev.cairn.cluster.peer.PeerLinks;
import dev.cairn.cluster.peer.PeerReports;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.Release;
import dev.cairn.config.ServerConfig;
import dev.cairn.loops.Duty;
import dev.cairn.loops.NanoClock;
import dev.cairn.loops.PeriodicDuties;
import dev.cairn.loops.Watchdog;
import dev.cairn.member.MemberCore;
import dev.cairn.member.Replication;
import dev.cairn.member.StateMachine;
import dev.cairn.member.access.Access;
import dev.cairn.member.meter.QueueMetrics;
import dev.cairn.member.request.MemberReports;
import dev.cairn.mvcc.StoreSizes;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.proto.EtcdVersion;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.cairnpb.MemberReport;
import dev.cairn.proto.cairnpb.ReportRequest;
import dev.cairn.proto.cairnpb.Sample;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.rpc.AdminService;
import dev.cairn.rpc.DiagnosisCalls;
import dev.cairn.rpc.IntendedMembersCalls;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.http.EarlyDiagnosis;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import io.grpc.ServerServiceDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Connects accounting and reports with a member. Created and closed by one thread; its parts are thread-safe. */
final class AdminExtension implements Extension {
    private static final int QUEUED_READS_MAX = 64;
    private static final int AUTHORS_MAX = 1000;
    private static final long RESUMPTION_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final RecentAudit recentAudit;
    private final PeerReports reports;
    private final LinkProbes probes;
    private final AdminService service;
    private final QuotaResumption quotas;
    private final SelfObserver observer;
    private final DiagnosisCalls diagnosis;
    private final Replication replication;
    private final StateMachine stateMachine;

    private final MetricSamples timeline;
    private final HostVitals host;

    private final int metricsPort;

    /** Null without {@code --auto-compaction-early}. */
    private final @Nullable EarlyCompaction earlyCompaction;

    private final PrefixMonitor monitor;
    private final CompletableFuture<?> published;

    // Apart from the threads for ranges, so that no client waits for a person who looks around.
    private final ExecutorService pages;
    private final ExecutorService scans;

    /** Null without scheduled backups. */
    private volatile @Nullable ScheduledBackups backups;

    AdminExtension(ServerResources resources, MemberCore core, Supplier<Watchdog.@Nullable Stall> stall) {
        ServerConfig config = resources.config;
        Metrics metrics = resources.metrics;
        PeerLinks peers = resources.peers;
        replication = core.replication();
        stateMachine = core.stateMachine();
        published = core.published();
        Access access = core.accessControl().access();
        SharedStore store = stateMachine.store();

        recentAudit = resources.files.audit.recent();
        pages = resources.threads.owner.newPool("etcd-browse", 1, QUEUED_READS_MAX);
        scans = resources.threads.owner.newPool("etcd-usage", 1, QUEUED_READS_MAX);
        QueueMetrics queues = new QueueMetrics(metrics.cairn);
        queues.register("etcd-browse", pages);
        queues.register("etcd-usage", scans);
        observer = new SelfObserver(
                config, core, metrics, stall, peers.traffic()::handOvers, resources.threads.owner.incidents());
        timeline = observer.timeline();
        host = new HostVitals(config, observer.trends(), pages);

        monitor = new PrefixMonitor(store, config.accountingPrefixes(), access::isOn, metrics.prefixes, scans);
        probes = new LinkProbes(replication.cluster(), peers, resources.threads.owner);
        reports = new PeerReports(
                replication.cluster(),
                replication.reads(),
                peers.client(),
                resources.threads.owner,
                this::reportWithParts);
        quotas = new QuotaResumption(
                store.quotas(),
                replication.cluster(),
                replication.status()::isLeader,
                peers::enforcesQuotas,
                replication.reads(),
                replication.internalProposer());
        var local = new AdminService.Local(
                replication.memberId(),
                config.name(),
                store,
                replication.status(),
                replication.internalProposer(),
                access,
                stateMachine.times());
        diagnosis = new DiagnosisCalls(local.id(), access, reports, new LargestPrefixes(store, scans));

        FindingGauges.register(metrics.cairn, () -> diagnosis.diagnose(Diagnosis.Detail.PUBLIC), NanoClock.SYSTEM);
        metricsPort = config.listenMetricsUrls().stream()
                .mapToInt(EtcdUrl::port)
                .filter(port -> port > 0)
                .findFirst()
                .orElse(0);
        earlyCompaction = config.autoCompactionEarly()
                ? new EarlyCompaction(
                        store,
                        stateMachine.quota().limitBytes(),
                        replication.status()::isLeader,
                        reports,
                        local.proposer(),
                        scans,
                        NanoClock.SYSTEM)
                : null;

        var intended = new IntendedMembersCalls(replication.cluster(), replication.reads(), local.proposer());
        service = new AdminService(local, reports, recentAudit, timeline, diagnosis, intended, pages, scans);
    }

    /** See {@link QuotaResumption#await}. */
    CompletableFuture<Void> awaitQuotas() {
        return quotas.await();
    }

    MemberReports reports() {
        return reports;
    }

    /** Adds scheduled backups to the reports of this member. Call it before the peer port serves. */
    void reportBackups(ScheduledBackups scheduled) {
        backups = scheduled;
    }

    ClientTable clients() {
        return observer.clients();
    }

    @Override
    public List<ServerServiceDefinition> services() {
        return List.of(service.bindService());
    }

    /**
     * A member that has not caught up may not know that authentication is on, or that a user is deleted. So it shows
     * every caller the anonymous view.
     */
    @Override
    public void addClientRoutes(Router router) {
        router.any(
                EarlyDiagnosis.PATH,
                request -> published.isDone()
                        ? CompletableFuture.completedFuture(HttpResponse.notFound())
                        : diagnosis
                                .diagnose(Diagnosis.Detail.PUBLIC)
                                .thenApply(found -> HttpResponse.of(200, "application/protobuf", found.toByteArray())));
    }

    @Override
    public void addMetricsRoutes(Router router) {
        router.get(
                "/diagnosis",
                request -> diagnosis
                        .diagnose(Diagnosis.Detail.PUBLIC)
                        .thenApply(found -> HttpResponse.plain(200, DiagnosisText.of(found))));
        router.get(
                ScrapeTargets.PATH,
                _ -> CompletableFuture.completedFuture(HttpResponse.json(
                        200, ScrapeTargets.json(replication.cluster().view().members(), metricsPort))));
    }

    @Override
    public void addPeerRoutes(Router router) {
        reports.addTo(router);
    }

    @Override
    public List<Duty> watchdogDuties() {
        return List.of(observer.pulse());
    }

    @Override
    public List<Duty> duties(long nowNanos) {
        List<Duty> duties = new ArrayList<>(observer.duties(nowNanos));
        duties.add(PeriodicDuties.every(RESUMPTION_NANOS, nowNanos, quotas::doWork));
        duties.add(PeriodicDuties.onlyEvery(TimeUnit.SECONDS.toNanos(1), nowNanos, monitor::run));
        duties.add(PeriodicDuties.onlyEvery(Trends.INTERVAL.toNanos(), nowNanos, this::sampleHost));
        if (earlyCompaction != null) {
            duties.add(PeriodicDuties.onlyEvery(
                    EarlyCompaction.CHECK_INTERVAL.toNanos(), nowNanos, earlyCompaction::check));
        }
        return duties;
    }

    private void sampleHost() {
        try {
            pages.execute(host::sample);
        } catch (RejectedExecutionException e) {
            // The next reading covers a longer time.
        }
    }

    private CompletionStage<MemberReport> reportWithParts(ReportRequest request) {
        CompletableFuture<Vitals> measured = request.getVitals()
                ? host.get()
                        .thenCombine(
                                probes.links(),
                                (ofHost, links) -> ofHost.toBuilder()
                                        .addAllLinks(links)
                                        .addAllLookups(probes.lookups())
                                        .addAllMembership(reports.membership())
                                        .setEarlyCompaction(
                                                earlyCompaction == null ? 0 : earlyCompaction.recentRevision())
                                        .build())
                : CompletableFuture.completedFuture(Vitals.getDefaultInstance());
        return measured.thenApply(vitals -> observer.extend(report(request), vitals, request));
    }

    private MemberReport report(ReportRequest request) {
        StoreSizes sizes = stateMachine.store().sizes();
        MemberReport.Builder report = MemberReport.newBuilder()
                .setId(replication.memberId())
                .setRelease(Release.ownVersion())
                .setVersion(EtcdVersion.SERVER)
                .setExtendedQuotas(true)
                .setAppliedIndex(replication.status().appliedIndex())
                .setDbBytes(sizes.totalBytes())
                .setDbBytesInUse(sizes.inUseBytes())
                .setDbQuotaBytes(stateMachine.quota().limitBytes());
        timeline.samples().stream()
                .mapToLong(Sample::getSyncMicros)
                .filter(micros -> micros > 0)
                .forEachOrdered(report::setSyncMicros);
        for (AlarmMember alarm : stateMachine.alarms().list(AlarmType.NONE)) {
            report.addAlarms(alarm.getAlarm() + " of member " + Long.toHexString(alarm.getMemberID()));
        }
        request.getAuthorRevisionsList().stream()
                .limit(AUTHORS_MAX)
                .forEach(revision -> recentAudit.authorOf(revision).ifPresent(report::addAuthors));
        ScheduledBackups scheduled = backups;
        if (scheduled != null) {
            report.setBackups(scheduled.status(request));
        }
        return report.setCompactableRevision(scheduled == null ? Long.MAX_VALUE : scheduled.compactableRevision())
                .build();
    }

    @Override
    public void close() {
        pages.shutdown();
        scans.shutdown();
    }
}
