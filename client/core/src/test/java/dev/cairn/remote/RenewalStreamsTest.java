package dev.cairn.remote;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.clientcore.port.CallStream;
import dev.cairn.clientcore.port.Headers;
import dev.cairn.clientcore.port.UndecodedResponse;
import dev.cairn.proto.Namespace;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The member is frozen, and the test gives the responses itself. */
class RenewalStreamsTest {
    private static final Duration MOMENT = Duration.ofMillis(30);

    private final SimNetwork network = new SimNetwork(new Random(1));
    private final List<String> outcomes = new ArrayList<>();
    private SimChannel channel;
    private MemberConnection link;

    /** The link knows no cluster ID, like one to a gRPC proxy. */
    @BeforeEach
    void connect() {
        SimMember member = new SimMember(network, new SimStore(network, new SimLedger(), 1, 1));
        member.become(SimMember.Mode.FROZEN);
        channel = new SimChannel(network, member, new MeteredAddress(network.listen(() -> member)));
        KeyPrefix prefix = new KeyPrefix(new Namespace(ByteString.EMPTY));
        link = new MemberConnection(
                new MemberUrl(false, "etcd", 1), channel, network, new ClusterState(rolledBack -> {}), prefix);
    }

    private CallStream<?> start(long lease, String token) {
        LeaseKeepAliveRequest request =
                LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        return link.start(
                LeaseGrpc.getLeaseKeepAliveMethod(),
                Headers.of(token, true),
                request,
                true,
                new CallStream.Listener<>() {
                    @Override
                    public void onReply(UndecodedResponse<LeaseKeepAliveResponse> reply) {
                        assertThat(reply.read(Long.MAX_VALUE).getID()).isEqualTo(lease);
                    }

                    @Override
                    public void onClose(Status status) {
                        outcomes.add(lease + " " + status.getCode());
                    }
                });
    }

    private List<CallStream<?>> renew(long... leases) {
        List<CallStream<?>> renewals = LongStream.of(leases)
                .<CallStream<?>>mapToObj(lease -> start(lease, ""))
                .toList();
        network.runFor(MOMENT);
        return renewals;
    }

    private void respond(int stream, long... leases) {
        for (long lease : leases) {
            channel.calls
                    .get(stream)
                    .respond(LeaseKeepAliveResponse.newBuilder().setID(lease).build());
        }
        network.runFor(MOMENT);
    }

    @Test
    void shouldShareAStreamOnlyWithinOneBatchAndToken() {
        start(1, "other");
        renew(2, 3, 4);
        renew(5);

        assertThat(channel.calls.stream().map(call -> Headers.tokenOf(call.headers)))
                .containsExactly("other", "", "");
    }

    @Test
    void shouldRefuseOneRenewalAndLetThoseBehindItBeRepeated() {
        renew(1, 2, 3);
        respond(0, 1);
        channel.calls.get(0).end(Status.PERMISSION_DENIED);
        network.runFor(MOMENT);

        assertThat(outcomes).containsExactly("1 OK", "2 PERMISSION_DENIED", "3 UNAVAILABLE");
    }

    @Test
    void shouldSplitASlowBatchAndCountTheFirstResponse() {
        renew(1, 2, 3, 4);
        network.runFor(Duration.ofSeconds(5));
        assertThat(channel.calls).hasSize(4);

        respond(1, 3, 4);
        respond(0, 1, 2, 3, 4);
        network.runFor(Duration.ofSeconds(1));

        assertThat(outcomes).containsExactly("3 OK", "4 OK", "1 OK", "2 OK");
        assertThat(channel.calls).isEmpty();
    }

    @Test
    void shouldNotFloodASlowMemberWithStreams() {
        for (int period = 0; period < 2; period++) {
            List<CallStream<?>> renewals = renew(LongStream.rangeClosed(1, 2000).toArray());
            network.runFor(Duration.ofSeconds(5));
            assertThat(channel.calls).hasSize(128);

            renewals.forEach(CallStream::cancel);
            network.runFor(Duration.ofSeconds(1));
            assertThat(channel.calls).isEmpty();
        }
    }

    @Test
    void shouldLeaveNoRenewalBehindOneThatWasGivenUp() {
        renew(1, 2).get(0).cancel();
        SimChannel.Call<?, ?> first = channel.calls.get(0);
        network.runFor(Duration.ofSeconds(1));

        assertThat(channel.calls).hasSize(1).doesNotContain(first);
        respond(0, 2);
        assertThat(outcomes).containsExactly("1 CANCELLED", "2 OK");
    }
}
