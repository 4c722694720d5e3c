package dev.cairn.admin.diagnosis;

import static dev.cairn.admin.diagnosis.ClusterReports.vitals;

import dev.cairn.mvcc.KeyText;
import dev.cairn.proto.cairnpb.ActiveAlarm;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.MemberReport;
import dev.cairn.proto.cairnpb.UsageResponse;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.proto.cairnpb.Window;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.telemetry.logging.HumanBytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Findings about alarms, the quota, disks and history. Stateless. */
final class SpaceRules {
    private static final double LOW_SPACE_SHARE = 0.8;

    /** Room for the current segment of the WAL and the next one. */
    private static final long DISK_CRITICAL_BYTES = 128_000_000;

    // A disk is nearly full if its free space is below both limits.
    private static final double DISK_WARNING_SHARE = 0.1;
    private static final long DISK_WARNING_BYTES = 2_000_000_000;

    private static final long UNCOMPACTED_NOTICE_REVISIONS = 1000;
    private static final long UNCOMPACTED_WARNING_REVISIONS = 1_000_000;
    private static final Duration UNCOMPACTED_TIME = Duration.ofHours(1);

    private static final Duration LASTING_GROWTH_NOTICE = Duration.ofHours(4);
    private static final Duration SUDDEN_GROWTH_NOTICE = Duration.ofMinutes(3);
    private static final long FRAGMENTED_BYTES_MIN = 100L << 20;

    private SpaceRules() {}

    static boolean runsOut(MemberOverview member) {
        return usedShare(member) >= LOW_SPACE_SHARE
                || growth(member).isPresent()
                || isDiskLow(vitals(member))
                || !alarms(member, AlarmType.NOSPACE).isEmpty();
    }

    static List<Finding.Builder> findings(ClusterReports cluster, UsageResponse usage) {
        List<Finding.Builder> findings = new ArrayList<>();
        List<Long> corrupt = alarms(cluster.newest(), AlarmType.CORRUPT);
        if (!corrupt.isEmpty()) {
            findings.add(alarm(cluster, FindingKind.CORRUPT, "CORRUPT alarm: the members' data differs", corrupt));
        }
        List<Long> full = alarms(cluster.newest(), AlarmType.NOSPACE);
        MemberOverview fullest = Collections.max(cluster.members(), Comparator.comparingDouble(SpaceRules::usedShare));
        if (!full.isEmpty()) {
            findings.add(
                    alarm(cluster, FindingKind.NOSPACE, "NOSPACE alarm: writes are refused" + filledBy(usage), full)
                            .addEvidence(quotaUse(fullest))
                            .addAllEvidence(fillers(cluster, usage)));
        } else if (usedShare(fullest) >= LOW_SPACE_SHARE) {
            findings.add(FindingKind.LOW_SPACE
                    .finding(Severity.WARNING, "The store is nearly full" + filledBy(usage))
                    .addEvidence(quotaUse(fullest))
                    .addAllEvidence(fillers(cluster, usage)));
        } else {
            growth(fullest)
                    .ifPresent(pace -> findings.add(FindingKind.FAST_GROWTH
                            .finding(Severity.WARNING, "The store will soon be full")
                            .addEvidence(pace)
                            .addEvidence(quotaUse(fullest))
                            .addAllEvidence(fillers(cluster, usage))));
        }
        for (MemberOverview member : cluster.membersThat(SpaceRules::isFragmented)) {
            MemberReport report = member.getReport();
            findings.add(FindingKind.FRAGMENTED
                    .finding(
                            report.getDbQuotaBytes() > 0 && report.getDbBytes() > 0.95 * report.getDbQuotaBytes()
                                    ? Severity.WARNING
                                    : Severity.NOTICE,
                            "Half of the store of " + Texts.name(member) + " is free pages")
                    .addMembers(member.getId())
                    .addEvidence(Texts.share(report.getDbBytesInUse(), report.getDbBytes()) + " are in use"));
        }
        for (MemberOverview member : cluster.membersThat(each -> isDiskLow(vitals(each)))) {
            findings.add(fullDisk(member).addAllEvidence(fillers(cluster, usage)));
        }
        for (MemberOverview member : cluster.membersThat(each -> vitals(each).getEarlyCompaction() > 0)) {
            findings.add(FindingKind.HISTORY_CUT
                    .finding(Severity.WARNING, "The history does not fit the quota")
                    .addEvidence(Texts.name(member) + " has compacted up to revision "
                            + vitals(member).getEarlyCompaction() + " sooner than the retention asks")
                    .addEvidence(quotaUse(fullest)));
        }
        noCompaction(cluster, fullest).ifPresent(findings::add);
        return findings;
    }

    /**
     * Describes the store's growth if it will soon reach the quota at this pace; otherwise empty. Growth between two
     * regular compactions says little. So the pace of ten minutes counts only if there was no compaction in that time,
     * and the pace of one minute only if half of the quota is used.
     */
    private static Optional<String> growth(MemberOverview member) {
        boolean uncompacted = vitals(member).getUncompactedMillis() >= 1000L * Windows.LONG_SECONDS;
        boolean lasting = uncompacted && ClusterReports.hasWarmedUp(member);
        Window window = ClusterReports.window(member, lasting ? Windows.LONG_SECONDS : Windows.MINUTE_SECONDS);
        MemberReport report = member.getReport();
        if (window.getGrowthBytes() <= 0 || usedShare(member) == 0 || (!lasting && usedShare(member) < 0.5)) {
            return Optional.empty();
        }
        long room = Math.max(0, report.getDbQuotaBytes() - report.getDbBytesInUse());
        Duration left = Duration.ofSeconds(room * window.getSeconds() / window.getGrowthBytes());
        return left.compareTo(lasting ? LASTING_GROWTH_NOTICE : SUDDEN_GROWTH_NOTICE) > 0
                ? Optional.empty()
                : Optional.of("it has grown by " + HumanBytes.text(window.getGrowthBytes())
                        + SymptomRules.during(window) + ", and reaches its quota in about " + Texts.duration(left));
    }

    private static boolean isFragmented(MemberOverview member) {
        MemberReport report = member.getReport();
        return report.getDbBytes() > FRAGMENTED_BYTES_MIN && report.getDbBytesInUse() < report.getDbBytes() / 2;
    }

    private static List<Long> alarms(MemberOverview witness, AlarmType type) {
        return vitals(witness).getAlarmsList().stream()
                .filter(alarm -> alarm.getType().equals(type.name()))
                .map(ActiveAlarm::getMember)
                .toList();
    }

    private static Finding.Builder alarm(ClusterReports cluster, FindingKind kind, String summary, List<Long> members) {
        Finding.Builder finding = kind.finding(Severity.CRITICAL, summary).addAllMembers(members);
        for (long id : members) {
            finding.addEvidence(
                    id == 0
                            ? "the alarm names no member"
                            : "the alarm names " + cluster.name(id)
                                    + (cluster.member(id).isEmpty() ? ", which is no longer a member" : ""));
        }
        return finding;
    }

    /** The share of the quota that is in use; 0 without a quota. */
    private static double usedShare(MemberOverview member) {
        MemberReport report = member.getReport();
        return report.getDbQuotaBytes() <= 0 ? 0 : (double) report.getDbBytesInUse() / report.getDbQuotaBytes();
    }

    private static String quotaUse(MemberOverview member) {
        MemberReport report = member.getReport();
        return report.getDbQuotaBytes() <= 0
                ? "no member that responds has a quota"
                : Texts.name(member) + " uses " + Texts.share(report.getDbBytesInUse(), report.getDbQuotaBytes());
    }

    private static String filledBy(UsageResponse usage) {
        return usage.getTotal().getHistoryBytes() > usage.getTotal().getBytes()
                ? "; history takes most of the space"
                : "";
    }

    private static List<String> fillers(ClusterReports cluster, UsageResponse usage) {
        List<String> facts = new ArrayList<>();
        Vitals vitals = compactor(cluster);
        if (usage.getGroupsCount() == 0 && vitals.getRevision() > 0) {
            // The scan is for root only, and may take longer than a diagnosis waits.
            facts.add("it holds the history of " + (vitals.getRevision() - vitals.getCompactRevision())
                    + " revisions; etcdutl top shows how much space that takes");
        }
        long surplus = 0;
        for (var group : usage.getGroupsList()) {
            facts.add((group.getPrefix().isEmpty() ? "(no separator)" : KeyText.of(group.getPrefix())) + ": "
                    + HumanBytes.text(group.getBytes()) + " in " + group.getKeys()
                    + (group.getKeys() == 1 ? " key" : " keys") + ", and "
                    + HumanBytes.text(group.getHistoryBytes()) + " of history");
            surplus += group.getHistoryBytes() - group.getBytes();
        }
        if (surplus > 0) {
            facts.add("most of that is history, which only a compaction removes"
                    + (vitals.getCompactRevision() == 0 ? "; there has never been one" : "")
                    + (vitals.getAutoCompaction() ? "" : "; --auto-compaction-retention is not set"));
        }
        return facts;
    }

    /** The vitals of the leader if it has reported any, because only the leader's compaction setting has an effect. */
    private static Vitals compactor(ClusterReports cluster) {
        return vitals(cluster.member(cluster.leader())
                .filter(leader -> leader.getReport().hasVitals())
                .orElse(cluster.newest()));
    }

    private static boolean isDiskLow(Vitals vitals) {
        long free = vitals.getDiskFreeBytes();
        return vitals.getDiskBytes() > 0
                && (free < DISK_CRITICAL_BYTES
                        || (free < DISK_WARNING_BYTES && free < DISK_WARNING_SHARE * vitals.getDiskBytes()));
    }

    private static Finding.Builder fullDisk(MemberOverview member) {
        Vitals vitals = vitals(member);
        return FindingKind.FULL_DISK
                .finding(
                        vitals.getDiskFreeBytes() < DISK_CRITICAL_BYTES ? Severity.CRITICAL : Severity.WARNING,
                        "The disk of " + Texts.name(member) + " has little space left")
                .addMembers(member.getId())
                .addEvidence(Texts.share(vitals.getDiskFreeBytes(), vitals.getDiskBytes()) + " are free")
                .addEvidence(
                        vitals.getFileBytes() > 0
                                ? "the store takes " + HumanBytes.text(vitals.getFileBytes())
                                : "the store takes up to "
                                        + HumanBytes.text(member.getReport().getDbBytes()));
    }

    private static Optional<Finding.Builder> noCompaction(ClusterReports cluster, MemberOverview fullest) {
        Vitals vitals = compactor(cluster);
        long revisions = vitals.getRevision() - vitals.getCompactRevision();
        Duration time = Duration.ofMillis(cluster.highest(Vitals::getUncompactedMillis));
        boolean never = vitals.getCompactRevision() == 0;
        if (vitals.getAutoCompaction()
                || revisions < UNCOMPACTED_NOTICE_REVISIONS
                || (!never && time.compareTo(UNCOMPACTED_TIME) < 0)) {
            return Optional.empty();
        }
        boolean pressing = revisions >= UNCOMPACTED_WARNING_REVISIONS || usedShare(fullest) >= 0.5;
        return Optional.of(FindingKind.NO_COMPACTION
                .finding(pressing ? Severity.WARNING : Severity.NOTICE, "History grows without compaction")
                .addEvidence(revisions + " revisions are kept; "
                        + (never ? "none was ever compacted" : "no compaction for at least " + Texts.duration(time)))
                .addEvidence(quotaUse(fullest)));
    }
}
