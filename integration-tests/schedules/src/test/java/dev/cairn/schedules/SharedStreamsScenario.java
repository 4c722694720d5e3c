package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.clientcore.port.CallStream;
import dev.cairn.clientcore.port.Headers;
import dev.cairn.clientcore.port.UndecodedResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.remote.LoopbackLink;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Callers start, read and cancel the watches and renewals of a remote client, while its link may be retired. Each gets
 * only its own responses, in order, and hears of its end once. No stream stays open.
 */
final class SharedStreamsScenario {
    /** So many watches take a stream each, and further ones have to share. */
    private static final int WATCH_STREAMS = 32;

    private final Schedule schedule;
    private final ExecutorService loop;
    private final LoopbackLink link;
    private final boolean retires;
    private final Queue<Receiver<?, ?>> receivers = new ConcurrentLinkedQueue<>();

    SharedStreamsScenario(Schedule schedule) {
        this.schedule = schedule;
        this.loop = schedule.newLoop("etcd-io");
        this.link = new LoopbackLink(loop);
        this.retires = schedule.oneIn(3);
    }

    void run() throws Exception {
        List<Receiver<WatchRequest, WatchResponse>> unread = Stream.generate(() -> watch(1))
                .limit(schedule.oneIn(4) ? WATCH_STREAMS : 0)
                .toList();
        schedule.awaitIdle();

        for (long number : List.of(10, 20)) {
            int responses = schedule.below(LoopbackLink.WATCH_RESPONSES + 1);
            schedule.start("watching", () -> read(number, responses));
            boolean cancels = schedule.oneIn(2);
            schedule.start("renewing", () -> renew(number, cancels));
        }
        if (retires) {
            schedule.start("retiring", link::retire);
        }
        unread.forEach(watch -> watch.stream.cancel());
        schedule.join();
        schedule.awaitIdle();
        loop.shutdown();

        receivers.forEach(each -> assertThat(each.ends).as("ends of a call").hasValue(1));
        assertThat(link.openCalls()).as("open streams").isZero();
    }

    private Receiver<WatchRequest, WatchResponse> watch(long revision) {
        WatchCreateRequest.Builder creation = WatchCreateRequest.newBuilder().setStartRevision(revision);
        return new Receiver<>(
                WatchGrpc.getWatchMethod(),
                WatchRequest.newBuilder().setCreateRequest(creation).build());
    }

    private void read(long revision, int responses) throws InterruptedException {
        Receiver<WatchRequest, WatchResponse> watch = watch(revision);
        for (int i = 0; i < responses; i++) {
            Optional<WatchResponse> response = watch.take();
            if (response.isEmpty()) {
                break;
            }
            assertThat(response.get().getHeader().getRevision()).isEqualTo(revision + i);
            watch.stream.next();
        }
        watch.stream.cancel();
    }

    private void renew(long lease, boolean cancels) throws InterruptedException {
        Receiver<LeaseKeepAliveRequest, LeaseKeepAliveResponse> renewal = new Receiver<>(
                LeaseGrpc.getLeaseKeepAliveMethod(),
                LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        if (!cancels) {
            renewal.take().ifPresent(response -> assertThat(response.getID()).isEqualTo(lease));
        }
        renewal.stream.cancel();
    }

    private final class Receiver<Q, R> implements CallStream.Listener<R> {
        private final BlockingQueue<Optional<R>> responses = new LinkedBlockingQueue<>();
        private final AtomicInteger ends = new AtomicInteger();
        private final CallStream<Q> stream;

        Receiver(MethodDescriptor<Q, R> method, Q request) {
            receivers.add(this);
            stream = link.endpoint().start(method, Headers.of("", true), request, true, this);
        }

        /** Empty if the retirement has ended the call. */
        Optional<R> take() throws InterruptedException {
            Optional<R> response = responses.take();
            assertThat(response.isPresent() || retires)
                    .as("a response before the end")
                    .isTrue();
            return response;
        }

        @Override
        public void onReply(UndecodedResponse<R> reply) {
            responses.add(Optional.of(reply.read(Long.MAX_VALUE)));
        }

        @Override
        public void onClose(Status status) {
            ends.incrementAndGet();
            responses.add(Optional.empty());
        }
    }
}
