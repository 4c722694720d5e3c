package dev.cairn.admin.diagnosis;

import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.Runbook;
import dev.cairn.proto.cairnpb.CompactionHash;
import dev.cairn.proto.cairnpb.Diagnosis.Detail;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.MemberData;
import dev.cairn.proto.cairnpb.MemberOverview;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BinaryOperator;

/**
 * The finding about members whose data differs. The members compare their current data all the time, and this class
 * reports their results. It compares only the hashes of compactions, which cover past revisions. The evidence shows no
 * hash, because a hash can reveal a short value. Stateless.
 */
final class DataRules {
    private DataRules() {}

    static List<Finding.Builder> findings(ClusterReports cluster, Detail detail) {
        Finding.Builder finding =
                FindingKind.DIFFERENT_DATA.finding(Severity.CRITICAL, "The members have different data");
        // A member that has stopped is known only from the reports of its peers.
        Map<Long, MemberData> newest = new LinkedHashMap<>();
        List<MemberOverview> members = cluster.members();
        for (MemberOverview member : members) {
            for (MemberData data : ClusterReports.vitals(member).getDataList()) {
                newest.merge(
                        data.getMember(),
                        data,
                        BinaryOperator.maxBy(Comparator.comparingLong(MemberData::getAppliedIndex)));
            }
        }
        Map<List<Long>, String> differences = new LinkedHashMap<>();
        members.forEach(member -> addReported(member, differences));
        for (int i = 0; i < members.size(); i++) {
            for (MemberOverview other : members.subList(i + 1, members.size())) {
                addCompacted(members.get(i), other, differences);
            }
        }
        if (differences.isEmpty()) {
            return List.of();
        }
        differences.forEach((pair, how) ->
                finding.addEvidence(name(cluster, pair.get(0)) + " and " + name(cluster, pair.get(1)) + " " + how));
        differences.keySet().stream().flatMap(List::stream).distinct().forEach(finding::addMembers);
        for (long id : finding.getMembersList()) {
            MemberData data = newest.get(id);
            if (data != null) {
                finding.addEvidence(name(cluster, id) + " has revision " + data.getRevision()
                        + (detail == Detail.PUBLIC ? "" : " with " + data.getKeys() + " keys")
                        + " after entry " + data.getAppliedIndex());
            }
        }
        stoppedAhead(cluster, newest.values())
                .ifPresent(id -> finding.setRunbook(Runbook.LOST_QUORUM.anchor())
                        .setAdvice("Keep the directory of " + name(cluster, id) + ": it has stopped, and has the newest"
                                + " data. If the others came back from older volumes, stop all members, and run 'etcdutl"
                                + " recover' on its directory. That loses what the others have written since."));
        return List.of(finding);
    }

    /** The member that has stopped for its other history, if its revision is above those of all others. */
    private static Optional<Long> stoppedAhead(ClusterReports cluster, Collection<MemberData> known) {
        return known.stream()
                .filter(data -> data.getForked() && !data.getOutdated())
                .filter(data -> known.stream()
                        .allMatch(other ->
                                other.getMember() == data.getMember() || other.getRevision() < data.getRevision()))
                .map(MemberData::getMember)
                .filter(id -> cluster.membersThat(member -> member.getId() == id && cluster.runs(member))
                        .isEmpty())
                .findAny();
    }

    private static void addReported(MemberOverview member, Map<List<Long>, String> differences) {
        for (MemberData peer : ClusterReports.vitals(member).getDataList()) {
            if (peer.getDiffersIndex() != 0) {
                differences.putIfAbsent(pair(member.getId(), peer.getMember()), describe(peer));
            }
        }
    }

    private static String describe(MemberData peer) {
        if (peer.getOutdated()) {
            return "differ from entry " + peer.getDiffersIndex() + " on: one has stopped because it is an older copy";
        }
        return peer.getForked()
                ? "have different histories at entry " + peer.getDiffersIndex()
                        + ", so each may hold writes that the other lacks"
                : "have different data after entry " + peer.getDiffersIndex();
    }

    /** Only the newest compaction that both have counts, because a snapshot may have ended an earlier difference. */
    private static void addCompacted(MemberOverview one, MemberOverview other, Map<List<Long>, String> differences) {
        CompactionHash newest = CompactionHash.getDefaultInstance();
        boolean differs = false;
        for (CompactionHash ours : ClusterReports.vitals(one).getCompactionHashesList()) {
            for (CompactionHash theirs : ClusterReports.vitals(other).getCompactionHashesList()) {
                if (ours.getRevision() == theirs.getRevision()
                        && ours.getPreviousRevision() == theirs.getPreviousRevision()
                        && ours.getRevision() > newest.getRevision()) {
                    newest = ours;
                    differs = ours.getHash() != theirs.getHash();
                }
            }
        }
        if (differs) {
            differences.putIfAbsent(
                    pair(one.getId(), other.getId()),
                    "had different past revisions in the compaction at revision " + newest.getRevision());
        }
    }

    private static List<Long> pair(long one, long other) {
        return List.of(Math.min(one, other), Math.max(one, other));
    }

    private static String name(ClusterReports cluster, long id) {
        return cluster.members().stream()
                .filter(member -> member.getId() == id)
                .map(Texts::name)
                .findFirst()
                .orElse(MemberIdentity.hex(id));
    }
}
