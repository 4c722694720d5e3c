package dev.cairn.server;

import dev.cairn.admin.accounting.PrefixMonitor;
import dev.cairn.admin.accounting.QuotaResumption;
import dev.cairn.admin.audit.AuditLog;
import dev.cairn.admin.diagnosis.LargestPrefixes;
import dev.cairn.admin.diagnosis.SelfObserver;
import dev.cairn.admin.diagnosis.Timeline;
import dev.cairn.cluster.peer.PeerLinks;
import dev.cairn.cluster.peer.PeerReports;
import dev.cairn.config.Release;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.MemberCore;
import dev.cairn.member.meter.QueueMetrics;
import dev.cairn.member.thread.Duty;
import dev.cairn.member.thread.PeriodicDuties;
import dev.cairn.member.thread.Watchdog;
import dev.cairn.proto.EtcdVersion;
import dev.cairn.proto.cairnpb.MemberReport;
import dev.cairn.proto.cairnpb.ReportRequest;
import dev.cairn.proto.cairnpb.Sample;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.rpc.AdminService;
import dev.cairn.rpc.DiagnosisCalls;
import dev.cairn.telemetry.metrics.BackupMetrics;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.metrics.UploadMetrics;
import dev.cairn.threads.ThreadOwner;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects accounting, audit and reports with a member. Created and closed by one thread; its parts are thread-safe.
 */
final class Administration implements AutoCloseable {
    private static final int QUEUED_READS_MAX = 64;
    private static final int AUTHORS_MAX = 1000;
    private static final long RESUMPTION_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    final AuditLog audit;
    final PeerReports reports;
    final AdminService service;
    final QuotaResumption quotas;
    final SelfObserver observer;
    final DiagnosisCalls diagnosis;

    private final MemberCore core;
    private final Metrics metrics;
    private final Timeline timeline;
    private final HostVitals host;
    private final long backupIntervalSeconds;
    private final PrefixMonitor monitor;

    // Apart from the threads for ranges, so that no client waits for a person who looks around.
    private final ExecutorService pages;
    private final ExecutorService scans;

    /** @param audit closed with this object */
    Administration(
            ServerConfig config,
            MemberCore core,
            PeerLinks peers,
            Metrics metrics,
            AuditLog audit,
            Supplier<Watchdog.@Nullable Stall> stall,
            ThreadOwner threads) {
        this.core = core;
        this.metrics = metrics;
        this.audit = audit;
        pages = threads.newPool("etcd-browse", 1, QUEUED_READS_MAX);
        scans = threads.newPool("etcd-usage", 1, QUEUED_READS_MAX);
        observer = new SelfObserver(config, core, metrics, stall, peers.traffic()::handOvers);
        timeline = observer.timeline();
        host = new HostVitals(config, pages);
        backupIntervalSeconds =
                config.backups().map(each -> each.interval().toSeconds()).orElse(0L);
        monitor = new PrefixMonitor(
                core.stateMachine().store(),
                config.accountingPrefixes(),
                core.accessControl().access()::isOn,
                metrics.prefixes,
                scans);
        reports = new PeerReports(core.replication().cluster(), peers.client(), this::reportWithParts);
        quotas = new QuotaResumption(
                core.stateMachine().store().quotas(),
                core.replication().cluster(),
                core.replication()::isLeader,
                peers::resumesQuotas,
                core.replication().reads(),
                core.replication().internalProposer());
        var local = new AdminService.Local(
                core.replication().cluster().identity().memberId(),
                config.name(),
                core.stateMachine().store(),
                core.replication().status(),
                core.replication().internalProposer(),
                core.accessControl().access());
        diagnosis = new DiagnosisCalls(local.id(), local.access(), reports, new LargestPrefixes(local.store(), scans));
        service = new AdminService(local, reports, audit.recent(), timeline, diagnosis, pages, scans);
    }

    List<Duty> duties(long nowNanos) {
        List<Duty> duties = new ArrayList<>(observer.duties(nowNanos));
        duties.add(PeriodicDuties.every(RESUMPTION_NANOS, nowNanos, quotas::doWork));
        duties.add(PeriodicDuties.onlyEvery(TimeUnit.SECONDS.toNanos(1), nowNanos, monitor));
        duties.add(PeriodicDuties.onlyEvery(AuditLog.REFUSAL_INTERVAL.toNanos(), nowNanos, audit::countRefusals));
        duties.add(PeriodicDuties.onlyEvery(TimeUnit.SECONDS.toNanos(10), nowNanos, this::sampleHost));
        return duties;
    }

    private void sampleHost() {
        try {
            pages.execute(host::sample);
        } catch (RejectedExecutionException e) {
            // The next reading covers a longer time.
        }
    }

    void register(QueueMetrics queueMetrics) {
        queueMetrics.register("etcd-browse", pages);
        queueMetrics.register("etcd-usage", scans);
    }

    private CompletionStage<MemberReport> reportWithParts(ReportRequest request) {
        CompletableFuture<Vitals> measured = request.getVitals()
                ? host.get()
                        .thenCombine(
                                reports.links(),
                                (ofHost, links) ->
                                        ofHost.toBuilder().addAllLinks(links).build())
                : CompletableFuture.completedFuture(Vitals.getDefaultInstance());
        return measured.thenApply(vitals -> observer.extend(report(request), vitals, request));
    }

    private MemberReport report(ReportRequest request) {
        MemberReport.Builder report = MemberReport.newBuilder()
                .setId(core.replication().cluster().identity().memberId())
                .setRelease(Release.ownVersion())
                .setVersion(EtcdVersion.SERVER)
                .setExtendedQuotas(true)
                .setAppliedIndex(core.replication().status().appliedIndex())
                .setDbBytes(core.stateMachine().store().totalSize())
                .setDbBytesInUse(core.stateMachine().store().sizeInUse())
                .setDbQuotaBytes(core.stateMachine().quota().limitBytes());
        timeline.samples().stream()
                .mapToLong(Sample::getSyncMicros)
                .filter(micros -> micros > 0)
                .forEachOrdered(report::setSyncMicros);
        for (AlarmMember alarm : core.stateMachine().alarms().list(AlarmType.NONE)) {
            report.addAlarms(alarm.getAlarm() + " of member " + Long.toHexString(alarm.getMemberID()));
        }
        request.getAuthorRevisionsList().stream()
                .limit(AUTHORS_MAX)
                .forEach(revision -> audit.recent().authorOf(revision).ifPresent(report::addAuthors));
        BackupMetrics backups = metrics.scheduledBackups();
        if (backups != null) {
            report.getBackupsBuilder()
                    .setIntervalSeconds(backupIntervalSeconds)
                    .setLastSuccessSeconds((long) backups.lastSuccessSeconds.value())
                    .setLastBytes((long) backups.lastBytes.value())
                    .setLastRevision((long) backups.lastRevision.value())
                    .setArchiveRevision((long) backups.archiveRevision.value())
                    .setFailing(backups.fullFailing.value() + backups.archiveFailing.value() > 0);
            UploadMetrics uploads = backups.scheduledUploads();
            if (uploads != null) {
                report.getBackupsBuilder()
                        .setUploadAgeSeconds((long) uploads.ageSeconds.value())
                        .setUploadFailing(uploads.failing.value() > 0)
                        .setUploadWindowSeconds((long) uploads.windowSeconds.value())
                        .setFailing(report.getBackups().getFailing() || uploads.failing.value() > 0);
            }
        }
        return report.build();
    }

    @Override
    public void close() {
        pages.shutdown();
        scans.shutdown();
        audit.close();
    }
}
