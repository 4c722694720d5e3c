package dev.cairn.admin.diagnosis;

import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.MemberOverview.Obstacle;
import dev.cairn.proto.cairnpb.MemberOverview.State;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares the diagnoses of several endpoints, and merges them into one. Stateless. */
public final class Views {
    /**
     * The findings that a member makes about peers which do not answer it. They are wrong if the network is cut
     * instead.
     */
    private static final Set<String> OF_SILENCE =
            Set.of(FindingKind.MEMBER_DOWN.text(), FindingKind.MEMBER_STUCK.text());

    private Views() {}

    /** The endpoint with the most complete view. */
    public static String best(Map<String, Diagnosis> views) {
        return views.entrySet().stream()
                .max(Map.Entry.comparingByValue(Comparator.comparing((Diagnosis view) -> view.getLeader() != 0)
                        .thenComparingLong(view -> view.getMembersList().stream()
                                .filter(ClusterReports::responds)
                                .count())
                        .thenComparing(Diagnosis::getDetail)))
                .orElseThrow()
                .getKey();
    }

    /**
     * Merges the diagnoses, starting from the {@link #best} one.
     *
     * @param views the diagnosis of each endpoint; at least one
     * @param more the caller's own findings about the endpoints
     */
    public static Diagnosis merge(Map<String, Diagnosis> views, List<Finding> more) {
        Diagnosis best = views.get(best(views));
        if (best == null) {
            throw new IllegalArgumentException("no view");
        }
        List<Finding> findings = new ArrayList<>(more);
        if (views.values().stream().anyMatch(view -> !isSameCluster(best, view))) {
            Finding.Builder split = FindingKind.SEVERAL_CLUSTERS.finding(
                    Severity.CRITICAL, "The endpoints belong to different clusters");
            views.forEach((endpoint, view) -> split.addEvidence(endpoint + " is in "
                    + (isSameCluster(best, view) ? "the cluster shown below" : "another cluster") + ", of "
                    + view.getMembersList().stream().map(Texts::name).collect(Collectors.joining(", "))));
            findings.add(split.build());
        }
        List<Diagnosis> same = views.values().stream()
                .filter(view -> isSameCluster(best, view))
                .toList();
        Map<Long, MemberOverview> members = new LinkedHashMap<>();
        best.getMembersList().forEach(member -> members.put(member.getId(), member));
        findings.addAll(best.getFindingsList());
        // Each member compares only those whom it lists, so the best view may miss a difference.
        for (FindingKind kind : List.of(FindingKind.DIFFERENT_MEMBERSHIPS, FindingKind.DIFFERENT_DATA)) {
            Stream.concat(Stream.of(best), same.stream())
                    .flatMap(view -> view.getFindingsList().stream())
                    .filter(finding -> finding.getKind().equals(kind.text()))
                    .findFirst()
                    .ifPresent(findings::add);
        }
        views.forEach((endpoint, view) ->
                wrongAdvertisement(best, endpoint, view.getMember()).ifPresent(findings::add));
        for (Diagnosis view : same) {
            MemberOverview unseen = members.get(view.getMember());
            if (unseen != null && !ClusterReports.responds(unseen)) {
                addUnseen(best, view, unseen, findings);
                view.getMembersList().stream()
                        .filter(member -> member.getId() == view.getMember())
                        .forEach(member -> members.put(member.getId(), withName(best, member)));
            }
        }
        for (Diagnosis view : same) {
            view.getMembersList().stream()
                    .filter(member -> member.getObstacle() == Obstacle.CERTIFICATE)
                    .forEach(member -> blameCertificate(best, view.getMember(), member.getId(), findings));
        }
        return best.toBuilder()
                .clearFindings()
                .addAllFindings(Causes.related(Doctor.sorted(findings)))
                .clearMembers()
                .addAllMembers(members.values())
                .build();
    }

    /**
     * Corrects the findings for a member that responds to clients, but did not answer the member of the best view. It
     * is not down, so either its report was late or the network between the two is cut, unless the best view
     * knows another obstacle.
     */
    private static void addUnseen(Diagnosis best, Diagnosis view, MemberOverview unseen, Collection<Finding> findings) {
        long id = view.getMember();
        findings.removeIf(finding -> OF_SILENCE.contains(finding.getKind())
                && finding.getMembersList().equals(List.of(id)));
        // The member has accepted the connection and follows the same leader, so its report was only late.
        boolean late = unseen.getTimedOut() && view.getLeader() != 0 && view.getLeader() == best.getLeader();
        if (late) {
            Finding.Builder notice = FindingKind.MEMBER_STUCK
                    .finding(Severity.NOTICE, "Member " + name(best, id) + " was late with its report")
                    .addMembers(id)
                    .addEvidence("it responds to clients and follows the leader, but took more than two seconds to"
                            + " answer " + name(best, best.getMember()));
            if (hasFailingDns(best) || hasFailingDns(view)) {
                notice.setAdvice(NameRules.DNS_FIRST);
            }
            findings.add(notice.build());
        } else if (unseen.getObstacle() == Obstacle.NONE
                && findings.stream()
                        .noneMatch(finding -> isAbout(finding, FindingKind.NETWORK_CUT, List.of(id))
                                || (isAbout(finding, FindingKind.WRONG_ADDRESS, List.of(id))
                                        && unseen.getState() == State.UNKNOWN))) {
            findings.add(FindingKind.NETWORK_CUT
                    .finding(
                            Severity.WARNING,
                            "The network between " + name(best, best.getMember()) + " and " + name(best, id)
                                    + " is cut")
                    .addMembers(best.getMember())
                    .addMembers(id)
                    .addEvidence(name(best, id) + " responds to clients, but not on its peer URLs")
                    .addEvidence(view.getLeader() == 0 ? "it knows no leader" : "it knows a leader")
                    .build());
        }
        view.getFindingsList().stream()
                .filter(finding -> finding.getMembersList().equals(List.of(id)))
                .filter(finding -> !finding.getKind().equals(FindingKind.NO_LEADER.text()))
                .map(finding -> withNames(best, finding))
                .forEach(findings::add);
    }

    /** Corrects a cut network between two members. Only the view of the one that dials knows why the link fails. */
    private static void blameCertificate(Diagnosis best, long from, long to, List<Finding> findings) {
        List<Finding> cuts = findings.stream()
                .filter(finding -> isAbout(finding, FindingKind.NETWORK_CUT, List.of(from, to)))
                .toList();
        if (findings.removeAll(cuts)
                && findings.stream()
                        .noneMatch(finding -> isAbout(finding, FindingKind.REFUSED_CERTIFICATE, List.of(to)))) {
            findings.add(MemberRules.refusedCertificate(name(best, to), name(best, from))
                    .addMembers(to)
                    .addAllEvidence(cuts.getFirst().getEvidenceList())
                    .build());
        }
    }

    private static boolean isAbout(Finding finding, FindingKind kind, List<Long> members) {
        return finding.getKind().equals(kind.text()) && finding.getMembersList().containsAll(members);
    }

    private static MemberOverview withName(Diagnosis best, MemberOverview member) {
        return member.toBuilder().setName(withNames(best, member.getName())).build();
    }

    private static Finding withNames(Diagnosis best, Finding finding) {
        Finding.Builder named = finding.toBuilder()
                .setSummary(withNames(best, finding.getSummary()))
                .clearEvidence();
        finding.getEvidenceList().forEach(line -> named.addEvidence(withNames(best, line)));
        return named.build();
    }

    /** Replaces the IDs in a text of an anonymous view. The doctor logs in only for the best view. */
    private static String withNames(Diagnosis best, String text) {
        String named = text;
        for (MemberOverview member : best.getMembersList()) {
            named = named.replaceAll(
                    "\\b" + MemberIdentity.hex(member.getId()) + "\\b", Matcher.quoteReplacement(Texts.name(member)));
        }
        return named;
    }

    private static boolean hasFailingDns(Diagnosis view) {
        return view.getFindingsList().stream()
                .anyMatch(finding -> finding.getKind().equals(FindingKind.FAILING_DNS.text())
                        && finding.getMembersList().contains(view.getMember()));
    }

    /** Compares what the members advertise with the endpoint at which this one was reached. */
    private static Optional<Finding> wrongAdvertisement(Diagnosis best, String endpoint, long reached) {
        String address = endpoint.replaceFirst("^\\w+://", "");
        List<String> own = best.getMembersList().stream()
                .filter(member -> member.getId() == reached)
                .flatMap(member -> member.getClientUrlsList().stream())
                .toList();
        if (own.isEmpty() || own.stream().anyMatch(url -> url.endsWith("://" + address))) {
            return Optional.empty();
        }
        boolean isOfAnother = best.getMembersList().stream()
                .flatMap(member -> member.getClientUrlsList().stream())
                .anyMatch(url -> url.endsWith("://" + address));
        boolean isHidden = own.stream().allMatch(Addresses::isLocalOnly)
                && !Addresses.isLocalOnly(address)
                && !endpoint.matches("unixs?:.*");
        if (!isOfAnother && !isHidden) {
            return Optional.empty();
        }
        return Optional.of(FindingKind.WRONG_ADDRESS
                .finding(Severity.WARNING, "Member " + name(best, reached) + " is not where the member list says")
                .addMembers(reached)
                .addEvidence("it was reached at " + endpoint + ", but advertises " + String.join(",", own))
                .addEvidence(isOfAnother ? "another member advertises that endpoint" : "other machines cannot use that")
                .build());
    }

    /** The name of a member, or its ID if the view has no name for it. */
    public static String name(Diagnosis view, long id) {
        return view.getMembersList().stream()
                .filter(member -> member.getId() == id)
                .map(Texts::name)
                .findAny()
                .orElse(Texts.name(id, ""));
    }

    /**
     * Whether two diagnoses describe one cluster. Cluster IDs cannot show that: clusters that were created from one
     * manifest share their ID, and so do a forced cluster and its former peers. So this compares members, their
     * processes and their leaders.
     */
    private static boolean isSameCluster(Diagnosis one, Diagnosis other) {
        boolean shared = false;
        for (MemberOverview here : one.getMembersList()) {
            for (MemberOverview there : other.getMembersList()) {
                if (here.getId() == there.getId()) {
                    shared = true;
                    if (here.getInstance() != 0
                            && there.getInstance() != 0
                            && here.getInstance() != there.getInstance()) {
                        return false;
                    }
                }
            }
        }
        boolean bothLed = one.getLeader() != 0 && other.getLeader() != 0;
        return shared && (!bothLed || (has(one, other.getLeader()) && has(other, one.getLeader())));
    }

    public static boolean has(Diagnosis view, long id) {
        return view.getMembersList().stream().anyMatch(member -> member.getId() == id);
    }
}
