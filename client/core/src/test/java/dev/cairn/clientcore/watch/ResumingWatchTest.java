package dev.cairn.clientcore.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeyRange;
import dev.cairn.clientcore.ScriptedMember;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a remote watch does after responses that are too large. */
class ResumingWatchTest {
    private final ScriptedMember member = new ScriptedMember();
    private final List<Long> revisions = new ArrayList<>();
    private CompletableFuture<Reason> failure;

    @BeforeEach
    void watch() {
        member.remote = true;
        failure = member.client
                .watch(KeyRange.key("key"), 1)
                .forEach(events -> revisions.add(events.get(0).revision()))
                .ended()
                .handle((done, cause) -> ((EtcdException) cause).reason());
    }

    private void sendOversized(int times) {
        for (int i = 0; i < times; i++) {
            assertThat(failure).isNotDone();
            member.answer(Status.RESOURCE_EXHAUSTED.withDescription("gRPC message exceeds maximum size"));
        }
    }

    private static WatchResponse.Builder event(long revision, int valueBytes) {
        WatchResponse.Builder response = WatchResponse.newBuilder();
        response.addEventsBuilder()
                .getKvBuilder()
                .setModRevision(revision)
                .setValue(ByteString.copyFrom(new byte[valueBytes]));
        return response;
    }

    @Test
    void shouldRetryWhileItAdvancesAndThenGiveUp() {
        for (long revision = 2; revision <= 3; revision++) {
            sendOversized(8);
            member.stream(event(revision, 0).build());
        }
        sendOversized(9);

        assertThat(revisions).containsExactly(2L, 3L);
        assertThat(failure).isCompletedWithValue(Reason.TOO_LARGE);
    }

    @Test
    void shouldNotRetryARevisionThatExceedsTheBudget() {
        sendOversized(1);
        member.stream(event(2, 20_000).setFragment(true).build());

        assertThat(failure).isCompletedWithValue(Reason.TOO_LARGE);
    }
}
