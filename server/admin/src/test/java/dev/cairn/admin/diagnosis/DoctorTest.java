package dev.cairn.admin.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.incident.Incident;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.BackupStatus;
import dev.cairn.proto.cairnpb.CertificateExpiry;
import dev.cairn.proto.cairnpb.ClientLoad;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.cairnpb.Diagnosis.Detail;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.Latency;
import dev.cairn.proto.cairnpb.MemberData;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.MemberOverview.State;
import dev.cairn.proto.cairnpb.MemberReport;
import dev.cairn.proto.cairnpb.PeerLink;
import dev.cairn.proto.cairnpb.Tally;
import dev.cairn.proto.cairnpb.UsageResponse;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.proto.cairnpb.Window;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Each test changes the reports of three healthy members, of which the first leads and asks. */
class DoctorTest {
    private static final long NOW_SECONDS = 1_800_000_000;
    private static final long DAY_SECONDS = 86_400;

    private final List<MemberOverview.Builder> rows = new ArrayList<>(List.of(healthy(1), healthy(2), healthy(3)));
    private final UsageResponse.Builder usage = UsageResponse.newBuilder();

    private static MemberOverview.Builder healthy(long id) {
        MemberOverview.Builder row = MemberOverview.newBuilder()
                .setId(id)
                .setName("member" + id)
                .setVersion("3.7.0")
                .addClientUrls("http://127.0.0." + id + ":2379");
        row.getReportBuilder()
                .setId(id)
                .setRelease("Cairn 0.1.0")
                .setAppliedIndex(100)
                .setDbBytesInUse(1_000_000)
                .setDbQuotaBytes(100_000_000)
                .getVitalsBuilder()
                .setTimeMillis(1000 * NOW_SECONDS)
                .setUptimeMillis(60_000)
                .setLeader(1)
                .setTerm(2)
                .setCommittedIndex(100)
                .setEarlierCommittedIndex(90)
                .setRevision(50)
                .setDiskBytes(100_000_000_000L)
                .setDiskFreeBytes(50_000_000_000L);
        return row;
    }

    private MemberOverview.Builder row(int id) {
        return rows.get(id - 1);
    }

    private MemberReport.Builder report(int id) {
        return row(id).getReportBuilder();
    }

    private Vitals.Builder vitals(int id) {
        return report(id).getVitalsBuilder();
    }

    private MemberOverview.Builder silence(int id) {
        return row(id).clearReport().clearVersion().setError("127.0.0.9:2380: connection refused");
    }

    private Diagnosis diagnose(Detail detail) {
        return Doctor.diagnose(
                1, rows.stream().map(MemberOverview.Builder::build).toList(), usage.build(), detail);
    }

    private List<String> kinds() {
        return diagnose(Detail.ROOT).getFindingsList().stream()
                .map(Finding::getKind)
                .toList();
    }

    private List<State> states() {
        return diagnose(Detail.ROOT).getMembersList().stream()
                .map(MemberOverview::getState)
                .toList();
    }

    /** Returns the text of the only finding. */
    private String only(String kind, Severity severity) {
        Diagnosis diagnosis = diagnose(Detail.ROOT);
        assertThat(kinds()).containsExactly(kind);
        assertThat(DiagnosisText.worst(diagnosis)).isEqualTo(severity);
        assertThat(diagnosis.getFindings(0).getEvidenceList()).isNotEmpty();
        return DiagnosisText.of(diagnosis);
    }

    @Test
    void shouldFindNothingInAHealthyCluster() {
        assertThat(DiagnosisText.of(diagnose(Detail.ROOT))).isEqualTo("No action is needed.\n\n");
        assertThat(states()).containsOnly(State.HEALTHY);
    }

    @Test
    void shouldTellWhyAMemberIsSilent() {
        silence(3);
        assertThat(only("member-down", Severity.WARNING))
                .contains("member3 is down", "connection refused", "one more voter", "runbooks.md#member-down");
        row(3).setTimedOut(true);
        assertThat(only("member-stuck", Severity.WARNING)).contains("frozen");
        row(3).setUnstarted(true);
        assertThat(only("member-down", Severity.WARNING)).contains("never started");
        row(3).setRepairing(true);
        assertThat(only("member-repairing", Severity.WARNING)).contains("#damaged-member");
    }

    @Test
    void shouldPutALostQuorumFirstEvenWhileAFollowerBelievesInItsLeader() {
        silence(2);
        silence(3);
        vitals(1).setLeader(2);
        rows.add(healthy(4).setLearner(true).clearReport());
        assertThat(kinds()).containsExactly("no-leader", "member-down", "member-down", "different-versions");
        assertThat(DiagnosisText.of(diagnose(Detail.ROOT))).contains("the quorum is lost", "1 of 3 voters");
    }

    @Test
    void shouldTellAnElectionFromAMemberThatIsCutOff() {
        vitals(2).setLeader(0);
        assertThat(only("member-cut-off", Severity.WARNING)).contains("member2", "others follow member1");
        vitals(1).setLeader(0);
        vitals(3).setLeader(0);
        assertThat(only("no-leader", Severity.CRITICAL)).contains("although a majority responds");
    }

    @Test
    void shouldNotSendALeaderThatHasSteppedDownToLookForItself() {
        vitals(1).setLeader(0);
        assertThat(only("member-cut-off", Severity.WARNING))
                .contains("Member member1 has stepped down")
                .doesNotContain("between it and the leader");
    }

    @Test
    void shouldNameDnsAsTheCauseOfAMissingLeader() {
        vitals(1)
                .addLookupsBuilder()
                .setName("b.test")
                .setMillis(5000)
                .setSlow(true)
                .setMember(2);
        assertThat(only("failing-dns", Severity.NOTICE)).contains("b.test to reach member2 has taken 5 s");
        assertThat(diagnose(Detail.PUBLIC).toString()).contains("failing-dns").doesNotContain("b.test");

        vitals(1).setLeader(0);
        vitals(3).setLeader(0);
        silence(2).setTimedOut(true);
        assertThat(kinds()).containsExactly("failing-dns", "no-leader", "member-stuck");
        assertThat(DiagnosisText.of(diagnose(Detail.ROOT)))
                .contains("likely cause: DNS lookups are slow on member1", "Mend DNS first")
                .doesNotContain("Check its log, disk");
    }

    @Test
    void shouldKeepALeaderThatCouldNotBeAskedForLackOfAnAddress() {
        vitals(1).setLeader(2).addLookupsBuilder().setError("no such host").setMember(2);
        silence(2);
        silence(3);
        assertThat(kinds()).contains("failing-dns").doesNotContain("no-leader");

        vitals(1).setLeader(0);
        assertThat(kinds()).contains("no-leader");
    }

    @Test
    void shouldBlameNeitherDiskNorNetworkForAReportThatDnsDelays() {
        vitals(1).addLookupsBuilder().setMillis(5000).setSlow(true).setMember(2);
        vitals(1).addLinksBuilder().setMember(2).setActive(true).setRoundTripMicros(1_500_000);
        silence(2).setTimedOut(true);
        Diagnosis ofSecond = Diagnosis.newBuilder()
                .setMember(2)
                .setLeader(1)
                .addMembers(healthy(1).clearVersion())
                .addMembers(healthy(2))
                .build();

        Diagnosis merged =
                Views.merge(Map.of("127.0.0.1:2379", diagnose(Detail.ROOT), "127.0.0.2:2379", ofSecond), List.of());

        assertThat(DiagnosisText.of(merged))
                .contains("failing-dns", "late with its report")
                .doesNotContain("disk", "slow-network");
    }

    @Test
    void shouldTellHowConfirmedMembershipsDiffer() {
        rows.forEach(row -> row.addConfirmedMembershipBuilder().setId(1));
        row(2).addConfirmedMembershipBuilder().setId(0xab).addPeerUrls("http://old.test:2380");

        assertThat(only("different-memberships", Severity.CRITICAL))
                .doesNotContain("a quorum of 2")
                .contains("member2 has 2 members", "member2 has voter ab at http://old.test:2380");
        assertThat(diagnose(Detail.PUBLIC).toString()).contains("voter ab").doesNotContain("old.test");
    }

    @Test
    void shouldCompareMembershipsWithoutALeaderOnlyAtTheSameIndex() {
        for (int id = 1; id <= 3; id++) {
            vitals(id).setLeader(0).addMembershipBuilder().setId(1).setLearner(id == 3);
        }
        assertThat(kinds()).as("while entries are applied").containsExactly("no-leader");
        vitals(1).setEarlierCommittedIndex(100);
        vitals(3).setEarlierCommittedIndex(100);
        assertThat(kinds()).containsExactly("different-memberships", "no-leader");
        report(3).setAppliedIndex(99).getVitalsBuilder().setCommittedIndex(99).setEarlierCommittedIndex(99);
        assertThat(kinds()).as("with a member that lags").containsExactly("no-leader");
    }

    private MemberData.Builder data(int reporter, int member, long index, long keys) {
        return vitals(reporter)
                .addDataBuilder()
                .setMember(member)
                .setAppliedIndex(index)
                .setRevision(index - 10)
                .setKeys(keys);
    }

    @Test
    void shouldSayWhatEachSideHoldsAlsoIfItHasStopped() {
        data(1, 1, 300, 40);
        data(1, 2, 290, 35);
        data(2, 2, 301, 41);
        assertThat(kinds()).as("writes in flight").isEmpty();

        data(1, 3, 80, 20).setDiffersIndex(52).setForked(true);
        data(2, 3, 80, 20).setDiffersIndex(290);
        silence(3);
        assertThat(diagnose(Detail.ROOT).getFindings(0).getEvidenceList())
                .containsExactly(
                        "member1 and member3 have different histories at entry 52, so each may hold writes that the other lacks",
                        "member2 and member3 have different data after entry 290",
                        "member1 has revision 290 with 40 keys after entry 300",
                        "member3 has revision 70 with 20 keys after entry 80",
                        "member2 has revision 291 with 41 keys after entry 301");
        assertThat(diagnose(Detail.PUBLIC).toString())
                .contains("revision 70")
                .doesNotContain("20 keys", "etcdutl recover");
    }

    @Test
    void shouldLeadToARecoveryIfTheMemberThatHasStoppedHasTheNewestData() {
        data(1, 1, 60, 10);
        data(1, 3, 65, 15).setDiffersIndex(52).setForked(true);
        silence(3);
        assertThat(diagnose(Detail.ROOT).getFindings(0).getAdvice())
                .startsWith("Keep the directory of member3: it has stopped, and has the newest data.")
                .contains("etcdutl recover");
    }

    @Test
    void shouldSayWhyAForcedMemberHasNoLeader() {
        silence(2);
        silence(3);
        vitals(1).setLeader(0);
        assertThat(diagnose(Detail.ROOT).toString()).contains("no-leader").doesNotContain("--force-new-cluster");
        vitals(1)
                .clearSettings()
                .addSettingsBuilder()
                .setFlag("force-new-cluster")
                .setValue("true");
        assertThat(diagnose(Detail.ROOT).toString()).contains("member1 has --force-new-cluster, which acts only once");
    }

    @Test
    void shouldCompareHashesOfTheSameCompactionAndShowNone() {
        vitals(1)
                .addCompactionHashesBuilder()
                .setRevision(40)
                .setPreviousRevision(20)
                .setHash(4711);
        var other = vitals(2)
                .addCompactionHashesBuilder()
                .setRevision(40)
                .setPreviousRevision(30)
                .setHash(4712);
        assertThat(kinds()).isEmpty();
        other.setPreviousRevision(20);
        assertThat(only("different-data", Severity.CRITICAL)).contains("compaction at revision 40");

        assertThat(diagnose(Detail.USER).toString()).doesNotContain("4711");
    }

    @Test
    void shouldNotCallAMemberDownThatACertificateOrASplitKeepsAway() {
        silence(3).setObstacle(MemberOverview.Obstacle.OTHER_CLUSTER);
        assertThat(only("split-cluster", Severity.CRITICAL)).contains("in the place of member3");
        row(3).setObstacle(MemberOverview.Obstacle.CERTIFICATE);
        assertThat(only("refused-certificate", Severity.WARNING)).doesNotContain("replace");
        silence(2).setObstacle(MemberOverview.Obstacle.CERTIFICATE);
        vitals(1).setLeader(2);
        assertThat(kinds()).as("older connections still work").containsOnly("refused-certificate");
        vitals(1).setLeader(0);
        assertThat(DiagnosisText.of(diagnose(Detail.ROOT)))
                .contains("[no-leader]", "likely cause: Member member2 runs")
                .doesNotContain("Recover", "replace");
    }

    @Test
    void shouldNotCallANetworkCutIfAnotherViewKnowsOfARefusedCertificate() {
        link(2, 3).setRefused(true).setError("x509: wrong name");
        Diagnosis ofFirst = diagnose(Detail.ROOT);
        silence(3).setObstacle(MemberOverview.Obstacle.CERTIFICATE);
        Diagnosis ofSecond = diagnose(Detail.PUBLIC).toBuilder().setMember(2).build();

        assertThat(DiagnosisText.of(
                        Views.merge(Map.of("127.0.0.1:2379", ofFirst, "127.0.0.2:2379", ofSecond), List.of())))
                .contains("member3 runs, but a certificate keeps it apart from member2", "x509: wrong name")
                .doesNotContain("network-cut");
    }

    @Test
    void shouldNameAWaitingMemberAsTheServingOnesDo() {
        long id = 0xd4a702d5edeedb63L;
        row(3).setId(id);
        vitals(3).setFilesDeleted(true);
        Diagnosis ofThird =
                diagnose(Detail.PUBLIC).toBuilder().setMember(id).setLeader(0).build();
        silence(3);

        Diagnosis merged =
                Views.merge(Map.of("127.0.0.1:2379", diagnose(Detail.ROOT), "127.0.0.3:2379", ofThird), List.of());
        assertThat(merged.toString()).contains("files-deleted").doesNotContain(Long.toHexString(id));
    }

    @Test
    void shouldNeedNoActionForTokensThatExpire() {
        minute(2)
                .addRejectionsBuilder()
                .setText(EtcdError.INVALID_AUTH_TOKEN.message())
                .setCount(50);
        only("rejected-requests", Severity.NOTICE);
    }

    @Test
    void shouldNameAFailingClientOnlyToRootAndNotRepeatAnOutage() {
        var client = vitals(2).addFailingClientsBuilder().setClient("job").setOfOutage(true);
        client.getFailuresBuilder().setCount(71).setDetail("/secret");
        assertThat(only("failing-clients", Severity.WARNING)).contains("job got 71 x", "/secret");
        assertThat(diagnose(Detail.USER).toString()).contains("failing-clients").doesNotContain("job", "/secret");
        minute(2).addFailuresBuilder().setCount(71);
        only("failing-requests", Severity.CRITICAL);
    }

    @Test
    void shouldBelieveTheHighestTerm() {
        vitals(3).setLeader(3).setTerm(3);
        assertThat(diagnose(Detail.ROOT).getLeader()).isEqualTo(3);
    }

    @Test
    void shouldFindMembersThatAreBehindOrStalled() {
        report(2).setAppliedIndex(90);
        assertThat(kinds()).isEmpty();
        report(2).setAppliedIndex(89);
        assertThat(only("member-behind", Severity.WARNING)).contains("89 of 100");
        vitals(2).setStall("etcd-apply has made no progress for 5s");
        assertThat(only("member-stuck", Severity.WARNING)).contains("etcd-apply");
    }

    @Test
    void shouldConcludeNothingFromWhatEtcdAndEarlierReleasesDoNotTell() {
        row(2).clearReport();
        report(3).clearVitals();
        vitals(1).setLeader(2);
        assertThat(kinds()).containsExactly("different-versions");
        assertThat(states()).containsExactly(State.HEALTHY, State.UNKNOWN, State.UNKNOWN);
        report(3).setAppliedIndex(1);
        assertThat(kinds()).containsExactly("member-behind", "different-versions");
    }

    @Test
    void shouldAllowTheElectionsOfARollingRestart() {
        vitals(2).setElections(3);
        assertThat(kinds()).isEmpty();
        vitals(2).setElections(4);
        assertThat(only("frequent-elections", Severity.WARNING)).contains("4 times");
    }

    @Test
    void shouldTellASlowDiskFromOneSlowSync() {
        vitals(2).getSyncsBuilder().setCount(1).setP50Micros(384_000).setP99Micros(509_000);
        assertThat(kinds()).isEmpty();
        vitals(2).getSyncsBuilder().setCount(3);
        assertThat(only("slow-disk", Severity.WARNING)).contains("member2", "p50 384 ms");
        vitals(2).getSyncsBuilder().setCount(50).setP50Micros(1000).setP99Micros(900_000);
        assertThat(kinds()).containsExactly("slow-disk");
    }

    @Test
    void shouldSayWhoFillsTheStore() {
        usage.addGroupsBuilder()
                .setPrefix(ByteString.copyFromUtf8("/jobs\n/"))
                .setKeys(7)
                .setBytes(2_000_000)
                .setHistoryBytes(70_000_000);
        report(2).setDbBytesInUse(79_000_000);
        assertThat(kinds()).isEmpty();
        report(2).setDbBytesInUse(80_000_000);
        assertThat(only("low-space", Severity.WARNING))
                .contains("member2 uses 80 MB of 100 MB (80 %)", "/jobs%0A/: 2.0 MB in 7 keys, and 70 MB of history")
                .contains("there has never been one", "--auto-compaction-retention is not set");
        vitals(1).addAlarmsBuilder().setMember(9).setType("NOSPACE");
        assertThat(only("nospace", Severity.CRITICAL)).contains("9, which is no longer a member", "/jobs");
    }

    @Test
    void shouldTakeAlarmsFromTheMemberThatHasAppliedMost() {
        vitals(1).addAlarmsBuilder().setMember(3).setType("CORRUPT");
        assertThat(only("corrupt", Severity.CRITICAL)).contains("names member3");
        report(2).setAppliedIndex(101);
        assertThat(kinds()).isEmpty();
    }

    @Test
    void shouldWarnOfADiskThatIsLowBothInBytesAndInShare() {
        vitals(3).setDiskFreeBytes(3_000_000_000L);
        vitals(2).setDiskFreeBytes(1_000_000_000L).setDiskBytes(2_000_000_000L);
        assertThat(kinds()).isEmpty();
        vitals(3).setDiskFreeBytes(1_000_000_000L);
        assertThat(only("full-disk", Severity.WARNING)).contains("member3", "1.0 GB of 100 GB (1 %)");
        vitals(3).setDiskFreeBytes(0);
        only("full-disk", Severity.CRITICAL);
    }

    @Test
    void shouldMissCompactionOnlyIfNeitherTheLeaderNorAClientCompacts() {
        vitals(1).setRevision(5000);
        assertThat(only("no-compaction", Severity.NOTICE)).contains("No action is needed", "5000 revisions");
        vitals(1).setRevision(2_000_000).setCompactRevision(10).setUncompactedMillis(300_000);
        assertThat(kinds()).isEmpty();
        vitals(2).setUncompactedMillis(3 * 3_600_000).setAutoCompaction(true);
        assertThat(only("no-compaction", Severity.WARNING)).contains("3 h");
        vitals(1).setAutoCompaction(true);
        assertThat(kinds()).isEmpty();
    }

    @Test
    void shouldJudgeBackupsByTheLeader() {
        report(2).getBackupsBuilder().setIntervalSeconds(3600).setLastSuccessSeconds(1);
        report(3).getBackupsBuilder();
        assertThat(only("stale-backups", Severity.WARNING)).contains("the leader member1 has not");
        BackupStatus.Builder backups = report(1).getBackupsBuilder().setIntervalSeconds(3600);
        assertThat(kinds()).isEmpty();
        backups.setLastSuccessSeconds(NOW_SECONDS - 7000);
        assertThat(kinds()).isEmpty();
        backups.setLastSuccessSeconds(NOW_SECONDS - 3 * DAY_SECONDS);
        assertThat(only("stale-backups", Severity.WARNING)).contains("3 days; one is due every 60 min");
        backups.setLastSuccessSeconds(NOW_SECONDS).setUploadWindowSeconds(60).setUploadAgeSeconds(600);
        assertThat(only("stale-backups", Severity.WARNING)).contains("upload has an age of 10 min");
        backups.setUploadAgeSeconds(0).setFailing(true);
        assertThat(only("stale-backups", Severity.WARNING)).contains("has failed");
    }

    @Test
    void shouldJudgeBackupsByTheFollowerThatStandsIn() {
        BackupStatus.Builder backups =
                report(2).getBackupsBuilder().setIntervalSeconds(3600).setCanStandIn(true);
        report(3).getBackupsBuilder();
        assertThat(only("stale-backups", Severity.WARNING)).contains("no member takes the backups in its place");
        backups.setWriting(true).setLastSuccessSeconds(NOW_SECONDS);
        assertThat(only("stale-backups", Severity.WARNING)).contains("member1 has no --backup-dir");
        report(1).getBackupsBuilder();
        assertThat(kinds()).isEmpty();
        report(1).getBackupsBuilder().setFailure("no space left");
        assertThat(only("stale-backups", Severity.WARNING)).contains("member1 cannot write backups: no space left");
        report(1).getBackupsBuilder().setKeyMissing(true);
        assertThat(only("stale-backups", Severity.WARNING)).contains("member1 uploads nothing", "--backup-key-file");
    }

    @Test
    void shouldWarnOfDifferentKeysForBackups() {
        report(1).getBackupsBuilder().setKeyId("one");
        report(2).getBackupsBuilder().setKeyId("one");
        report(3).getBackupsBuilder().setKeyId("one");
        assertThat(kinds()).isEmpty();
        report(2).getBackupsBuilder().setKeyId("two");
        assertThat(only("stale-backups", Severity.WARNING)).contains("different keys", "member2 encrypts with key two");
    }

    @Test
    void shouldWarnOfCertificatesInProportionToTheirLifetime() {
        CertificateExpiry.Builder certificate = vitals(2)
                .addCertificatesBuilder()
                .setFlag("cert-file")
                .setSubject("CN=two")
                .setNotBeforeSeconds(NOW_SECONDS - DAY_SECONDS)
                .setNotAfterSeconds(NOW_SECONDS + 5 * DAY_SECONDS);
        assertThat(kinds()).isEmpty();
        certificate.setNotBeforeSeconds(NOW_SECONDS - 360 * DAY_SECONDS);
        assertThat(only("expiring-certificate", Severity.WARNING)).contains("--cert-file (CN=two) expires in 5 days");
        certificate.setNotAfterSeconds(NOW_SECONDS - 1);
        assertThat(only("expiring-certificate", Severity.CRITICAL)).contains("expired at 2027-01-15T07:59:59Z");
    }

    @Test
    void shouldFindAnAuditThatLosesRecords() {
        vitals(3).setAuditDropped(12);
        assertThat(only("failing-audit", Severity.WARNING)).contains("member3", "12");
        vitals(3).setAuditFailing(true);
        only("failing-audit", Severity.CRITICAL);
    }

    private Window.Builder minute(int id) {
        return vitals(id).addWindowsBuilder().setSeconds(60);
    }

    private static void slow(Latency.Builder calls) {
        calls.setCount(1000).setP50Micros(600_000).setP99Micros(900_000);
    }

    private PeerLink.Builder link(int from, int to) {
        return vitals(from).addLinksBuilder().setMember(to);
    }

    @Test
    void shouldFindFailingRequestsWithoutACauseButNotTheClientsMistakes() {
        Window.Builder window = minute(2);
        window.getWritesBuilder().setCount(1000);
        window.addRejectionsBuilder().setText("etcdserver: permission denied").setCount(100);
        window.addFailuresBuilder().setText("etcdserver: too many requests").setCount(5);
        assertThat(kinds()).isEmpty();
        window.getFailuresBuilder(0).setCount(15);
        assertThat(only("failing-requests", Severity.WARNING)).contains("member2", "15 x", "too many requests");
        window.getFailuresBuilder(0).setCount(200);
        only("failing-requests", Severity.CRITICAL);
    }

    @Test
    void shouldJudgeFailuresByTheWorseWindow() {
        for (int seconds : List.of(Windows.SHORT_SECONDS, Windows.MINUTE_SECONDS)) {
            Window.Builder window = minute(2).setSeconds(seconds);
            window.getWritesBuilder().setCount(1000L * seconds);
            window.addFailuresBuilder().setCount(2000);
        }
        assertThat(only("failing-requests", Severity.CRITICAL)).contains("in the last 10 s");
    }

    @Test
    void shouldExplainFailuresByTheStateOfTheirOwnMember() {
        minute(2).addFailuresBuilder().setCount(500);
        vitals(3).setLeader(0);
        assertThat(kinds()).containsExactly("failing-requests", "member-cut-off");
        vitals(2).setLeader(0);
        assertThat(diagnose(Detail.ROOT).getFindings(0).getEvidenceList())
                .contains("effect: Requests fail on member2: 500 of 500 calls failed in the last 60 s");
    }

    @Test
    void shouldNameACutFromEachSideAndFromTheThirdMember() {
        link(2, 3).setRefused(true);
        assertThat(only("network-cut", Severity.WARNING)).contains("between member2 and member3");
        vitals(2).clearLinks();
        silence(3);
        link(1, 3).setRefused(true);
        PeerLink.Builder witness = link(2, 3).setReached(true).setActive(true);
        assertThat(only("network-cut", Severity.WARNING)).contains("between member1 and member3");
        witness.setReached(false);
        only("network-cut", Severity.WARNING);
        witness.setActive(false);
        only("member-down", Severity.WARNING);
    }

    @Test
    void shouldBelieveTheMembersThatHearFromALeaderWhichSendsNoReport() {
        rows.add(healthy(4));
        silence(2);
        silence(4);
        for (int id : List.of(1, 3)) {
            vitals(id).setLeader(4);
            link(id, 2).setRefused(true);
            link(id, 4).setRefused(true).setActive(true);
        }
        assertThat(kinds()).containsExactly("network-cut", "network-cut", "member-down");
        assertThat(diagnose(Detail.ROOT).getLeader()).isEqualTo(4);

        row(4).setObstacle(MemberOverview.Obstacle.CERTIFICATE);
        assertThat(kinds()).containsExactly("refused-certificate", "member-down");
        assertThat(DiagnosisText.of(diagnose(Detail.ROOT))).contains("member2 is down", "one more voter");
    }

    @Test
    void shouldNotCallAMemberDownWhoseOpenConnectionsWorkWhileNewOnesTimeOut() {
        silence(3);
        link(1, 3).setActive(true);
        assertThat(only("network-cut", Severity.WARNING)).contains("member3 runs, but member1 cannot ask it");
    }

    @Test
    void shouldNotCallTheQuorumLostDuringAnElectionOfMembersThatHearEachOther() {
        silence(2);
        silence(3);
        vitals(1).setLeader(0);
        link(1, 3).setRefused(true).setActive(true);
        assertThat(DiagnosisText.of(diagnose(Detail.ROOT)))
                .contains("[no-leader]", "2 of 3 voters")
                .doesNotContain("quorum is lost", "Recover", "member3 is down");
    }

    @Test
    void shouldNotBlameTheNetworkForAStarvedMember() {
        PeerLink.Builder link =
                link(1, 2).setActive(true).setRoundTripMicros(300_000).setShortestTripMicros(30_000);
        vitals(2).setProcessorWaitPercent(900);
        assertThat(kinds()).isEmpty();
        slow(minute(1).getWritesBuilder());
        assertThat(kinds()).containsExactly("member-starved");
        link.setShortestTripMicros(200_000);
        assertThat(kinds()).containsExactly("member-starved");
        vitals(2).setProcessorWaitPercent(10);
        assertThat(kinds()).containsExactly("slow-network");
        link(2, 1).setActive(true).setShortestTripMicros(2000);
        assertThat(kinds()).containsExactly("slow-requests");
    }

    @Test
    void shouldNotBlameTheNetworkForAMemberWhoseReportIsLate() {
        link(1, 2).setActive(true).setRoundTripMicros(900_000);
        silence(2).setTimedOut(true);
        assertThat(kinds()).containsExactly("member-stuck");
    }

    @Test
    void shouldNotTakeLateReportsForALostQuorum() {
        silence(2).setTimedOut(true);
        silence(3).setTimedOut(true);
        vitals(1).setLeader(3);
        assertThat(kinds()).containsExactly("member-stuck", "member-stuck");
        vitals(1).setLeader(0);
        assertThat(kinds()).startsWith("no-leader");
    }

    @Test
    void shouldNameLostPacketsAndCostlyCallsOnlyWhileClientsSuffer() {
        vitals(2).setSentSegments(1000).setResentSegments(100);
        vitals(3).setSentSegments(100_000).setResentSegments(100);
        Window.Builder window = minute(1);
        for (CostlyCall call : CostlyCall.values()) {
            window.addCostlyCallsBuilder().setText(call.text).setCount(call.least);
        }
        assertThat(kinds()).isEmpty();
        slow(window.getWritesBuilder());
        assertThat(kinds()).containsExactly("frequent-logins", "large-requests", "large-requests", "packet-loss");
        window.addFailuresBuilder().setCount(500);
        assertThat(DiagnosisText.of(diagnose(Detail.ROOT)))
                .startsWith("CRITICAL: Clients of member1 log in again and again");
    }

    @Test
    void shouldNameAStalledDiskAsTheCauseOfNoLeader() {
        rows.forEach(row -> row.getReportBuilder().getVitalsBuilder().setLeader(0));
        vitals(2).setLogBusyMillis(6000).setStall("etcd-log has made no progress for 6s");
        vitals(2).addIncidentsBuilder().setText(Incident.LEADER_STALLED.name()).setCount(1);
        assertThat(kinds()).containsExactly("slow-disk", "no-leader");
        assertThat(DiagnosisText.of(diagnose(Detail.ROOT)))
                .containsSubsequence("disk for 6 s", "likely cause: The disk of member2", "No recovery is needed")
                .doesNotContain("#lost-quorum");
    }

    @Test
    void shouldFindOneStalledSyncAmongManyUnlessTheProcessHasPaused() {
        Window.Builder window = minute(2).setLongestSyncMicros(8_192_000);
        window.getSyncsBuilder().setCount(5000).setP50Micros(1000).setP99Micros(2000);
        assertThat(only("slow-disk", Severity.WARNING)).contains("more than 4 s");
        window.setPausedMillis(5000);
        only("member-starved", Severity.WARNING);
    }

    @Test
    void shouldNameTheHostThatHoldsTheDescriptors() {
        vitals(2).setDescriptors(900).setDescriptorsMax(1024);
        vitals(2).getBusiestHostBuilder().setCount(760).setDetail("127.0.0.77");
        vitals(2)
                .addIncidentsBuilder()
                .setText(Incident.OUT_OF_DESCRIPTORS.name())
                .setCount(1);
        assertThat(only("few-descriptors", Severity.CRITICAL)).contains("760 are connections from 127.0.0.77");
    }

    @Test
    void shouldFindWatchersThatAreAheadOfTheWholeCluster() {
        vitals(2).setRevision(10).setAwaitedRevision(51);
        assertThat(kinds()).isEmpty();
        vitals(2).setAwaitedRevision(52);
        assertThat(only("future-watches", Severity.WARNING)).contains("revision 50", "from 52", "--bump-revision");
    }

    @Test
    void shouldNotCountPlannedHandOvers() {
        vitals(2).setInstance(7).setElections(9).setHandOvers(6);
        assertThat(kinds()).isEmpty();
    }

    @Test
    void shouldNotTakeAReplicaOfEtcdForAnUpgrade() {
        row(2).clearReport();
        row(3).clearReport();
        assertThat(kinds()).contains("different-versions");
        row(1).setLearner(true);
        assertThat(kinds()).doesNotContain("different-versions");
    }

    @Test
    void shouldNotGuessTheFlagsOfASilentLeader() {
        report(1).getBackupsBuilder();
        report(2).getBackupsBuilder().setIntervalSeconds(3600);
        vitals(1).setLeader(3).setTerm(3);
        silence(3);
        assertThat(kinds()).containsExactly("member-down");
    }

    @Test
    void shouldFindClocksAndIncidentsAndPrintNoControlCharacters() {
        row(3).setName("a\033[31m\u202e");
        vitals(3).setTimeMillis(1000 * (NOW_SECONDS + 600));
        assertThat(only("clock-drift", Severity.WARNING)).contains("a%1B[31m%E2%80%AE", "10 min ahead");
        vitals(3).setTimeMillis(1000 * NOW_SECONDS);
        vitals(2)
                .addIncidentsBuilder()
                .setText(Incident.CLIENT_HANDSHAKE_FAILED.name())
                .setCount(3)
                .setDetail("expired\033");
        assertThat(only("failing-tls", Severity.WARNING)).contains("(expired%1B)");
    }

    @Test
    void shouldTellClustersApartThatShareTheirIds() {
        vitals(1).setInstance(7);
        Diagnosis one = diagnose(Detail.PUBLIC);
        assertThat(Views.merge(Map.of("a", one, "b", one), List.of()).getFindingsList())
                .isEmpty();
        vitals(1).setInstance(8);
        Diagnosis twin = diagnose(Detail.PUBLIC);
        rows.subList(1, 3).clear();
        vitals(1).setInstance(0);
        Diagnosis forced = diagnose(Detail.PUBLIC);
        Diagnosis others = one.toBuilder().setMember(2).setLeader(2).build();
        for (Map<String, Diagnosis> views : List.of(Map.of("a", one, "b", twin), Map.of("a", forced, "b", others))) {
            assertThat(Views.merge(views, List.of()).getFindingsList())
                    .extracting(Finding::getKind)
                    .containsExactly("several-clusters");
        }
    }

    @Test
    void shouldHaveAFindingForEachAlert() throws IOException {
        record Fault(String alert, String kind, Runnable staging) {}
        List<Fault> faults = List.of(
                new Fault("etcdMembersDown", "member-down", () -> silence(3)),
                new Fault("etcdInsufficientMembers", "no-leader", () -> {
                    silence(1);
                    silence(2);
                }),
                new Fault("etcdNoLeader", "member-cut-off", () -> vitals(2).setLeader(0)),
                new Fault(
                        "etcdHighNumberOfLeaderChanges",
                        "frequent-elections",
                        () -> vitals(2).setElections(4)),
                new Fault(
                        "etcdHighNumberOfFailedGRPCRequests",
                        "failing-requests",
                        () -> minute(2).addFailuresBuilder().setCount(3)),
                new Fault(
                        "etcdGRPCRequestsSlow",
                        "slow-requests",
                        () -> minute(2)
                                .setSeconds(600)
                                .getReadsBuilder()
                                .setCount(1000)
                                .setP99Micros(160_000)),
                new Fault(
                        "etcdMemberCommunicationSlow",
                        "slow-network",
                        () -> link(1, 2).setActive(true).setRoundTripMicros(160_000)),
                new Fault(
                        "etcdHighNumberOfFailedProposals",
                        "failing-requests",
                        () -> minute(2).setFailedProposals(301)),
                new Fault(
                        "etcdHighFsyncDurations",
                        "slow-disk",
                        () -> slow(vitals(2).getSyncsBuilder())),
                new Fault(
                        "etcdHighCommitDurations",
                        "slow-disk",
                        () -> slow(minute(2).getCommitsBuilder())),
                new Fault(
                        "etcdDatabaseQuotaLowSpace",
                        "low-space",
                        () -> report(2).setDbBytesInUse(96_000_000)),
                new Fault("etcdExcessiveDatabaseGrowth", "fast-growth", () -> {
                    vitals(2).setUncompactedMillis(700_000);
                    report(2).setDbBytesInUse(10_000_000);
                    minute(2).setSeconds(600).setGrowthBytes(5_000_000);
                }),
                new Fault(
                        "etcdDatabaseHighFragmentationRatio",
                        "fragmented",
                        () -> report(2).setDbBytes(300_000_000)),
                new Fault("cairnFinding", "full-queue", () -> vitals(2).addFullQueues("leases")),
                new Fault("cairnFinding", "member-damaged", () -> vitals(2).setScrubDamaged(true)),
                new Fault(
                        "cairnFinding",
                        "different-data",
                        () -> data(1, 2, 80, 20).setDiffersIndex(52)),
                new Fault("cairnFinding", "member-damaged", () -> vitals(2).setScrubFailing(true)),
                new Fault("cairnFinding", "member-repairing", () -> row(2).setRepairing(true)),
                new Fault("cairnFinding", "stale-backups", () -> {
                    report(1).getBackupsBuilder().setIntervalSeconds(3600);
                    report(2).getBackupsBuilder().setUploadFailing(true);
                }),
                new Fault(
                        "cairnFinding",
                        "stale-backups",
                        () -> report(1)
                                .getBackupsBuilder()
                                .setUploadWindowSeconds(60)
                                .setUploadAgeSeconds(421)),
                new Fault(
                        "cairnFinding",
                        "stale-backups",
                        () -> report(1)
                                .getBackupsBuilder()
                                .setIntervalSeconds(3600)
                                .setLastSuccessSeconds(1)),
                new Fault(
                        "cairnFinding",
                        "stale-backups",
                        () -> report(2).getBackupsBuilder().setIntervalSeconds(3600)),
                new Fault(
                        "cairnFinding",
                        "forked-backups",
                        () -> report(1).getBackupsBuilder().setFork("/backups: a fork")),
                new Fault(
                        "cairnFinding",
                        "backup-gap",
                        () -> report(1).getBackupsBuilder().setGap("revisions 5 to 9")),
                new Fault("cairnFinding", "failing-audit", () -> vitals(2).setAuditFailing(true)));
        String rules = Files.readString(Path.of("../../deploy/prometheus/etcd-rules.yml"));
        assertThat(Pattern.compile("- alert: (\\w+)").matcher(rules).results().map(alert -> alert.group(1)))
                .hasSameElementsAs(faults.stream().map(Fault::alert).toList());
        for (Fault fault : faults) {
            rows.replaceAll(row -> healthy(row.getId()));
            vitals(2).setUptimeMillis(3_600_000);
            fault.staging().run();
            assertThat(kinds()).as(fault.alert()).contains(fault.kind());
        }
    }

    @Test
    void shouldCompareSettingsWithoutShowingThemToStrangers() {
        for (int id = 1; id <= 3; id++) {
            set(id, "max-txn-ops", "128");
            set(id, "auth-token", "HS256 beef");
        }
        assertThat(kinds()).isEmpty();
        set(3, "max-txn-ops", "4711");
        assertThat(only("different-settings", Severity.WARNING))
                .contains("--max-txn-ops", "member1, member2: 128", "member3: 4711");

        set(3, "auth-token", "HS256 cafe");
        assertThat(diagnose(Detail.ROOT).toString())
                .contains("member3: HS256 with key 2")
                .doesNotContain("cafe", "beef");
        assertThat(diagnose(Detail.PUBLIC).toString())
                .contains("different-settings")
                .doesNotContain("max-txn-ops", "4711", "HS256");
    }

    @Test
    void shouldCompareWhatAMemberAdvertisesWithItsListenersAndItsEndpoint() throws ConfigException {
        List<EtcdUrl> listened = List.of(EtcdUrl.parse("http://127.0.0.1:2379"));
        assertThat(Addresses.mismatches(false, List.of("http://localhost:2379"), listened))
                .isEmpty();
        for (String url : List.of("https://localhost:2379", "http://localhost:2378", "http://node.test:2379")) {
            vitals(2).clearWrongAddresses().addAllWrongAddresses(Addresses.mismatches(false, List.of(url), listened));
            assertThat(only("wrong-address", Severity.WARNING)).contains(url);
            assertThat(diagnose(Detail.PUBLIC).toString()).doesNotContain(url);
        }
        vitals(2).clearWrongAddresses();

        Diagnosis view = diagnose(Detail.ROOT);
        assertThat(Views.merge(Map.of("127.0.0.1:2379", view), List.of()).getFindingsList())
                .isEmpty();
        for (String endpoint : List.of("http://127.0.0.2:2379", "node.test:2379")) {
            assertThat(Views.merge(Map.of(endpoint, view), List.of()).getFindingsList())
                    .extracting(Finding::getKind)
                    .containsExactly("wrong-address");
        }
    }

    private void use(Bound bound, long limit, Long... used) {
        vitals(1)
                .clearResources()
                .addResourcesBuilder()
                .setName(bound.name())
                .setLimit(limit)
                .addAllUsed(List.of(used))
                .addHoldersBuilder()
                .setText("watchers")
                .setCount(900)
                .setDetail("leaker");
    }

    @Test
    void shouldSayWhenALimitWillBeReachedAndWhoHoldsTheMost() {
        use(Bound.CONNECTION_MEMORY, 1000, 10L, 10L, 400L, 400L);
        assertThat(kinds()).as("a jump is no trend").isEmpty();
        use(Bound.CONNECTION_MEMORY, 1000, 100L, 200L, 300L, 400L);
        assertThat(only("running-out", Severity.WARNING)).contains("runs out in about 60 s", "leaker has 900 watchers");
        assertThat(diagnose(Detail.USER).toString()).doesNotContain("leaker");
        use(Bound.STREAMS, 100, 100L);
        assertThat(only("running-out", Severity.WARNING)).contains("--max-concurrent-streams");
        use(Bound.WATCHERS, 0, 0L, 300L, 600L, 900L);
        assertThat(only("steady-growth", Severity.NOTICE)).contains("900 more than 30 s ago");
    }

    @Test
    void shouldNameTheRetentionWhenClientsAskForCompactedRevisions() {
        set(1, "auto-compaction-retention", "1s");
        minute(2).addRejectionsBuilder().setText(EtcdError.COMPACTED.message()).setCount(40);
        assertThat(DiagnosisText.of(diagnose(Detail.USER))).contains("WARNING", "--auto-compaction-retention=1s");
        assertThat(diagnose(Detail.PUBLIC).toString()).doesNotContain("=1s");
    }

    @Test
    void shouldTellAnotherBootstrapFromTheTracesOfARepair() {
        vitals(1)
                .setRecentRepair(true)
                .addIncidentsBuilder()
                .setText(Incident.CALL_FROM_REMOVED_MEMBER.name())
                .setCount(5);
        assertThat(kinds()).isEmpty();
        vitals(1)
                .addIncidentsBuilder()
                .setText(Incident.PEER_OF_OTHER_FOUNDING.name())
                .setCount(1);
        assertThat(only("other-founding", Severity.CRITICAL)).contains("Delete no directory");
    }

    @Test
    void shouldJudgeEveryIncidentButNeitherUnknownOnesNorLogLines() {
        vitals(2).addWarningsBuilder().setText("failed to defragment").setCount(3);
        Tally.Builder seen = vitals(2)
                .addIncidentsBuilder()
                .setText("OF_A_LATER_RELEASE")
                .setCount(3)
                .setDetail("/secret");
        assertThat(kinds()).isEmpty();
        for (Incident incident : EnumSet.complementOf(EnumSet.of(Incident.PEER_DIRECTORY_DIFFERS))) {
            seen.setText(incident.name());
            assertThat(diagnose(Detail.PUBLIC).getFindingsList()).hasSize(1);
            assertThat(diagnose(Detail.USER).toString()).doesNotContain("/secret");
        }
    }

    @Test
    void shouldNameAMemberThatHasLostItsDiskUntilItIsBack() {
        for (int witness : new int[] {1, 3}) {
            vitals(witness)
                    .addIncidentsBuilder()
                    .setText(Incident.PEER_DIRECTORY_DIFFERS.name())
                    .setCount(1)
                    .setDetail("peer 2");
        }
        assertThat(kinds()).isEmpty();
        silence(2);
        assertThat(only("lost-directory", Severity.WARNING)).contains("member2 has lost its data", "Mount its volume");
        assertThat(diagnose(Detail.PUBLIC).getFindings(0).getKind()).isEqualTo("lost-directory");
    }

    @Test
    void shouldBlameOnlyTheHistoryForAFullStoreOnABusyMachine() {
        usage.getTotalBuilder().setBytes(10).setHistoryBytes(990);
        for (int id = 1; id <= 3; id++) {
            vitals(id)
                    .setProcessorWaitPercent(900)
                    .setRevision(5000)
                    .addAlarmsBuilder()
                    .setType("NOSPACE")
                    .setMember(1);
            report(id).setDbBytesInUse(100_000_000);
            minute(id)
                    .setFailedProposals(500)
                    .addFailuresBuilder()
                    .setText(EtcdError.NO_SPACE.message())
                    .setCount(500);
        }
        assertThat(only("nospace", Severity.CRITICAL)).contains("history takes most of the space");
    }

    @Test
    void shouldNotAdviseToRestartAMemberThatItsPeersHear() {
        silence(2).setTimedOut(true);
        PeerLink.Builder link = link(1, 2).setActive(true);
        only("member-stuck", Severity.WARNING);
        vitals(1).setProcessorWaitPercent(900);
        assertThat(only("member-stuck", Severity.NOTICE)).doesNotContain("Restart");
        link.setActive(false);
        only("member-stuck", Severity.WARNING);
    }

    @Test
    void shouldAskForAPromotionOnlyIfTheVoteWouldCount() {
        row(3).setLearner(true);
        assertThat(kinds()).as("a replica").isEmpty();
        vitals(3).setMayVote(true);
        assertThat(only("unpromoted-learner", Severity.WARNING)).contains("2 voters tolerate 0");
        rows.add(healthy(4));
        assertThat(kinds()).isEmpty();
    }

    @Test
    void shouldNoticeABackupVolumeThatOneMemberHasNotMounted() {
        report(1).getBackupsBuilder().setWriting(true).setLastSuccessSeconds(NOW_SECONDS - 10);
        report(2).getBackupsBuilder().setNewestSeenSeconds(-1);
        report(3).getBackupsBuilder().setNewestSeenSeconds(NOW_SECONDS - 100);
        assertThat(kinds()).as("the newest backup may not be visible yet").isEmpty();
        report(1).getBackupsBuilder().setLastSuccessSeconds(NOW_SECONDS - 100);
        assertThat(only("unshared-backups", Severity.WARNING))
                .contains("member2 does not see")
                .doesNotContain("member3");
        report(1).getBackupsBuilder().setUploadWindowSeconds(60);
        assertThat(kinds()).as("with a bucket").isEmpty();
    }

    @Test
    void shouldGiveOneFindingForAllVotersThatCouldNotWriteBackups() {
        report(1).getBackupsBuilder().setWriting(true);
        report(2).getBackupsBuilder().setFailure("permission denied");
        assertThat(only("stale-backups", Severity.WARNING))
                .contains("permission denied", "member3 has no --backup-dir");
        report(2).clearBackups();
        row(1).setLearner(true);
        assertThat(kinds()).as("only a replica writes them").isEmpty();
    }

    @Test
    void shouldNotBlameTheOnlyMemberThatRunsForALostQuorum() {
        silence(2).setTimedOut(true);
        silence(3).setTimedOut(true);
        vitals(1).setLeader(0);
        minute(1).setPausedMillis(5000);
        assertThat(kinds()).startsWith("no-leader");
        assertThat(DiagnosisText.of(diagnose(Detail.ROOT))).doesNotContain("likely cause");
    }

    @Test
    void shouldReportDeletedFiles() {
        vitals(2).setFilesDeleted(true);
        assertThat(only("files-deleted", Severity.CRITICAL)).contains("member2");
    }

    @Test
    void shouldNotTakeALateReportForACutNetwork() {
        Diagnosis ofThird = diagnose(Detail.ROOT).toBuilder()
                .setMember(3)
                .setDetail(Detail.PUBLIC)
                .build();
        silence(3).setTimedOut(true);
        Diagnosis ofFirst = diagnose(Detail.ROOT);
        Diagnosis.Builder partial = ofThird.toBuilder();
        partial.getMembersBuilder(1).clearVersion();

        assertThat(Views.merge(Map.of("127.0.0.1:2379", ofFirst, "127.0.0.3:2379", partial.build()), List.of())
                        .getFindingsList())
                .extracting(Finding::getKind, Finding::getSeverity)
                .containsExactly(tuple("member-stuck", Severity.NOTICE));
    }

    private void addClient(int member, String user, double writesPerSecond) {
        ClientLoad load = ClientLoad.newBuilder()
                .setMember(member)
                .setAddress("127.0.0.77:500" + member)
                .setUser(user)
                .setWritesPerSecond(writesPerSecond)
                .setRequestsPerSecond(writesPerSecond)
                .build();
        report(member).setClients(ClientLoads.ofMember(List.of(load), 3));
    }

    @Test
    void shouldAddUpAUsersLoadOverAllMembers() {
        addClient(1, "web", 80);
        addClient(2, "batch", 60);
        addClient(3, "batch", 60);
        assertThat(kinds()).as("load alone").isEmpty();
        slow(minute(1).getWritesBuilder());
        assertThat(kinds()).containsExactly("slow-requests", "heavy-clients");
        assertThat(DiagnosisText.of(diagnose(Detail.ROOT)))
                .containsSubsequence(
                        "user batch: 60 % of the load, 0 reads/s, 120 writes/s",
                        "user web: 40 %", "127.0.0.77:5001 as web on member1");
    }

    @Test
    void shouldShowEachCallerOnlyWhatItMaySee() {
        addClient(1, "batch", 500);
        usage.addGroupsBuilder().setPrefix(ByteString.copyFromUtf8("/jobs/"));
        report(1).setDbBytesInUse(90_000_000);
        vitals(2).addCertificatesBuilder().setSubject("CN=two").setNotAfterSeconds(1);
        silence(3);
        minute(1).addFailuresBuilder().setText("INTERNAL").setCount(5).setDetail("/secret");
        vitals(1).addWarningsBuilder().setText("of a library").setCount(1);
        vitals(1).addLinksBuilder().setMember(3).setError("127.0.0.9");
        vitals(1).getWindowsBuilder(0).addCostlyCallsBuilder().setDetail("/large");
        vitals(1).getBusiestHostBuilder().setDetail("leaker");
        vitals(1).getFutureWatchesBuilder().setDetail("waiter");
        String[] forRoot = {"/secret", "of a library", "batch", "127.0.0.77", "/jobs/", "/large", "leaker", "waiter"};
        String[] forUsers = {"member1", "member3", "127.0.0.1", "127.0.0.9", "CN=two"};

        assertThat(diagnose(Detail.ROOT).toString()).contains(forRoot).contains(forUsers);
        assertThat(diagnose(Detail.USER).toString()).doesNotContain(forRoot).contains(forUsers);
        assertThat(diagnose(Detail.PUBLIC).toString())
                .doesNotContain(forRoot)
                .doesNotContain(forUsers)
                .contains("low-space", "member-down", "expiring-certificate");
    }

    private void set(int member, String flag, String value) {
        vitals(member).getSettingsBuilderList().stream()
                .filter(each -> each.getFlag().equals(flag))
                .findFirst()
                .orElseGet(() -> vitals(member).addSettingsBuilder().setFlag(flag))
                .setValue(value);
    }
}
