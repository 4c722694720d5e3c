package dev.cairn.clientcore.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Leases;
import dev.cairn.clientcore.ScriptedMember;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.Status;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class KeepAliveLoopTest {
    private final ScriptedMember member = new ScriptedMember();
    private final Leases.KeepAlive renewals = member.client.leases().keepAlive(17);

    private void answer(long ttlSeconds) {
        member.answer(LeaseKeepAliveResponse.newBuilder().setTTL(ttlSeconds).build());
    }

    @Test
    void shouldRenewAfterEachThirdUntilTheLeaseHasEnded() {
        answer(30);
        member.advance(Duration.ofSeconds(9));
        assertThat(member.isIdle()).isTrue();
        member.advance(Duration.ofSeconds(1));
        member.answer(Status.UNAVAILABLE);
        member.advance(Duration.ofSeconds(1));
        answer(0);

        assertThatThrownBy(() -> renewals.ended().getNow(null))
                .cause()
                .hasFieldOrPropertyWithValue("reason", Reason.LEASE_LOST);
    }

    @Test
    void shouldNeitherRenewNorRevokeOnceClosed() {
        answer(30);
        renewals.close();
        member.advance(Duration.ofSeconds(15));

        assertThat(member.isIdle()).isTrue();
        assertThat(renewals.ended()).isCompleted();
    }
}
