package dev.cairn.admin.diagnosis;

import dev.cairn.proto.cairnpb.Diagnosis.Detail;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.Resource;
import dev.cairn.proto.cairnpb.Tally;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.telemetry.logging.HumanBytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Findings about resources that are nearly used up, or that grow steadily towards their limit. Stateless. */
final class BoundRules {
    /**
     * The use at which to warn. A member starts to refuse a connection at 80 % of a budget, so the warning must come
     * earlier.
     */
    private static final int HIGH_PERCENT = 70;

    /**
     * The same limit for the heap, measured after a collection. It is higher, because a healthy member can fill much of
     * its heap with bounded buffers.
     */
    private static final int HIGH_HEAP_PERCENT = 85;

    /** Below this use, growth is not reported. Every member sees such growth while its clients connect. */
    private static final int GROWING_PERCENT_MIN = 5;

    /** The least steady growth in the number of watchers or leases that is reported. */
    private static final long COUNT_GROWTH_MIN = 500;

    /**
     * Growth is steady if each of this many parts of the period contributes at least half of its share. For example, a
     * growth of 600 is steady if each third adds at least 100. A single jump of 600 is not.
     */
    private static final int PARTS = 3;

    /** A steady growth over {@code steps} samples counts if it reaches the limit within {@code horizon}. */
    private record Period(int steps, Duration horizon) {
        Duration length() {
            return Trends.INTERVAL.multipliedBy(steps);
        }
    }

    /** The longer a growth has lasted, the further it is projected. */
    private static final List<Period> PERIODS = List.of(
            new Period(60, Duration.ofHours(24)),
            new Period(18, Duration.ofHours(2)),
            new Period(3, Duration.ofMinutes(10)));

    private BoundRules() {}

    static List<Finding.Builder> findings(ClusterReports cluster, Detail detail) {
        List<Finding.Builder> findings = new ArrayList<>();
        for (MemberOverview member : cluster.members()) {
            for (Resource resource : ClusterReports.vitals(member).getResourcesList()) {
                Bound.of(resource)
                        .filter(bound -> resource.getUsedCount() > 0)
                        .flatMap(bound -> resource.getLimit() > 0
                                ? runningOut(member, bound, resource, detail)
                                : growing(cluster, member, bound, resource))
                        .ifPresent(finding -> findings.add(
                                finding.addMembers(member.getId()).addAllEvidence(holders(cluster, member, resource))));
            }
            fileAgainstDisk(member, detail).ifPresent(findings::add);
        }
        return findings;
    }

    private static Optional<Finding.Builder> runningOut(
            MemberOverview member, Bound bound, Resource resource, Detail detail) {
        long used = resource.getUsed(resource.getUsedCount() - 1);
        long percent = Math.round(100.0 * used / resource.getLimit());
        // Other rules report a high use of disks and descriptors. For those, only the forecast counts here.
        boolean hasOwnLevel = bound == Bound.DISK || bound == Bound.DESCRIPTORS;
        boolean high = !hasOwnLevel && percent >= (bound == Bound.HEAP ? HIGH_HEAP_PERCENT : HIGH_PERCENT);
        Optional<String> forecast = percent < GROWING_PERCENT_MIN ? Optional.empty() : forecast(bound, resource, used);
        if (!high && forecast.isEmpty()) {
            return Optional.empty();
        }
        String amount =
                detail == Detail.PUBLIC ? "" : bound.text(used) + " of " + bound.text(resource.getLimit()) + ", ";
        Finding.Builder finding = (bound == Bound.DISK ? FindingKind.FULL_DISK : FindingKind.RUNNING_OUT)
                .finding(Severity.WARNING, "Member " + Texts.name(member) + " is running out of " + bound.title)
                .addEvidence("it uses " + amount + percent + " % of the limit");
        forecast.ifPresent(finding::addEvidence);
        return Optional.of(finding);
    }

    private static Optional<String> forecast(Bound bound, Resource resource, long used) {
        for (Period period : PERIODS) {
            long growth = steadyGrowth(resource, period);
            double seconds = (double) Math.max(0, resource.getLimit() - used)
                    * period.length().toSeconds()
                    / growth;
            if (growth > 0 && seconds <= period.horizon().toSeconds()) {
                return Optional.of("the use has grown by " + bound.text(growth) + " in "
                        + Texts.duration(period.length()) + "; at that pace it runs out in about "
                        + Texts.duration(Duration.ofSeconds((long) seconds)));
            }
        }
        return Optional.empty();
    }

    /**
     * Reports a possible leak of watchers or leases, whose numbers have no limit. All members have the same leases, so
     * those are reported only for the leader.
     */
    private static Optional<Finding.Builder> growing(
            ClusterReports cluster, MemberOverview member, Bound bound, Resource resource) {
        return PERIODS.stream()
                .filter(period -> bound != Bound.LEASES || member.getId() == cluster.leader())
                .filter(period -> steadyGrowth(resource, period) >= COUNT_GROWTH_MIN)
                .findFirst()
                .map(period -> FindingKind.STEADY_GROWTH
                        .finding(
                                period.equals(PERIODS.getLast())
                                                && steadyGrowth(resource, period) < 5 * COUNT_GROWTH_MIN
                                        ? Severity.NOTICE
                                        : Severity.WARNING,
                                "The " + bound.title + " of " + Texts.name(member) + " keep growing")
                        .addEvidence("it has " + resource.getUsed(resource.getUsedCount() - 1) + ", which is "
                                + steadyGrowth(resource, period) + " more than "
                                + Texts.duration(period.length()) + " ago"));
    }

    /**
     * The growth over the period. Returns 0 if the member has not run for the whole period, or if the growth was not
     * steady.
     */
    private static long steadyGrowth(Resource resource, Period period) {
        int first = resource.getUsedCount() - 1 - period.steps();
        if (first < 0) {
            return 0;
        }
        long growth = resource.getUsed(first + period.steps()) - resource.getUsed(first);
        int part = period.steps() / PARTS;
        for (int from = first; from < first + period.steps(); from += part) {
            if (2L * PARTS * (resource.getUsed(from + part) - resource.getUsed(from)) < growth) {
                return 0;
            }
        }
        return Math.max(0, growth);
    }

    /**
     * Names the clients that hold the most of a resource. For leases, the clients of all members count, because a lease
     * takes memory on every member.
     */
    private static List<String> holders(ClusterReports cluster, MemberOverview member, Resource resource) {
        Bound bound = Bound.of(resource).orElseThrow();
        boolean shared = bound == Bound.LEASES || bound == Bound.LEASE_MEMORY;
        return (shared ? cluster.members() : List.of(member))
                .stream()
                        .flatMap(each -> ClusterReports.vitals(each).getResourcesList().stream())
                        .filter(each -> each.getName().equals(resource.getName()))
                        .flatMap(each -> each.getHoldersList().stream())
                        .filter(holder -> holder.getCount() > 1)
                        .sorted(Comparator.comparingLong(Tally::getCount).reversed())
                        .limit(ClientRules.NAMED_MAX)
                        .map(holder -> (holder.getDetail().isEmpty() ? "one client" : holder.getDetail()) + " has "
                                + holder.getCount() + " " + holder.getText())
                        .toList();
    }

    /**
     * Reports a disk that would be full before the quota is reached. A full disk stops the member, while a full quota
     * only refuses writes.
     */
    private static Optional<Finding.Builder> fileAgainstDisk(MemberOverview member, Detail detail) {
        Vitals vitals = ClusterReports.vitals(member);
        long quota = member.getReport().getDbQuotaBytes();
        long room = vitals.getFileBytes() + vitals.getDiskFreeBytes();
        if (vitals.getResourcesCount() == 0 || vitals.getDiskBytes() == 0 || quota <= room) {
            return Optional.empty();
        }
        return Optional.of(FindingKind.FULL_DISK
                .finding(
                        vitals.getFileBytes() >= room / 2 ? Severity.WARNING : Severity.NOTICE,
                        "The disk of " + Texts.name(member) + " would be full before its quota is reached")
                .addMembers(member.getId())
                .addEvidence("its file has room to grow to " + HumanBytes.text(room)
                        + (detail == Detail.PUBLIC ? "" : ", and --quota-backend-bytes is " + HumanBytes.text(quota))));
    }
}
