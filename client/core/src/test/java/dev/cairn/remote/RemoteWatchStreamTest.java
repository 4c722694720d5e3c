package dev.cairn.remote;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.clientcore.port.CallStream;
import dev.cairn.clientcore.port.Headers;
import dev.cairn.clientcore.port.UndecodedResponse;
import dev.cairn.proto.Namespace;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The test gives the responses itself, in orders that a real server produces only now and then. */
class RemoteWatchStreamTest {
    private final SimNetwork network = new SimNetwork(new Random(1));
    private SimChannel channel;
    private RemoteWatchStream stream;

    private final class Reader implements CallStream.Listener<WatchResponse> {
        final RemoteWatcher watcher = new RemoteWatcher(network, WatchRequest.getDefaultInstance(), this);
        final List<Long> revisions = new ArrayList<>();
        boolean reads = true;
        Status end = Status.OK;

        Reader() {
            stream.add(watcher);
        }

        @Override
        public void onReply(UndecodedResponse<WatchResponse> reply) {
            revisions.add(reply.read(Long.MAX_VALUE).getHeader().getRevision());
            if (reads) {
                watcher.next();
            }
        }

        @Override
        public void onClose(Status status) {
            end = status;
        }
    }

    @BeforeEach
    void connect() {
        SimMember member = new SimMember(network, new SimStore(network, new SimLedger(), 1, 1));
        member.become(SimMember.Mode.FROZEN);
        channel = new SimChannel(network, member, new MeteredAddress(network.listen(() -> member)));
        MemberConnection link = new MemberConnection(
                new MemberUrl(false, "etcd", 1),
                channel,
                network,
                new ClusterState(rolledBack -> {}),
                new KeyPrefix(new Namespace(ByteString.EMPTY)));
        stream = new RemoteWatchStream(link, network, Headers.of("", true), false);
    }

    private static WatchResponse.Builder to(long id, long revision) {
        return WatchResponse.newBuilder()
                .setWatchId(id)
                .setHeader(ResponseHeader.newBuilder().setRevision(revision));
    }

    private void respond(WatchResponse.Builder response) {
        channel.calls.get(0).respond(response.build());
        network.runFor(Duration.ofSeconds(1));
    }

    @Test
    void shouldKeepAnEarlierReportOfProgressFromANewWatcher() {
        Reader first = new Reader();
        first.watcher.offer(WatchRequest.getDefaultInstance());
        respond(to(0, 1).setCreated(true));
        Reader second = new Reader();
        respond(to(1, 5).setCreated(true));
        respond(to(-1, 5));
        respond(to(-1, 6));

        assertThat(first.revisions).containsExactly(1L, 5L, 6L);
        assertThat(second.revisions).containsExactly(5L, 6L);
    }

    @Test
    void shouldReportTheProgressOfAnIdleStoreToAFirstWatcherThatAskedEarly() {
        Reader only = new Reader();
        only.watcher.offer(WatchRequest.getDefaultInstance());
        network.runFor(Duration.ofSeconds(1));

        respond(to(0, 5).setCreated(true));
        respond(to(-1, 5));

        assertThat(only.revisions).containsExactly(5L, 5L);
    }

    @Test
    void shouldGiveEachConfirmationAndRefusalToItsWatcher() {
        List<Reader> readers = Stream.generate(Reader::new).limit(4).toList();
        respond(to(0, 1).setCreated(true));
        readers.get(1).watcher.cancel();
        respond(to(1, 2).setCreated(true));
        respond(to(1, 2).setCreated(true));
        respond(to(0, 3).setCreated(true).setCanceled(true));
        respond(to(2, 4).setCreated(true));

        assertThat(readers.stream().map(reader -> reader.revisions))
                .containsExactly(List.of(1L), List.of(), List.of(3L), List.of(4L));
    }

    @Test
    void shouldEndASlowReaderAfterABacklogWithoutGaps() {
        Reader slow = new Reader();
        Reader quick = new Reader();
        slow.reads = false;
        respond(to(0, 1).setCreated(true));
        respond(to(1, 1).setCreated(true));
        for (int revision = 2; revision < 9; revision++) {
            WatchResponse.Builder large = to(0, revision);
            large.addEventsBuilder().getKvBuilder().setValue(ByteString.copyFrom(new byte[600_000]));
            respond(large);
        }
        slow.reads = true;
        slow.watcher.next();
        respond(to(1, 9));

        assertThat(slow.revisions).containsExactly(1L, 2L, 3L);
        assertThat(slow.end.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(quick.revisions).containsExactly(1L, 9L);
    }
}
