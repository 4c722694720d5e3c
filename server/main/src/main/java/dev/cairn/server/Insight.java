package dev.cairn.server;

import dev.cairn.proto.cairnpb.MemberReport;
import dev.cairn.proto.cairnpb.ReportRequest;
import dev.cairn.proto.cairnpb.Sample;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.server.accounting.PrefixMonitor;
import dev.cairn.server.accounting.Timeline;
import dev.cairn.server.api.EtcdVersion;
import dev.cairn.server.audit.AuditLog;
import dev.cairn.server.audit.AuditRecord;
import dev.cairn.server.config.AuditSettings;
import dev.cairn.server.config.Release;
import dev.cairn.server.config.ServerConfig;
import dev.cairn.server.metrics.BackupMetrics;
import dev.cairn.server.metrics.Metrics;
import dev.cairn.server.peer.PeerReports;
import dev.cairn.server.rpc.AdminService;
import dev.cairn.server.thread.Duty;
import dev.cairn.threads.ThreadOwner;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Connects accounting, audit and reports with a member. Created and closed by one thread; its parts are thread-safe.
 */
final class Insight implements AutoCloseable {
    private static final int QUEUED_READS_MAX = 64;
    private static final int AUTHORS_MAX = 1000;

    final AuditLog audit;
    final PeerReports reports;
    final AdminService service;

    private final MemberCore core;
    private final Metrics metrics;
    private final Timeline timeline;
    private final PrefixMonitor monitor;

    // Apart from the threads for ranges, so that no client waits for a person who looks around.
    private final ExecutorService pages;
    private final ExecutorService scans;

    /** @param audit closed with this object */
    Insight(
            ServerConfig config,
            MemberCore core,
            PeerLinks peers,
            Metrics metrics,
            AuditLog audit,
            ThreadOwner threads) {
        this.core = core;
        this.metrics = metrics;
        this.audit = audit;
        pages = threads.newPool("etcd-browse", 1, QUEUED_READS_MAX);
        scans = threads.newPool("etcd-usage", 1, QUEUED_READS_MAX);
        timeline = new Timeline(metrics);
        monitor = new PrefixMonitor(core.store, config.accountingPrefixes(), metrics.prefixes, scans);
        reports = new PeerReports(core.cluster, peers.client(), this::report);
        var local = new AdminService.Local(
                core.cluster.identity().memberId(),
                config.name(),
                core.store,
                core.status,
                core.own,
                core.authentication.access());
        service = new AdminService(local, reports, audit.recent(), timeline, pages, scans);
    }

    List<Duty> duties(long nowNanos) {
        return List.of(
                PeriodicDuties.onlyEvery(TimeUnit.SECONDS.toNanos(1), nowNanos, monitor),
                PeriodicDuties.onlyEvery(Timeline.INTERVAL.toNanos(), nowNanos, timeline));
    }

    void show(QueueMetrics queueMetrics) {
        queueMetrics.follow("etcd-browse", pages);
        queueMetrics.follow("etcd-usage", scans);
    }

    void leaseExpired(long lease, long revision) {
        var action = new AuditRecord.Action(AuditSettings.Kind.WRITE, "LeaseExpiry", List.of(), "", lease);
        audit.add(
                new AuditRecord(System.currentTimeMillis(), AuditRecord.Client.SERVER, action, "OK", revision, false));
    }

    private MemberReport report(ReportRequest request) {
        MemberReport.Builder report = MemberReport.newBuilder()
                .setId(core.cluster.identity().memberId())
                .setRelease(Release.ownVersion())
                .setVersion(EtcdVersion.SERVER)
                .setAppliedIndex(core.status.appliedIndex())
                .setDbBytes(core.store.totalSize())
                .setDbBytesInUse(core.store.sizeInUse())
                .setDbQuotaBytes(core.quota.limitBytes());
        timeline.samples().stream()
                .mapToLong(Sample::getSyncMicros)
                .filter(micros -> micros > 0)
                .forEachOrdered(report::setSyncMicros);
        for (AlarmMember alarm : core.alarms.list(AlarmType.NONE)) {
            report.addAlarms(alarm.getAlarm() + " of member " + Long.toHexString(alarm.getMemberID()));
        }
        request.getAuthorRevisionsList().stream()
                .limit(AUTHORS_MAX)
                .forEach(revision -> audit.recent().authorOf(revision).ifPresent(report::addAuthors));
        BackupMetrics backups = metrics.scheduledBackups();
        if (backups != null) {
            report.getBackupsBuilder()
                    .setLastSuccessSeconds((long) backups.lastSuccessSeconds.value())
                    .setLastBytes((long) backups.lastBytes.value())
                    .setLastRevision((long) backups.lastRevision.value())
                    .setArchiveRevision((long) backups.archiveRevision.value())
                    .setFailing(backups.fullFailing.value() + backups.archiveFailing.value() > 0);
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
