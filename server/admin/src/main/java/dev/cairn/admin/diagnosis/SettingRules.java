package dev.cairn.admin.diagnosis;

import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.Diagnosis.Detail;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.FlagValue;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.PeerLink;
import dev.cairn.proto.cairnpb.Tally;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.proto.cairnpb.Window;
import dev.cairn.proto.cairnpb.WrongAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** Findings from comparing the members' settings, versions and addresses. Stateless. */
final class SettingRules {
    // Compaction is too early if this many calls in a minute, and this share of all reads, ask for compacted revisions.
    private static final long COMPACTED_CALLS_MIN = 10;
    private static final long COMPACTED_PERCENT_MIN = 10;

    private SettingRules() {}

    /** A caller without a login learns only that settings differ. Nobody learns the fingerprint of a key. */
    static List<Finding.Builder> findings(ClusterReports cluster, Detail detail) {
        List<Finding.Builder> findings = new ArrayList<>();
        for (SharedSetting setting : SharedSetting.values()) {
            Map<String, List<MemberOverview>> groups =
                    groups(cluster, member -> valueOf(setting, ClusterReports.vitals(member)));
            if (groups.size() > 1) {
                findings.add(difference(setting, groups, detail));
            }
        }
        Map<String, List<MemberOverview>> versions =
                groups(cluster, SettingRules::version); // A replica beside voters that all run etcd is meant to stay.
        if (cluster.membersThat(member -> !member.getLearner() && member.hasReport())
                .isEmpty()) {
            versions.values().removeIf(group -> group.stream().allMatch(MemberOverview::hasReport));
        }
        if (versions.size() > 1) {
            findings.add(FindingKind.DIFFERENT_VERSIONS
                    .finding(Severity.NOTICE, "The members run different versions")
                    .addAllEvidence(facts(versions, UnaryOperator.identity())));
        }
        for (MemberOverview member : cluster.members()) {
            cluster.linksTo(member)
                    .filter(PeerLink::getMoved)
                    .findFirst()
                    .ifPresent(link -> findings.add(moved(member, link, detail)));
            ClusterReports.vitals(member).getWrongAddressesList().stream()
                    .filter(address -> !address.getOfPeers() || isUnreached(cluster, member))
                    .forEach(address -> findings.add(wrongAddress(member, address, detail)));
        }
        sharedClientUrls(cluster).forEach(findings::add);
        earlyCompaction(cluster, detail).ifPresent(findings::add);
        return findings;
    }

    private static Optional<Finding.Builder> earlyCompaction(ClusterReports cluster, Detail detail) {
        List<Window> minutes = cluster.members().stream()
                .map(member -> ClusterReports.window(member, Windows.MINUTE_SECONDS))
                .toList();
        long refused = minutes.stream()
                .flatMap(minute -> minute.getRejectionsList().stream())
                .filter(rejection -> rejection.getText().equals(EtcdError.COMPACTED.message()))
                .mapToLong(Tally::getCount)
                .sum();
        long reads = refused
                + minutes.stream()
                        .mapToLong(minute -> minute.getReads().getCount())
                        .sum();
        if (refused < COMPACTED_CALLS_MIN || 100 * refused < COMPACTED_PERCENT_MIN * reads) {
            return Optional.empty();
        }
        Finding.Builder finding = FindingKind.EARLY_COMPACTION
                .finding(Severity.WARNING, "History is compacted while clients still need it")
                .addEvidence(refused + " of " + reads + " reads in the last minute asked for a compacted revision");
        cluster.member(cluster.leader())
                .map(leader -> valueOf(SharedSetting.AUTO_COMPACTION_RETENTION, ClusterReports.vitals(leader)))
                .filter(retention -> !retention.isEmpty() && detail != Detail.PUBLIC)
                .ifPresent(retention -> finding.addEvidence(
                        retention.equals("0")
                                ? "the leader does not compact by itself, so a client does"
                                : "the leader has --auto-compaction-retention=" + retention));
        return Optional.of(finding);
    }

    private static String version(MemberOverview member) {
        if (!ClusterReports.responds(member)) {
            return "";
        }
        return member.hasReport() ? member.getReport().getRelease() : "etcd " + member.getVersion();
    }

    /** Groups the members by a value. Members whose value is empty are left out. */
    private static Map<String, List<MemberOverview>> groups(
            ClusterReports cluster, Function<MemberOverview, String> value) {
        return cluster.members().stream()
                .filter(member -> !value.apply(member).isEmpty())
                .collect(Collectors.groupingBy(value, LinkedHashMap::new, Collectors.toList()));
    }

    private static Finding.Builder difference(
            SharedSetting setting, Map<String, List<MemberOverview>> groups, Detail detail) {
        Severity severity = setting.effect.isEmpty() ? Severity.NOTICE : Severity.WARNING;
        if (detail == Detail.PUBLIC) {
            return FindingKind.DIFFERENT_SETTINGS
                    .finding(severity, "The members have different settings")
                    .addEvidence("log in to see which");
        }
        List<String> values = List.copyOf(groups.keySet());
        UnaryOperator<String> shown = value -> setting == SharedSetting.AUTH_TOKEN && value.contains(" ")
                ? value.substring(0, value.indexOf(' ')) + " with key " + (values.indexOf(value) + 1)
                : value;
        Finding.Builder finding = FindingKind.DIFFERENT_SETTINGS
                .finding(severity, "The members differ in --" + setting.flag())
                .addAllEvidence(facts(groups, shown));
        return setting.effect.isEmpty() ? finding : finding.addEvidence(setting.effect);
    }

    private static List<String> facts(Map<String, List<MemberOverview>> groups, UnaryOperator<String> shown) {
        return groups.entrySet().stream()
                .map(group -> names(group.getValue()) + ": " + shown.apply(group.getKey()))
                .toList();
    }

    private static String names(List<MemberOverview> members) {
        return members.stream().map(Texts::name).collect(Collectors.joining(", "));
    }

    /**
     * Whether another member cannot reach this one. A mismatch of peer URLs is reported only then, because working
     * links prove that the URLs are usable.
     */
    private static boolean isUnreached(ClusterReports cluster, MemberOverview member) {
        return cluster.linksTo(member).anyMatch(ClusterReports::isBroken);
    }

    private static Finding.Builder moved(MemberOverview member, PeerLink link, Detail detail) {
        return FindingKind.WRONG_ADDRESS
                .finding(
                        Severity.WARNING,
                        "Member " + Texts.name(member) + " advertises another peer URL than the cluster has for it")
                .addMembers(member.getId())
                .addEvidence("it runs and calls its peers, but their calls to it fail")
                .addEvidence(detail == Detail.PUBLIC ? "log in to see the URLs" : link.getError())
                .setAdvice("If the member has moved, register its new URL with etcdctl member update. Otherwise correct"
                        + " its --initial-advertise-peer-urls and --listen-peer-urls, and restart it.");
    }

    private static Finding.Builder wrongAddress(MemberOverview member, WrongAddress address, Detail detail) {
        String kind = address.getOfPeers() ? "peer" : "client";
        return FindingKind.WRONG_ADDRESS
                .finding(
                        address.getOfPeers() || address.getCertain() ? Severity.WARNING : Severity.NOTICE,
                        "Member " + Texts.name(member) + " does not listen on its advertised " + kind + " URL")
                .addMembers(member.getId())
                .addEvidence(detail == Detail.PUBLIC ? "log in to see the URLs" : address.getDetail());
    }

    /**
     * Reports members that advertise the same client URL. That is only a notice if the URL may be a load balancer's. A
     * loopback address cannot be one, and is most likely a default that nobody changed.
     */
    private static List<Finding.Builder> sharedClientUrls(ClusterReports cluster) {
        return groups(cluster, member -> String.join(",", member.getClientUrlsList())).entrySet().stream()
                .filter(group -> group.getValue().size() > 1)
                .map(group -> FindingKind.WRONG_ADDRESS
                        .finding(
                                Addresses.isLocalOnly(group.getKey()) ? Severity.WARNING : Severity.NOTICE,
                                "Several members advertise the same client URL")
                        .addEvidence(names(group.getValue()) + ": " + group.getKey())
                        .addEvidence("clients that take their endpoints from the member list miss a member"))
                .toList();
    }

    /** Empty if the member has not reported the setting. */
    static String valueOf(SharedSetting setting, Vitals vitals) {
        return vitals.getSettingsList().stream()
                .filter(each -> each.getFlag().equals(setting.flag()))
                .map(FlagValue::getValue)
                .findFirst()
                .orElse("");
    }
}
