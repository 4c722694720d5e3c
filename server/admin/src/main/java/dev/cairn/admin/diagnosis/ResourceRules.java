package dev.cairn.admin.diagnosis;

import static dev.cairn.admin.diagnosis.ClusterReports.vitals;

import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.Tally;
import dev.cairn.proto.cairnpb.Vitals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Findings about the files, descriptors, queues and processor time of each member. Stateless. */
final class ResourceRules {
    /**
     * The descriptors that a member reserves for itself and denies to clients. It reserves at most half of its limit.
     */
    private static final long RESERVED_DESCRIPTORS = 256;

    private static final long PAUSED_MILLIS_MIN = 3000;
    private static final long PROCESSOR_WAIT_PERCENT_MIN = 200;

    private ResourceRules() {}

    static List<Finding.Builder> findings(ClusterReports cluster, boolean clientsSuffer) {
        List<Finding.Builder> findings = new ArrayList<>();
        for (MemberOverview member : cluster.members()) {
            of(member, clientsSuffer).forEach(finding -> findings.add(finding.addMembers(member.getId())));
        }
        return findings;
    }

    /**
     * Whether the member was paused or waits for a CPU. Such a member is late with everything, including the probes
     * that measure the network.
     */
    static boolean isStarved(MemberOverview member) {
        return waitsForProcessor(member)
                || ClusterReports.window(member, Windows.MINUTE_SECONDS).getPausedMillis() > 0;
    }

    private static boolean waitsForProcessor(MemberOverview member) {
        return vitals(member).getProcessorWaitPercent() >= PROCESSOR_WAIT_PERCENT_MIN;
    }

    private static List<String> connections(Tally host) {
        return host.getCount() == 0
                ? List.of()
                : List.of(host.getCount() + " are connections from "
                        + (host.getDetail().isEmpty() ? "one host" : host.getDetail()));
    }

    private static List<Finding.Builder> of(MemberOverview member, boolean clientsSuffer) {
        Vitals vitals = vitals(member);
        String name = Texts.name(member);
        List<Finding.Builder> findings = new ArrayList<>();
        if (vitals.getFilesDeleted()) {
            findings.add(FindingKind.FILES_DELETED
                    .finding(Severity.CRITICAL, "The data directory of " + name + " was deleted or moved")
                    .addEvidence("its log or its store is no longer where it has opened them"));
        }
        if (vitals.getScrubDamaged()) {
            findings.add(FindingKind.MEMBER_DAMAGED
                    .finding(Severity.CRITICAL, "The files of " + name + " are damaged")
                    .addEvidence("its scrub has found damage; the member ends when it reads that place"));
        } else if (vitals.getScrubFailing()) {
            findings.add(FindingKind.MEMBER_DAMAGED
                    .finding(Severity.WARNING, "Member " + name + " cannot read its files")
                    .addEvidence("its scrub has failed to read the log or the store"));
        }
        long limit = vitals.getDescriptorsMax();
        if (limit > 0 && vitals.getDescriptors() >= 0.8 * (limit - Math.min(RESERVED_DESCRIPTORS, limit / 2))) {
            findings.add(FindingKind.FEW_DESCRIPTORS
                    .finding(Severity.WARNING, "Member " + name + " is running out of file descriptors")
                    .addEvidence(vitals.getDescriptors() + " of " + limit + " are open")
                    .addAllEvidence(connections(vitals.getBusiestHost())));
        }
        if (vitals.getFullQueuesCount() > 0) {
            findings.add(FindingKind.FULL_QUEUE
                    .finding(Severity.WARNING, "Member " + name + " is overloaded")
                    .addEvidence("nearly full for five seconds: " + String.join(", ", vitals.getFullQueuesList())));
        }
        long paused = ClusterReports.window(member, Windows.MINUTE_SECONDS).getPausedMillis();
        Finding.Builder starved = FindingKind.MEMBER_STARVED.finding(
                Severity.WARNING, "Member " + name + " pauses or lacks processor time");
        if (paused >= (clientsSuffer ? PAUSED_MILLIS_MIN / 3 : PAUSED_MILLIS_MIN)) {
            starved.addEvidence(
                    "its process stood still for " + Texts.duration(Duration.ofMillis(paused)) + " in the last minute");
        }
        if (clientsSuffer && waitsForProcessor(member)) {
            starved.addEvidence("its threads wait for a CPU " + vitals.getProcessorWaitPercent() / 100
                    + " times as long as they run");
        }
        if (starved.getEvidenceCount() > 0) {
            findings.add(starved);
        }
        return findings;
    }
}
