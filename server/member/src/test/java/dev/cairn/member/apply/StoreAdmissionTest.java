package dev.cairn.member.apply;

import static dev.cairn.member.apply.ApplyFixture.grant;
import static dev.cairn.member.apply.ApplyFixture.put;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import dev.cairn.member.request.Completion;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class StoreAdmissionTest {
    private static final long SELF = 7;

    private final ApplyFixture member = new ApplyFixture();
    private final List<InternalRaftRequest.Builder> proposed = new ArrayList<>();
    private final List<Completion<StoreResponse>> pending = new ArrayList<>();
    private final List<EtcdError> refusals = new ArrayList<>();
    private final StoreAdmission admission = new StoreAdmission(
            new BackendQuota(1000, () -> member.bytesInUse),
            new LeaseMemory(
                    member.lessor,
                    member.store.memory().withLimit(MemoryUse.LEASES, 1).account(MemoryUse.LEASES)),
            member.alarms,
            (request, completion) -> {
                proposed.add(request);
                pending.add(completion);
            },
            SELF);

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    void shouldRefuseLeasesWhenTheirMemoryIsUsedUp() {
        assertThat(admission.admits(grant(1, 60), refusals::add)).isTrue();
        member.apply(grant(1, 60));
        assertThat(admission.admits(grant(2, 60), refusals::add)).isFalse();
        assertThat(admission.admits(put("a", "1"), refusals::add)).isTrue();
        assertThat(refusals).containsExactly(EtcdError.TOO_MANY_LEASES);
        assertThat(proposed).isEmpty();
    }

    @Test
    void shouldRefuseOnlyWhenTheAlarmIsOn() {
        member.bytesInUse = 999;
        assertThat(admission.admits(put("a", "1"), refusals::add)).isFalse();
        assertRefusedAfterAlarm();
    }

    @Test
    void shouldFailAnAppliedWriteOnlyWhenTheAlarmIsOn() {
        admission.exceeded(Completion.of(response -> {}, refusals::add));
        assertRefusedAfterAlarm();
    }

    @Test
    void shouldRaiseAnAlarmAgainWhoseDisarmingWasNotAppliedYet() {
        member.bytesInUse = 999;
        member.alarms.activate(Alarms.of(SELF, AlarmType.NOSPACE_VALUE));
        assertThat(admission.admits(grant(1, 60), refusals::add)).isFalse();
        member.alarms.deactivate(Alarms.of(SELF, AlarmType.NOSPACE_VALUE));
        assertRefusedAfterAlarm();
    }

    @Test
    void shouldRefuseWhenTheAlarmCannotBeRaised() {
        member.bytesInUse = 999;
        assertThat(admission.admits(put("a", "1"), refusals::add)).isFalse();
        pending.get(0).fail(EtcdError.TIMEOUT);
        assertThat(refusals).containsExactly(EtcdError.NO_SPACE);
    }

    @Test
    void shouldProposeOneAlarmAtATimeForWritesOfOtherMembers() {
        admission.exceeded(null);
        admission.exceeded(null);
        assertThat(proposed).hasSize(1);
        pending.get(0).fail(EtcdError.TIMEOUT);
        admission.exceeded(null);
        assertThat(proposed).hasSize(2);
    }

    private void assertRefusedAfterAlarm() {
        assertThat(refusals).isEmpty();
        pending.get(0).complete(StoreResponse.of((MessageLite) member.apply(proposed.get(0))));
        assertThat(member.alarms.isActive(SELF, AlarmType.NOSPACE)).isTrue();
        assertThat(refusals).containsExactly(EtcdError.NO_SPACE);
    }
}
