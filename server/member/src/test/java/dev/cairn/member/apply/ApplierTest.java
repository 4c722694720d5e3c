package dev.cairn.member.apply;

import static dev.cairn.member.apply.ApplyFixture.PENDING;
import static dev.cairn.member.apply.ApplyFixture.bytes;
import static dev.cairn.member.apply.ApplyFixture.delete;
import static dev.cairn.member.apply.ApplyFixture.grant;
import static dev.cairn.member.apply.ApplyFixture.header;
import static dev.cairn.member.apply.ApplyFixture.put;
import static dev.cairn.member.apply.ApplyFixture.request;
import static dev.cairn.member.apply.ApplyFixture.revoke;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.TimeToLive;
import dev.cairn.member.entry.QuotaEntry;
import dev.cairn.member.request.Revocation;
import dev.cairn.mvcc.Table;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.QuotaRefusal;
import dev.cairn.proto.cairnpb.QuotaUsage;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmResponse;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.CompactionResponse;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseCheckpoint;
import dev.cairn.proto.etcdserverpb.LeaseCheckpointRequest;
import dev.cairn.proto.etcdserverpb.LeaseCheckpointResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Goal: each kind of entry has the right effect and outcome, with and without a proposer, alarms and space. Method:
 * apply entries one by one to a store in memory.
 */
class ApplierTest {
    private final ApplyFixture member = new ApplyFixture();

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    void shouldReturnPreviousValuesToTheProposer() throws Exception {
        member.apply(put("a", "1"));
        InternalRaftRequest.Builder put = put("a", "2");
        put.getPutBuilder().setPrevKv(true);
        PutResponse putResponse = (PutResponse) member.apply(put);
        assertThat(putResponse.getHeader()).isEqualTo(header(3));
        assertThat(putResponse.getPrevKv().getValue()).isEqualTo(bytes("1"));

        put.getPutBuilder().setValue(bytes("3"));
        TxnResponse txnResponse = (TxnResponse) member.apply(txn(put));
        assertThat(txnResponse.getResponses(0).getResponsePut().getPrevKv().getValue())
                .isEqualTo(bytes("2"));

        InternalRaftRequest.Builder delete = delete("a");
        delete.getDeleteRangeBuilder().setPrevKv(true);
        DeleteRangeResponse deleteResponse = (DeleteRangeResponse) member.apply(delete);
        assertThat(deleteResponse.getPrevKvs(0).getValue()).isEqualTo(bytes("3"));
        assertThat(member.contents()).isEmpty();
    }

    @Test
    void shouldApplyWritesThatWereProposedElsewhere() throws Exception {
        for (InternalRaftRequest.Builder write :
                List.of(put("a", "1"), txn(put("b", "2")), put("c", "3"), delete("a"))) {
            assertThat(member.applyAsIs(write)).isSameAs(PENDING);
        }
        assertThat(member.contents()).containsExactly("b=2", "c=3");
    }

    @Test
    void shouldRecordTheIndexOfAppliedRefusedAndEmptyEntries() {
        member.apply(put("a", "1"));
        assertDurable(1);
        assertThat(member.apply(put("a", 9))).isEqualTo(EtcdError.LEASE_NOT_FOUND);
        assertDurable(2);
        member.applier.apply(new Entry(ApplyFixture.TERM, 3, EntryType.NORMAL, ByteString.EMPTY));
        assertDurable(3);
    }

    @Test
    void shouldGrantCheckpointAndRevokeLeases() throws Exception {
        assertThat(member.apply(grant(7, 1)))
                .isEqualTo(LeaseGrantResponse.newBuilder()
                        .setHeader(header(1))
                        .setID(7)
                        .setTTL(2)
                        .build());
        assertThat(member.apply(grant(7, 60))).isEqualTo(EtcdError.LEASE_EXISTS);
        assertThat(member.apply(grant(8, Lessor.MAX_TTL_SECONDS + 1))).isEqualTo(EtcdError.LEASE_TTL_TOO_LARGE);
        member.apply(grant(8, 60));
        LeaseCheckpointRequest.Builder checkpoint = LeaseCheckpointRequest.newBuilder()
                .addCheckpoints(LeaseCheckpoint.newBuilder().setID(8).setRemainingTTL(20));
        assertThat(member.apply(request().setLeaseCheckpoint(checkpoint))).isInstanceOf(LeaseCheckpointResponse.class);
        member.lessor.promote(0, 0);
        assertThat(member.lessor.timeToLive(8, 0)).isEqualTo(new TimeToLive(20, 60));

        member.apply(put("a", 7));
        member.apply(put("b", 8));
        member.apply(put("c", 7));
        assertThat(member.apply(revoke(7))).isEqualTo(new Revocation(7, List.of(bytes("a"), bytes("c")), 5).toResult());
        assertThat(member.contents()).containsExactly("b=");
        assertThat(member.apply(revoke(7))).isEqualTo(EtcdError.LEASE_NOT_FOUND);
    }

    @Test
    void shouldCompleteAPhysicalCompactionOnlyAfterTheRemoval() {
        for (int i = 0; i < 4; i++) {
            member.apply(put("a", "v" + i));
        }
        CompactionResponse response =
                CompactionResponse.newBuilder().setHeader(header(5)).build();
        assertThat(member.apply(compact(2, false))).isEqualTo(response);
        assertThat(member.store.compactedRevision()).isEqualTo(2);
        assertThat(member.apply(compact(2, false))).isEqualTo(EtcdError.COMPACTED);
        assertThat(member.apply(compact(6, true))).isEqualTo(EtcdError.FUTURE_REVISION);
        member.applyAsIs(compact(3, true));
        assertThat(member.store.compactedRevision()).isEqualTo(3);

        assertThat(member.apply(compact(4, true))).isSameAs(PENDING);
        for (int second = 1; second <= 20; second++) {
            member.store.flusher().doWork(SECONDS.toNanos(second));
        }
        assertThat(member.outcome).isEqualTo(response);
    }

    @Test
    void shouldRaiseListAndDisarmAlarms() {
        AlarmMember full = alarm(2, AlarmType.NOSPACE);
        AlarmMember corrupt = alarm(1, AlarmType.CORRUPT);
        assertThat(apply(AlarmRequest.AlarmAction.ACTIVATE, alarm(1, AlarmType.NONE)))
                .isEmpty();
        assertThat(apply(AlarmRequest.AlarmAction.ACTIVATE, full)).containsExactly(full);
        assertThat(apply(AlarmRequest.AlarmAction.ACTIVATE, corrupt)).containsExactly(corrupt);
        assertThat(apply(AlarmRequest.AlarmAction.GET, alarm(0, AlarmType.NONE)))
                .containsExactly(corrupt, full);
        assertThat(apply(AlarmRequest.AlarmAction.GET, alarm(0, AlarmType.NOSPACE)))
                .containsExactly(full);

        assertThat(apply(AlarmRequest.AlarmAction.DEACTIVATE, corrupt)).containsExactly(corrupt);
        assertThat(apply(AlarmRequest.AlarmAction.DEACTIVATE, corrupt)).isEmpty();
        assertThat(new Alarms(member.store).list(AlarmType.NONE))
                .as("after a restart")
                .containsExactly(full);
    }

    @Test
    void shouldRefuseAllKeyAndLeaseRequestsDuringTheCorruptAlarm() throws Exception {
        member.apply(grant(7, 60));
        member.apply(put("a", "1"));
        apply(AlarmRequest.AlarmAction.ACTIVATE, alarm(2, AlarmType.CORRUPT));
        InternalRaftRequest.Builder range =
                request().setRange(RangeRequest.newBuilder().setKey(bytes("a")));
        for (InternalRaftRequest.Builder request : List.of(
                put("a", "2"), range, delete("a"), txn(delete("a")), compact(2, false), grant(8, 60), revoke(7))) {
            assertThat(member.apply(request)).as("%s", request).isEqualTo(EtcdError.CORRUPT);
        }
        assertThat(member.contents()).containsExactly("a=1");
        assertThat(member.lessor.leases()).containsExactly(7);

        apply(AlarmRequest.AlarmAction.DEACTIVATE, alarm(2, AlarmType.CORRUPT));
        assertThat(member.apply(put("a", "2"))).isInstanceOf(PutResponse.class);
    }

    @Test
    void shouldRefuseOnlyRequestsThatAddDataDuringTheNoSpaceAlarm() throws Exception {
        member.apply(grant(7, 60));
        member.apply(put("a", "1"));
        apply(AlarmRequest.AlarmAction.ACTIVATE, alarm(2, AlarmType.NOSPACE));
        InternalRaftRequest.Builder otherwise = txn(delete("a"));
        otherwise.getTxnBuilder().addFailure(operation(put("b", "1")));
        for (InternalRaftRequest.Builder request :
                List.of(put("b", "1"), grant(8, 60), txn(put("b", "1")), txn(txn(put("b", "1"))), otherwise)) {
            assertThat(member.apply(request)).as("%s", request).isEqualTo(EtcdError.NO_SPACE);
        }
        assertThat(member.contents()).containsExactly("a=1");
        for (InternalRaftRequest.Builder request :
                List.of(txn(delete("b")), txn(txn(delete("b"))), delete("a"), revoke(7), compact(2, false))) {
            assertThat(member.apply(request)).as("%s", request).isInstanceOf(MessageLite.class);
        }
        assertThat(member.contents()).isEmpty();
    }

    @Test
    void shouldKeepAWriteThatExceedsTheBackendQuotaAndProposeTheAlarm() throws Exception {
        member.bytesInUse = ApplyFixture.QUOTA_BYTES - 1;
        assertThat(member.apply(txn(txn(put("a", "1"))))).isEqualTo(EtcdError.NO_SPACE);
        assertThat(member.contents()).containsExactly("a=1");
        assertThat(member.noSpaceAlarmsProposed).isOne();
    }

    @Test
    void shouldReleaseTheLongResponseOfAWriteThatExceedsTheBackendQuota() throws Exception {
        for (int i = 0; i < 100; i++) {
            member.apply(put("a" + i, "x".repeat(1000)));
        }
        member.bytesInUse = ApplyFixture.QUOTA_BYTES - 1;
        InternalRaftRequest.Builder write = txn(put("b", "1"));
        write.getTxnBuilder()
                .addSuccessBuilder()
                .getRequestRangeBuilder()
                .setKey(bytes("a"))
                .setRangeEnd(bytes("b"));
        assertThat(member.apply(write)).isEqualTo(EtcdError.NO_SPACE);
        assertThat(member.store.responseMemory().used()).isZero();
    }

    @Test
    void shouldRefuseAWriteBeyondAPrefixQuotaWithoutAnAlarm() throws Exception {
        PrefixQuota quota =
                PrefixQuota.newBuilder().setPrefix(bytes("a")).setMaxKeys(1).build();
        assertThat(member.apply(QuotaEntry.of(quota))).isInstanceOf(QuotaUsage.class);
        member.apply(put("a1", "1"));
        member.bytesInUse = ApplyFixture.QUOTA_BYTES - 1;
        assertThat(member.apply(put("a2", "2"))).isInstanceOf(QuotaRefusal.class);
        assertThat(member.contents()).containsExactly("a1=1");
        assertThat(member.noSpaceAlarmsProposed).isZero();
    }

    @Test
    void shouldRefuseNothingByASuspendedQuotaUntilAnEntrySetsIt() {
        PrefixQuota quota =
                PrefixQuota.newBuilder().setPrefix(bytes("a")).setMaxKeys(1).build();
        member.store.put(Table.CLUSTER, bytes("cairn/suspended-quota/a"), quota.toByteString());
        member.store.quotas().restore(member.store);
        assertThat(member.store.quotas().suspended()).containsExactly(quota);
        member.apply(put("a1", "1"));
        assertThat(member.apply(put("a2", "2"))).isInstanceOf(PutResponse.class);

        member.apply(QuotaEntry.of(quota));
        assertThat(member.apply(put("a3", "3"))).isInstanceOf(QuotaRefusal.class);

        member.apply(QuotaEntry.of(quota.toBuilder().clearMaxKeys().build()));
        member.store.quotas().restore(member.store);
        assertThat(member.store.quotas().suspended()).isEmpty();
    }

    /** Read as an {@code InternalRaftRequest}, the empty value of such an entry would be a put. */
    @Test
    void shouldChangeNoKeyForARequestToTheV2Store() throws Exception {
        applyV2(member, "SYNC", "", "");
        applyV2(member, "QGET", "/1/key", "");
        applyV2(member, "DELETE", "/1/key", "");
        applyV2(member, "PUT", "/2/users/old", "{}");

        assertThat(member.store.currentRevision()).isOne();
        assertDurable(4);
    }

    @Test
    void shouldStopBeforeAKeyOfTheV2Store() {
        for (String method : List.of("PUT", "POST")) {
            assertThatThrownBy(() -> applyV2(member, method, "/1/key", "value"))
                    .hasMessageContaining("--v2-deprecation=write-only-skip-check");
        }

        assertDurable(0);
    }

    @Test
    void shouldDropAKeyOfTheV2StoreOnRequest() throws Exception {
        ApplyFixture dropping = new ApplyFixture(fixture -> new BackendQuota(-1, () -> 0), true);
        try (var store = dropping.store) {
            applyV2(dropping, "PUT", "/1/key", "value");

            assertThat(store.currentRevision()).isOne();
            store.flusher().flush();
            assertThat(store.flusher().durableIndex()).isOne();
        }
    }

    @Test
    void shouldTakeTheClusterVersionFromARequestToTheV2Store() throws Exception {
        applyV2(member, "PUT", "/0/version", "3.5.0");

        assertThat(member.store.get(Table.CLUSTER, bytes("clusterVersion"))).isEqualTo(bytes("3.5.0"));
    }

    private static void applyV2(ApplyFixture member, String method, String path, String value) throws IOException {
        ByteString.Output data = ByteString.newOutput();
        CodedOutputStream out = CodedOutputStream.newInstance(data);
        out.writeUInt64(1, 7);
        out.writeString(2, method);
        out.writeString(3, path);
        out.writeString(4, value);
        out.flush();
        member.applier.apply(new Entry(ApplyFixture.TERM, ++member.index, EntryType.NORMAL, data.toByteString()));
    }

    private void assertDurable(long index) {
        member.store.flusher().flush();
        assertThat(member.store.flusher().durableIndex()).isEqualTo(index);
    }

    private List<AlarmMember> apply(AlarmRequest.AlarmAction action, AlarmMember alarm) {
        AlarmRequest.Builder request = AlarmRequest.newBuilder()
                .setAction(action)
                .setMemberID(alarm.getMemberID())
                .setAlarm(alarm.getAlarm());
        return ((AlarmResponse) member.apply(request().setAlarm(request))).getAlarmsList();
    }

    private static AlarmMember alarm(long member, AlarmType type) {
        return AlarmMember.newBuilder().setMemberID(member).setAlarm(type).build();
    }

    private static InternalRaftRequest.Builder compact(long revision, boolean physical) {
        return request()
                .setCompaction(
                        CompactionRequest.newBuilder().setRevision(revision).setPhysical(physical));
    }

    private static InternalRaftRequest.Builder txn(InternalRaftRequest.Builder write) {
        return request().setTxn(TxnRequest.newBuilder().addSuccess(operation(write)));
    }

    private static RequestOp.Builder operation(InternalRaftRequest.Builder write) {
        RequestOp.Builder operation = RequestOp.newBuilder();
        if (write.hasPut()) {
            return operation.setRequestPut(write.getPut());
        }
        return write.hasTxn()
                ? operation.setRequestTxn(write.getTxn())
                : operation.setRequestDeleteRange(write.getDeleteRange());
    }
}
