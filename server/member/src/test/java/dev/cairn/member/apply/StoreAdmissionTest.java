package dev.cairn.member.apply;

import static dev.cairn.member.apply.ApplyFixture.grant;
import static dev.cairn.member.apply.ApplyFixture.put;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import dev.cairn.member.api.Completion;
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
    private final List<Completion<MessageLite>> pending = new ArrayList<>();
    private final StoreAdmission admission = new StoreAdmission(
            new BackendQuota(1000, () -> member.bytesInUse),
            new LeaseMemory(member.lessor, 1),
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
        assertThat(admission.refusal(grant(1, 60))).isNull();
        member.apply(grant(1, 60));
        assertThat(admission.refusal(grant(2, 60))).isEqualTo(EtcdError.TOO_MANY_LEASES);
        assertThat(admission.refusal(put("a", "1"))).isNull();
        assertThat(proposed).isEmpty();
    }

    @Test
    void shouldProposeOneAlarmAtATimeUntilItIsActive() {
        member.bytesInUse = 999;
        assertRefusedWithProposals(1);
        assertRefusedWithProposals(1);
        pending.get(0).fail(EtcdError.TIMEOUT);
        assertRefusedWithProposals(2);
        pending.get(1).complete((MessageLite) member.apply(proposed.get(1)));
        assertThat(member.alarms.isActive(SELF, AlarmType.NOSPACE)).isTrue();
        assertRefusedWithProposals(2);
        member.alarms.deactivate(SELF, AlarmType.NOSPACE);
        assertRefusedWithProposals(3);
    }

    private void assertRefusedWithProposals(int count) {
        assertThat(admission.refusal(put("a", "1"))).isEqualTo(EtcdError.NO_SPACE);
        assertThat(proposed).hasSize(count);
    }
}
