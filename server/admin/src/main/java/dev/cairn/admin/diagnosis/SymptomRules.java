package dev.cairn.admin.diagnosis;

import static dev.cairn.admin.diagnosis.ClusterReports.vitals;
import static dev.cairn.admin.diagnosis.ClusterReports.window;

import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.Latency;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.Tally;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.proto.cairnpb.Window;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** Findings about the failures and delays that clients see, whatever their cause. Stateless. */
final class SymptomRules {
    private static final long FAILURES_MIN = 3;
    private static final long CRITICAL_FAILURES_MIN = 20;
    private static final long REJECTIONS_MIN = 10;
    private static final long FAILED_PROPOSALS_MIN = 300;
    private static final long EXPIRED_LEASES_MIN = 100;
    private static final int TALLIES_MAX = 4;

    /** The number of times that a warning must be logged to count. A start logs its warnings once, or once per URL. */
    private static final long LOGGED_MIN = 3;

    private static final long MEDIAN_CALLS_MIN = 5;
    private static final long SLOW_MEDIAN_MICROS = 100_000;

    /** About one second. This is a bucket bound of the histogram, so interpolation cannot cause a false finding. */
    private static final long SLOW_P99_MICROS = 1_048_576;

    private static final long LASTING_P99_MICROS = 150_000;

    /** Logins may take this many times as long as other calls. Hashing the password alone takes a tenth of a second. */
    private static final long LOGIN_FACTOR = 5;

    /**
     * Errors that are the client's problem if they are rare. If many calls get them, the cluster has probably changed
     * in a way that its clients have not noticed. Expired tokens are not among them, because they can be most calls of
     * a healthy client that is often idle. A client that does not renew its token is reported as failing.
     */
    private static final Set<String> SUSPECT_REJECTIONS =
            Set.of(EtcdError.FUTURE_REVISION.message(), EtcdError.NOT_SUPPORTED_FOR_LEARNER.message());

    /** An alarm has its own finding, and its refusals say nothing about disks, CPUs or clients. */
    private static final Set<String> OF_ALARMS = Set.of(EtcdError.NO_SPACE.message(), EtcdError.CORRUPT.message());

    private SymptomRules() {}

    /** Whether calls fail or are slow on any member. */
    static boolean clientsSuffer(ClusterReports cluster) {
        return cluster.members().stream()
                .anyMatch(member -> failing(member).isPresent() || slow(member).isPresent());
    }

    static List<Finding.Builder> findings(ClusterReports cluster) {
        List<Finding.Builder> findings = new ArrayList<>();
        for (MemberOverview member : cluster.members()) {
            Stream.of(
                            failing(member),
                            slow(member),
                            rejected(member),
                            failingClients(member),
                            slowWatchers(member),
                            futureWatches(cluster, member),
                            expiredLeases(member))
                    .flatMap(Optional::stream)
                    .forEach(finding -> findings.add(finding.addMembers(member.getId())));
        }
        return findings;
    }

    private static Optional<Finding.Builder> failing(MemberOverview member) {
        String summary = "Requests fail on " + Texts.name(member);
        Optional<Finding.Builder> worst = Stream.of(Windows.MINUTE_SECONDS, Windows.SHORT_SECONDS)
                .flatMap(seconds -> failingCalls(window(member, seconds), summary).stream())
                // Take the worse window. Under heavy load, only the short one shows an outage that has just begun.
                .max(Comparator.comparing(Finding.Builder::getSeverity));
        if (worst.isPresent()) {
            return Optional.of(worst.get().addAllEvidence(circumstances(member)));
        }
        Window minute = window(member, Windows.MINUTE_SECONDS);
        return minute.getFailedProposals() < FAILED_PROPOSALS_MIN
                        || vitals(member).getAlarmsCount() > 0
                ? Optional.empty()
                : Optional.of(FindingKind.FAILING_REQUESTS
                        .finding(Severity.WARNING, summary)
                        .addEvidence(minute.getFailedProposals() + " proposals failed" + during(minute)));
    }

    private static Optional<Finding.Builder> failingCalls(Window window, String summary) {
        List<Tally> failures = window.getFailuresList().stream()
                .filter(tally -> !OF_ALARMS.contains(tally.getText()))
                .toList();
        long failed = sum(failures);
        if (failed < FAILURES_MIN || 100 * failed < calls(window)) {
            return Optional.empty();
        }
        boolean many = failed >= CRITICAL_FAILURES_MIN && 20 * failed >= calls(window);
        return Optional.of(FindingKind.FAILING_REQUESTS
                .finding(many ? Severity.CRITICAL : Severity.WARNING, summary)
                .addEvidence(failed + " of " + calls(window) + " calls failed" + during(window))
                .addAllEvidence(lines(failures)));
    }

    private static Optional<Finding.Builder> slow(MemberOverview member) {
        List<String> evidence = Stream.of(
                        slowness(member, "reads", Window::getReads, 1),
                        slowness(member, "writes", Window::getWrites, 1),
                        slowness(member, "logins and calls for leases", Window::getOthers, LOGIN_FACTOR))
                .flatMap(Optional::stream)
                .toList();
        return evidence.isEmpty()
                ? Optional.empty()
                : Optional.of(FindingKind.SLOW_REQUESTS
                        .finding(Severity.WARNING, "Requests are slow on " + Texts.name(member))
                        .addAllEvidence(evidence)
                        .addAllEvidence(circumstances(member)));
    }

    private static Optional<String> slowness(
            MemberOverview member, String what, Function<Window, Latency> part, long factor) {
        for (Window window : vitals(member).getWindowsList()) {
            Latency calls = part.apply(window);
            boolean slow = window.getSeconds() == Windows.LONG_SECONDS
                    ? ClusterReports.hasWarmedUp(member)
                            && calls.getCount() >= Windows.LONG_SECONDS
                            && calls.getP99Micros() > factor * LASTING_P99_MICROS
                    : calls.getCount() >= MEDIAN_CALLS_MIN
                            && (calls.getP50Micros() >= factor * SLOW_MEDIAN_MICROS
                                    || calls.getP99Micros() > SLOW_P99_MICROS);
            if (slow) {
                return Optional.of(what + during(window) + ": " + Texts.latency(calls));
            }
        }
        return Optional.empty();
    }

    /** Facts that may explain a symptom, but are not faults by themselves. */
    private static List<String> circumstances(MemberOverview member) {
        Vitals vitals = vitals(member);
        List<String> facts = new ArrayList<>();
        if (vitals.getDefragmenting()) {
            facts.add("it is defragmenting its store");
        }
        if (vitals.getHeapBytes() > 0.9 * vitals.getHeapMaxBytes()) {
            facts.add("its heap holds " + Texts.share(vitals.getHeapBytes(), vitals.getHeapMaxBytes()));
        }
        lines(vitals.getWarningsList().stream()
                        .filter(line -> line.getCount() >= LOGGED_MIN)
                        .toList())
                .forEach(line -> facts.add("its log has " + line));
        return facts;
    }

    private static Optional<Finding.Builder> rejected(MemberOverview member) {
        Window minute = window(member, Windows.MINUTE_SECONDS);
        long least = Math.max(REJECTIONS_MIN, calls(minute) / 5);
        if (sum(minute.getRejectionsList()) < least) {
            return Optional.empty();
        }
        long suspect = sum(minute.getRejectionsList().stream()
                .filter(tally -> SUSPECT_REJECTIONS.contains(tally.getText()))
                .toList());
        return Optional.of(FindingKind.REJECTED_REQUESTS
                .finding(
                        suspect >= least ? Severity.WARNING : Severity.NOTICE,
                        "Member " + Texts.name(member) + " rejects many requests")
                .addEvidence(sum(minute.getRejectionsList()) + " of " + calls(minute) + " calls" + during(minute))
                .addAllEvidence(lines(minute.getRejectionsList())));
    }

    /** A client can fail completely while its calls are few among those of its member. */
    private static Optional<Finding.Builder> failingClients(MemberOverview member) {
        boolean outageIsReported = member.getState() != MemberOverview.State.HEALTHY
                || failing(member).isPresent();
        List<String> evidence = vitals(member).getFailingClientsList().stream()
                .filter(client -> !(client.getOfOutage() && outageIsReported))
                .filter(client -> !OF_ALARMS.contains(client.getFailures().getText()))
                .map(client -> (client.getClient().isEmpty() ? "a client" : client.getClient()) + " got "
                        + Texts.tally(client.getFailures()) + " in " + client.getCalls() + " calls of "
                        + client.getMethod())
                .toList();
        return evidence.isEmpty()
                ? Optional.empty()
                : Optional.of(FindingKind.FAILING_CLIENTS
                        .finding(Severity.WARNING, "Some clients of " + Texts.name(member) + " keep failing")
                        .addAllEvidence(evidence));
    }

    private static Optional<Finding.Builder> slowWatchers(MemberOverview member) {
        long count = vitals(member).getSlowWatchers();
        return count == 0
                ? Optional.empty()
                : Optional.of(FindingKind.SLOW_WATCHERS
                        .finding(Severity.WARNING, "Watchers on " + Texts.name(member) + " are behind")
                        .addEvidence("at least " + count + " have not caught up for ten seconds"));
    }

    /**
     * Reports watchers that wait for a future revision. That requires a healthy member that is up to date, because
     * without a leader all members that respond may be behind.
     */
    private static Optional<Finding.Builder> futureWatches(ClusterReports cluster, MemberOverview member) {
        Vitals vitals = vitals(member);
        long revision = cluster.highest(Vitals::getRevision);
        boolean current = cluster.members().stream()
                .anyMatch(each -> each.getState() == MemberOverview.State.HEALTHY
                        && (each.getId() == cluster.leader()
                                || each.getReport().getAppliedIndex() >= cluster.highest(Vitals::getCommittedIndex)));
        if (!current || vitals.getAwaitedRevision() - 1 <= revision) {
            return Optional.empty();
        }
        String client = vitals.getFutureWatches().getDetail();
        return Optional.of(FindingKind.FUTURE_WATCHES
                .finding(Severity.WARNING, "Watchers on " + Texts.name(member) + " wait for a future revision")
                .addEvidence("the store is at revision " + revision + ", but "
                        + (client.isEmpty() ? "a client" : client) + " watches from " + vitals.getAwaitedRevision())
                .addEvidence("connections with such watchers: "
                        + vitals.getFutureWatches().getCount()));
    }

    private static Optional<Finding.Builder> expiredLeases(MemberOverview member) {
        Window minute = window(member, Windows.MINUTE_SECONDS);
        return minute.getExpiredLeases() < EXPIRED_LEASES_MIN
                ? Optional.empty()
                : Optional.of(FindingKind.EXPIRING_LEASES
                        .finding(Severity.NOTICE, "Many leases expire")
                        .addEvidence(minute.getExpiredLeases() + " expired" + during(minute)));
    }

    private static long calls(Window window) {
        return window.getReads().getCount()
                + window.getWrites().getCount()
                + window.getOthers().getCount()
                + sum(window.getFailuresList())
                + sum(window.getRejectionsList());
    }

    private static long sum(List<Tally> tallies) {
        return tallies.stream().mapToLong(Tally::getCount).sum();
    }

    private static List<String> lines(List<Tally> tallies) {
        return tallies.stream().limit(TALLIES_MAX).map(Texts::tally).toList();
    }

    static String during(Window window) {
        return " in the last " + Texts.duration(Duration.ofSeconds(window.getSeconds()));
    }
}
