package dev.cairn.admin.diagnosis;

import static dev.cairn.admin.diagnosis.ClusterReports.vitals;

import dev.cairn.member.stop.Runbook;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.Latency;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.MemberOverview.Obstacle;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.proto.cairnpb.Window;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Findings about the leader and the state of each member. Stateless. */
final class MemberRules {
    static final String QUORUM_LOST = "No leader: the quorum is lost";

    /** The number of elections in ten minutes that raises a finding. Leadership transfers do not count. */
    private static final long ELECTIONS_MIN = 4;

    private static final long SLOW_MEDIAN_MICROS = 50_000;
    private static final long MEDIAN_SYNCS_MIN = 3;

    /** This is a bucket bound of the histogram, so the interpolated p99 exceeds it only if a sync really did. */
    private static final long SLOW_P99_MICROS = 512_000;

    /** About the default election timeout, rounded up to a bucket bound of the histogram. */
    private static final long STALLED_SYNC_MILLIS = 1024;

    private static final long SLOW_COMMIT_MICROS = 256_000;

    private MemberRules() {}

    static List<Finding.Builder> findings(ClusterReports cluster) {
        List<Finding.Builder> findings = new ArrayList<>();
        if (cluster.leader() == 0) {
            findings.add(noLeader(cluster));
        }
        for (MemberOverview member : cluster.members()) {
            Stream.of(ofState(cluster, member), slowDisk(member))
                    .flatMap(Optional::stream)
                    .forEach(finding -> findings.add(finding.addMembers(member.getId())));
        }
        unpromoted(cluster).ifPresent(findings::add);
        long elections = cluster.membersThat(member -> !member.getLearner()).stream()
                .mapToLong(
                        member -> vitals(member).getElections() - vitals(member).getHandOvers())
                .max()
                .orElse(0);
        if (elections >= ELECTIONS_MIN) {
            findings.add(FindingKind.FREQUENT_ELECTIONS
                    .finding(Severity.WARNING, "The leader was lost or changed " + elections + " times in ten minutes")
                    .addEvidence("the term is now " + cluster.highest(Vitals::getTerm)));
        }
        return findings;
    }

    /** A learner that runs etcd cannot be a replica. */
    private static Optional<Finding.Builder> unpromoted(ClusterReports cluster) {
        int voters = cluster.membersThat(member -> !member.getLearner()).size();
        List<MemberOverview> waiting = cluster.membersThat(member -> member.getLearner()
                && (member.hasReport()
                        ? member.getState() == MemberOverview.State.HEALTHY
                                && vitals(member).getMayVote()
                        : ClusterReports.responds(member)));
        if (tolerated(voters + waiting.size()) <= tolerated(voters)) {
            return Optional.empty();
        }
        String names = waiting.stream().map(Texts::name).collect(Collectors.joining(", "));
        return Optional.of(FindingKind.UNPROMOTED_LEARNER
                .finding(Severity.WARNING, "Member " + names + " does not vote yet")
                .addAllMembers(waiting.stream().map(MemberOverview::getId).toList())
                .addEvidence(voters + " voters tolerate " + tolerated(voters) + " failures, and "
                        + (voters + waiting.size()) + " would tolerate " + tolerated(voters + waiting.size())));
    }

    private static int tolerated(int voters) {
        return (voters - 1) / 2;
    }

    private static Finding.Builder noLeader(ClusterReports cluster) {
        List<MemberOverview> voters = cluster.membersThat(member -> !member.getLearner());
        List<MemberOverview> silent =
                voters.stream().filter(voter -> !cluster.runs(voter)).toList();
        Finding.Builder finding = FindingKind.NO_LEADER
                .finding(
                        Severity.CRITICAL,
                        cluster.hasQuorum() ? "No leader, although a majority responds" : QUORUM_LOST)
                .addEvidence(cluster.askerName() + " knows that " + (voters.size() - silent.size()) + " of "
                        + voters.size() + " voters run, itself included; a quorum is " + (voters.size() / 2 + 1));
        if (voters.stream().anyMatch(voter -> voter.getObstacle() == Obstacle.CERTIFICATE)) {
            finding.setRunbook(Runbook.EXPIRED_CERTIFICATES.anchor())
                    .setAdvice("Correct the peer certificates first. The members that they keep apart still run.");
        } else if (cluster.hasQuorum()) {
            finding.setRunbook(Runbook.FREQUENT_ELECTIONS.anchor())
                    .setAdvice("Mend what keeps them from an election: DNS, the network between them, their disks or"
                            + " their CPUs. No recovery is needed.");
        }
        for (MemberOverview voter : silent) {
            finding.addMembers(voter.getId()).addEvidence(Texts.name(voter) + " does not respond");
        }
        for (MemberOverview voter : voters) {
            if (Boolean.parseBoolean(
                    SettingRules.valueOf(SharedSetting.FORCE_NEW_CLUSTER, ClusterReports.vitals(voter)))) {
                finding.addEvidence(
                        Texts.name(voter) + " has --force-new-cluster, which acts only once, in case it was"
                                + " merely left on; to force again, stop it, delete the file 'forced' beside its WAL, and start it");
            }
        }
        return finding.addEvidence("writes, logins and linearizable reads fail");
    }

    private static Optional<Finding.Builder> ofState(ClusterReports cluster, MemberOverview member) {
        String name = "Member " + Texts.name(member);
        Finding.Builder finding = switch (member.getState()) {
            case DOWN ->
                FindingKind.MEMBER_DOWN
                        .finding(Severity.WARNING, name + " is down")
                        .addEvidence(silence(cluster, member));
            case UNSTARTED ->
                FindingKind.MEMBER_DOWN
                        .finding(Severity.WARNING, name + " was added, but has never started")
                        .addEvidence(silence(cluster, member));
            case STUCK -> stuck(cluster, member, name);
            case BEHIND ->
                FindingKind.MEMBER_BEHIND
                        .finding(Severity.WARNING, name + " is behind")
                        .addEvidence(progress(cluster, member) + ", and lacks some that are older than four seconds");
            case REPAIRING ->
                FindingKind.MEMBER_REPAIRING
                        .finding(Severity.WARNING, name + " is under repair")
                        .addEvidence(member.hasReport() ? progress(cluster, member) : "it does not serve yet");
            case NO_LEADER -> cluster.leader() == 0 ? null : withoutLeader(cluster, member, name);
            case UNKNOWN -> ofObstacle(cluster, member);
            case HEALTHY, UNRECOGNIZED -> null;
        };
        if (finding != null && member.getTimedOut() && NameRules.delaysContact(cluster, member)) {
            finding.addEvidence("likely cause: the DNS lookup of its host is slow")
                    .setAdvice(NameRules.DNS_FIRST);
        }
        if (finding != null
                && finding.getSeverity() != Severity.NOTICE
                && !member.getLearner()
                && cluster.leader() != 0
                && spareVoters(cluster) == 0) {
            finding.addEvidence("the cluster loses its quorum if one more voter fails");
        }
        return Optional.ofNullable(finding);
    }

    /** A late report proves nothing while the member answers probes, or while the asker itself is short of CPU. */
    private static Finding.Builder stuck(ClusterReports cluster, MemberOverview member, String name) {
        if (!member.getTimedOut()) {
            return FindingKind.MEMBER_STUCK
                    .finding(Severity.WARNING, name + " is stuck")
                    .addEvidence(vitals(member).getStall());
        }
        boolean isHeard = cluster.linksTo(member)
                .anyMatch(link -> link.getActive() && (link.getReached() || ResourceRules.isStarved(cluster.asker())));
        return isHeard
                ? FindingKind.MEMBER_STUCK
                        .finding(Severity.NOTICE, name + " was late with its report")
                        .addEvidence(silence(cluster, member) + ", but its peers hear from it")
                        .setAdvice("Ask again. If this recurs, check the CPUs of both members.")
                : FindingKind.MEMBER_STUCK
                        .finding(Severity.WARNING, name + " is stuck")
                        .addEvidence(silence(cluster, member) + "; it is frozen, overloaded, starting or cut off");
    }

    /** The finding for a member that knows no leader while others do. */
    private static Finding.Builder withoutLeader(ClusterReports cluster, MemberOverview member, String name) {
        if (member.getId() == cluster.leader()) {
            return FindingKind.MEMBER_CUT_OFF
                    .finding(Severity.WARNING, name + " has stepped down as the leader")
                    .addEvidence("the others still follow it, and will hold an election")
                    .setAdvice("Ask again. If this recurs, check its load and its network.");
        }
        return FindingKind.MEMBER_CUT_OFF
                .finding(Severity.WARNING, name + " has no contact with the leader")
                .addEvidence("it knows no leader, while others follow " + cluster.name(cluster.leader()));
    }

    private static Finding.@Nullable Builder ofObstacle(ClusterReports cluster, MemberOverview member) {
        String name = Texts.name(member);
        return switch (member.getObstacle()) {
            case CERTIFICATE -> refusedCertificate(name, cluster.askerName()).addEvidence(silence(cluster, member));
            case OTHER_CLUSTER ->
                FindingKind.SPLIT_CLUSTER
                        .finding(
                                Severity.CRITICAL, "The cluster is split: another cluster runs in the place of " + name)
                        .addEvidence(silence(cluster, member))
                        .addEvidence("this follows a recovery, a restore or a new start of only some members");
            case NONE, UNRECOGNIZED -> ClusterReports.responds(member) ? null : onlyHeard(cluster, member);
        };
    }

    /** The finding for a member that runs but sends no report; null if {@link NetworkRules} has one. */
    private static Finding.@Nullable Builder onlyHeard(ClusterReports cluster, MemberOverview member) {
        return cluster.linksTo(member).anyMatch(ClusterReports::isBroken)
                ? null
                : FindingKind.NETWORK_CUT
                        .finding(
                                Severity.WARNING,
                                "Member " + Texts.name(member) + " runs, but " + cluster.askerName() + " cannot ask it")
                        .addEvidence(silence(cluster, member))
                        .addEvidence("its open connections still carry messages");
    }

    static Finding.Builder refusedCertificate(String member, String peer) {
        return FindingKind.REFUSED_CERTIFICATE.finding(
                Severity.WARNING, "Member " + member + " runs, but a certificate keeps it apart from " + peer);
    }

    private static int spareVoters(ClusterReports cluster) {
        List<MemberOverview> voters = cluster.membersThat(member -> !member.getLearner());
        int responding = (int) voters.stream().filter(cluster::runs).count();
        return responding - (voters.size() / 2 + 1);
    }

    private static String silence(ClusterReports cluster, MemberOverview member) {
        return cluster.askerName() + " gets no report from it"
                + (member.getError().isEmpty() ? "" : ": " + member.getError());
    }

    private static String progress(ClusterReports cluster, MemberOverview member) {
        return "it has applied " + member.getReport().getAppliedIndex() + " of "
                + cluster.highest(Vitals::getCommittedIndex) + " entries";
    }

    private static Optional<Finding.Builder> slowDisk(MemberOverview member) {
        Finding.Builder finding =
                FindingKind.SLOW_DISK.finding(Severity.WARNING, "The disk of " + Texts.name(member) + " is slow");
        Latency syncs = vitals(member).getSyncs();
        boolean usuallySlow = syncs.getCount() >= MEDIAN_SYNCS_MIN && syncs.getP50Micros() >= SLOW_MEDIAN_MICROS;
        if (!usuallySlow && syncs.getP99Micros() <= SLOW_P99_MICROS) {
            return slowForLonger(member, finding);
        }
        return Optional.of(finding.addEvidence("syncs of the log in the last seconds: " + Texts.latency(syncs)
                + "; a healthy disk takes less than 10 ms"));
    }

    /** Checks the longer windows, which reveal a slow disk that gets few writes, or one that stalls only at times. */
    private static Optional<Finding.Builder> slowForLonger(MemberOverview member, Finding.Builder finding) {
        Window minute = ClusterReports.window(member, Windows.MINUTE_SECONDS);
        Window longer = ClusterReports.window(member, Windows.LONG_SECONDS);
        Latency syncs = minute.getSyncs();
        if (syncs.getCount() >= MEDIAN_SYNCS_MIN
                && (syncs.getP50Micros() >= SLOW_MEDIAN_MICROS || syncs.getP99Micros() > 2 * SLOW_P99_MICROS)) {
            finding.addEvidence("syncs of the log" + SymptomRules.during(minute) + ": " + Texts.latency(syncs));
        }
        // The histogram gives the upper bound of the longest sync's bucket, so the sync took at least half of that. A
        // pause of the process lengthens a sync too, so the sync must be longer than the pauses.
        long longestMillis = minute.getLongestSyncMicros() / 2000;
        if (longestMillis >= STALLED_SYNC_MILLIS && longestMillis > minute.getPausedMillis()) {
            finding.addEvidence("a sync of the log took more than " + Texts.duration(Duration.ofMillis(longestMillis))
                    + SymptomRules.during(minute));
        }
        long busyMillis = vitals(member).getLogBusyMillis();
        if (busyMillis >= STALLED_SYNC_MILLIS && busyMillis > minute.getPausedMillis()) {
            finding.addEvidence("a write of the log has been waiting for the disk for "
                    + Texts.duration(Duration.ofMillis(busyMillis)));
        }
        if (minute.getCommits().getCount() >= MEDIAN_SYNCS_MIN
                && minute.getCommits().getP50Micros() > SLOW_COMMIT_MICROS) {
            finding.addEvidence(
                    "commits of the store" + SymptomRules.during(minute) + ": " + Texts.latency(minute.getCommits()));
        } else if (ClusterReports.hasWarmedUp(member)
                && longer.getCommits().getCount() >= Windows.LONG_SECONDS
                && longer.getCommits().getP99Micros() > SLOW_COMMIT_MICROS) {
            finding.addEvidence(
                    "commits of the store" + SymptomRules.during(longer) + ": " + Texts.latency(longer.getCommits()));
        }
        return finding.getEvidenceCount() == 0 ? Optional.empty() : Optional.of(finding);
    }
}
