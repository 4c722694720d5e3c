package dev.cairn.admin.diagnosis;

import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.Tally;
import java.util.ArrayList;
import java.util.List;

/** Findings from the warnings that members have logged in the last minute. Stateless. */
final class LogRules {
    /**
     * A log message that leads to a finding.
     *
     * @param message the start of the message
     * @param least the number of such lines in a minute that raises the finding. Fewer can occur in a healthy cluster.
     * @param summary the summary of the finding, with {@code %s} for the member
     */
    record Rule(String message, long least, FindingKind kind, Severity severity, String summary) {}

    static final List<Rule> RULES = List.of(
            new Rule(
                    "refusing connections because file descriptors",
                    1,
                    FindingKind.FEW_DESCRIPTORS,
                    Severity.CRITICAL,
                    "Member %s refuses connections: it has no file descriptors left"),
            warning("rejected connection on client", 3, FindingKind.FAILING_TLS, "TLS of clients fails at %s"),
            warning("rejected connection on peer", 3, FindingKind.FAILING_TLS, "TLS of peers fails at %s"),
            warning("failed to reload TLS files", 1, FindingKind.FAILING_TLS, "Member %s cannot load its TLS files"),
            warning("prober found high clock drift", 3, FindingKind.CLOCK_DRIFT, "A peer's clock differs from %s's"),
            warning("dropping responses that a", 1, FindingKind.FULL_QUEUE, "Member %s drops responses"),
            warning(
                    "refusing requests because they use",
                    1,
                    FindingKind.RUNNING_OUT,
                    "Member %s lacks memory for requests"),
            warning(
                    "closing a connection because requests",
                    1,
                    FindingKind.RUNNING_OUT,
                    "Member %s closes connections"),
            warning("member is stalled; transferring", 1, FindingKind.MEMBER_STUCK, "Member %s stalled as the leader"),
            warning("replica lags behind", 1, FindingKind.MEMBER_BEHIND, "Replica %s has lagged"),
            warning("failed to send database snapshot", 2, FindingKind.MEMBER_BEHIND, "Snapshots from %s fail"),
            warning("failed to save incoming database", 2, FindingKind.MEMBER_BEHIND, "Snapshots for %s fail"),
            warning("failed to defragment", 1, FindingKind.FULL_DISK, "A defragmentation of %s has failed"),
            warning("rejected stream from remote peer", 3, FindingKind.FOREIGN_PEER, "A removed member calls %s"),
            warning("ignored streaming request; ID", 3, FindingKind.FOREIGN_PEER, "A peer mistakes %s for another"),
            warning("request cluster ID mismatch", 3, FindingKind.FOREIGN_PEER, "Another cluster calls %s"),
            warning("ignoring a member whose data", 1, FindingKind.FOREIGN_PEER, "A peer with other data calls %s"),
            new Rule(
                    "ignoring a member of another founding",
                    1,
                    FindingKind.OTHER_FOUNDING,
                    Severity.CRITICAL,
                    "A peer of %s has the data of another founding of this cluster"),
            new Rule(
                    "ignoring a member that knows",
                    1,
                    FindingKind.OTHER_FOUNDING,
                    Severity.CRITICAL,
                    "A peer knows %s by another data directory, so one of them has lost its data"),
            warning("prefix exceeds its soft quota", 1, FindingKind.LOW_SPACE, "A prefix on %s is above its quota"));

    private LogRules() {}

    private static Rule warning(String message, long least, FindingKind kind, String summary) {
        return new Rule(message, least, kind, Severity.WARNING, summary);
    }

    /** Whether a rule matches this message. Such messages are fixed texts, so any caller may see them. */
    static boolean knows(Tally line) {
        return RULES.stream().anyMatch(rule -> line.getText().startsWith(rule.message()));
    }

    static List<Finding.Builder> findings(Examination cluster) {
        List<Finding.Builder> findings = new ArrayList<>();
        for (MemberOverview member : cluster.members()) {
            for (Tally line : Examination.vitals(member).getWarningsList()) {
                for (Rule rule : RULES) {
                    // During a repair, messages from and to the removed member ID are expected.
                    boolean isOfRepair = rule.kind() == FindingKind.FOREIGN_PEER
                            && Examination.vitals(member).getRecentRepair();
                    if (line.getText().startsWith(rule.message()) && line.getCount() >= rule.least() && !isOfRepair) {
                        findings.add(rule.kind()
                                .finding(rule.severity(), rule.summary().replace("%s", Texts.name(member)))
                                .addMembers(member.getId())
                                .addEvidence("in the last minute, its log has " + Texts.tally(line)));
                    }
                }
            }
        }
        return findings;
    }
}
