package dev.cairn.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.EmptyResponse;
import dev.cairn.proto.membershippb.ClusterMemberAttrSetRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * Goal: a member is published once, whichever of its proposals is applied. Method: the test completes the proposals.
 */
class MemberPublisherTest {
    private final List<Completion<StoreResponse>> proposed = new ArrayList<>();
    private final AtomicInteger published = new AtomicInteger();
    private final MemberPublisher publication = new MemberPublisher(
            1,
            ClusterMemberAttrSetRequest.newBuilder().setMemberID(2).build(),
            (request, completion) -> {
                assertThat(request.getClusterMemberAttrSet().getMemberID()).isEqualTo(2);
                proposed.add(completion);
            },
            published::incrementAndGet);

    private void applied(int proposal) {
        proposed.get(proposal).complete(StoreResponse.of(EmptyResponse.getDefaultInstance()));
    }

    @Test
    void shouldProposeAgainAfterTheStoreWasReplaced() {
        publication.start();
        publication.republish();
        assertThat(proposed).hasSize(2);

        applied(1);
        assertThat(published).hasValue(1);
    }

    @Test
    void shouldPublishOnceWhenBothAreApplied() {
        publication.start();
        publication.republish();
        applied(0);
        applied(1);
        publication.republish();
        assertThat(proposed).hasSize(2);
        assertThat(published).hasValue(1);
    }

    @Test
    void shouldRetryUntilAppliedOrStopped() {
        publication.start();
        proposed.get(0).fail(EtcdError.TIMEOUT);
        publication.retry();
        publication.retry();
        proposed.get(1).fail(EtcdError.TIMEOUT);
        publication.retry();
        assertThat(proposed).hasSize(3);

        proposed.get(2).fail(EtcdError.STOPPED);
        publication.retry();
        assertThat(proposed).hasSize(3);
    }

    @Test
    void shouldNotRetryAfterAnotherProposalWasApplied() {
        publication.start();
        publication.republish();
        applied(1);
        proposed.get(0).fail(EtcdError.TIMEOUT);
        publication.retry();
        assertThat(proposed).hasSize(2);
    }

    @Test
    void shouldPauseWhenProposalsAreRefused() {
        AtomicInteger refused = new AtomicInteger();
        MemberPublisher hasty = new MemberPublisher(
                1,
                ClusterMemberAttrSetRequest.getDefaultInstance(),
                (request, completion) -> {
                    refused.incrementAndGet();
                    completion.fail(EtcdError.TOO_MANY_REQUESTS);
                },
                published::incrementAndGet);
        hasty.start();
        assertThat(refused).hasValue(1);
        hasty.retry();
        assertThat(refused).hasValue(2);
    }
}
