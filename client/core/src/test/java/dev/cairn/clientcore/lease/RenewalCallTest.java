package dev.cairn.clientcore.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.clientcore.ScriptedMember;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberListResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RenewalCallTest {
    private static final long TTL_SECONDS = 15;

    private final ScriptedMember member = new ScriptedMember();
    private final List<OptionalLong> results = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();
    private long startNanos;

    @BeforeEach
    void startRenewal() {
        member.remote = true;
        startNanos = member.connection.thread.now();
        RenewalCall renewal = new RenewalCall(member.client.caller.withTimeout(Duration.ofSeconds(TTL_SECONDS)), 17);
        member.connection.thread.execute(() -> renewal.start(results::add, failures::add));
        member.run();
    }

    @Test
    void shouldCountOnlyWhenTheReadShowsNoNewerTerm() {
        answerRenewal(2, TTL_SECONDS);
        assertThat(results).isEmpty();

        answerRead(2);

        assertThat(results).containsExactly(OptionalLong.of(startNanos));
    }

    @Test
    void shouldRenewAgainWhenAFormerLeaderHasAnswered() {
        answerRenewal(2, TTL_SECONDS);
        member.advance(Duration.ofSeconds(1));
        answerRead(3);
        assertThat(results).isEmpty();

        answerRenewal(3, TTL_SECONDS);
        assertThat(results).isEmpty();
        answerRead(3);

        assertThat(results).containsExactly(OptionalLong.of(member.connection.thread.now()));
    }

    /** A successor that was elected between the read and the repetition counts the TTL from its election. */
    @Test
    void shouldCountFromTheReadIfTheRenewalWasRepeatedLater() {
        member.answer(Status.UNAVAILABLE);
        answerRead(2);
        member.advance(Duration.ofSeconds(1));

        answerRenewal(2, TTL_SECONDS);

        assertThat(results).containsExactly(OptionalLong.of(startNanos));
    }

    @Test
    void shouldReportAnEndedLeaseWithoutTheRead() {
        answerRenewal(2, 0);

        assertThat(results).containsExactly(OptionalLong.empty());
        assertThat(member.isIdle()).isTrue();
    }

    @Test
    void shouldReportAnEndedLeaseAfterTheReadHasFailed() {
        failReadBeforeRenewal();

        answerRenewal(2, 0);

        assertThat(results).containsExactly(OptionalLong.empty());
    }

    @Test
    void shouldNotCountARenewalWhoseReadHasFailed() {
        failReadBeforeRenewal();

        answerRenewal(2, TTL_SECONDS);

        assertThat(results).isEmpty();
        assertThat(failures).hasSize(1);
    }

    private void failReadBeforeRenewal() {
        assertThat(member.answer(Status.UNAVAILABLE)).isInstanceOf(LeaseKeepAliveRequest.class);
        assertThat(member.answer(Status.PERMISSION_DENIED)).isInstanceOf(MemberListRequest.class);
        member.advance(Duration.ofSeconds(1));
    }

    private void answerRenewal(long term, long ttlSeconds) {
        LeaseKeepAliveResponse response = LeaseKeepAliveResponse.newBuilder()
                .setHeader(header(term))
                .setTTL(ttlSeconds)
                .build();
        assertThat(member.answer(response)).isInstanceOf(LeaseKeepAliveRequest.class);
    }

    private void answerRead(long term) {
        MemberListResponse response =
                MemberListResponse.newBuilder().setHeader(header(term)).build();
        assertThat(member.answer(response)).isInstanceOf(MemberListRequest.class);
    }

    private static ResponseHeader header(long term) {
        return ResponseHeader.newBuilder().setRaftTerm(term).build();
    }
}
