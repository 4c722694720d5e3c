package dev.cairn.remote;

import com.google.common.collect.Lists;
import dev.cairn.clientcore.port.CallStream;
import dev.cairn.clientcore.port.Headers;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Sends the renewals that are due together as batches, each on one stream. Waking up and opening a stream cost the
 * member far more than a renewal does. {@link #start} is for any thread; the state is confined to {@code etcd-io}.
 *
 * <p>A stream carries only one batch, for two reasons. A member answers a stream in order, so a renewal that a follower
 * has forwarded to a dead leader would delay all later batches. And etcd's gRPC proxy delays the second renewal of a
 * lease on one stream.
 *
 * <p>A slow batch keeps handing half of its renewals to a new stream, until each has its own or the streams are many.
 * The first response to a renewal counts, whichever stream brings it.
 */
final class RenewalStreams {
    private static final int BATCH_SIZE = 128;
    private static final long GATHERING_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /**
     * No batch is split while this many batches are open. Splitting repeats renewals, which would overwhelm a busy
     * member.
     */
    private static final int SPLIT_BATCHES_MAX = BATCH_SIZE;

    private static final Status NOT_REACHED =
            Status.UNAVAILABLE.withDescription("the renewal of another lease has ended the stream");

    private final MemberConnection link;
    private final Network network;

    /** The renewals that are not sent yet, by their token, which is a property of the stream. */
    private final Map<String, List<PendingRenewal>> gathered = new LinkedHashMap<>();

    private final Set<Batch> open = new HashSet<>();

    RenewalStreams(MemberConnection link, Network network) {
        this.link = link;
        this.network = network;
    }

    CallStream<LeaseKeepAliveRequest> start(
            Metadata headers, LeaseKeepAliveRequest request, CallStream.Listener<LeaseKeepAliveResponse> listener) {
        PendingRenewal renewal = new PendingRenewal(headers, request, listener);
        network.execute(() -> gather(renewal));
        return renewal;
    }

    private void gather(PendingRenewal renewal) {
        if (gathered.isEmpty()) {
            var _ = network.schedule(GATHERING_NANOS, this::sendGathered);
        }
        gathered.computeIfAbsent(Headers.tokenOf(renewal.headers), token -> new ArrayList<>())
                .add(renewal);
    }

    private void sendGathered() {
        for (List<PendingRenewal> ofToken : gathered.values()) {
            ofToken.removeIf(renewal -> renewal.ended);
            Lists.partition(ofToken, BATCH_SIZE).forEach(this::send);
        }
        gathered.clear();
    }

    private void send(List<PendingRenewal> renewals) {
        Batch batch = new Batch(renewals);
        renewals.stream().skip(1).forEach(renewal -> batch.call.send(renewal.request));
    }

    /** One renewal, which its caller sees as a stream of its own. */
    private final class PendingRenewal implements CallStream<LeaseKeepAliveRequest> {
        private final Metadata headers;
        private final LeaseKeepAliveRequest request;
        private final CallStream.Listener<LeaseKeepAliveResponse> listener;
        private boolean ended;

        PendingRenewal(
                Metadata headers, LeaseKeepAliveRequest request, CallStream.Listener<LeaseKeepAliveResponse> listener) {
            this.headers = headers;
            this.request = request;
            this.listener = listener;
        }

        void answer(LeaseKeepAliveResponse response) {
            if (!ended) {
                listener.onReply(new RemoteCall.Decoded<>(response));
                end(Status.OK);
            }
        }

        void end(Status status) {
            if (!ended) {
                listener.onClose(status);
                ended = true;
            }
        }

        @Override
        public void offer(LeaseKeepAliveRequest another) {
            throw new UnsupportedOperationException("a renewal has one request");
        }

        @Override
        public void next() {
            throw new UnsupportedOperationException("a renewal has one response");
        }

        @Override
        public void cancel() {
            network.execute(() -> end(Status.CANCELLED));
        }
    }

    private final class Batch {
        private final RemoteCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call;

        /** The renewals whose responses this stream still owes, in order. */
        private final List<PendingRenewal> unanswered;

        /** The renewals that have not been handed to another stream. */
        private final List<PendingRenewal> own;

        private Future<?> review;

        /** Opens the stream with the first renewal. That renewal is never handed on, so gRPC may keep its headers. */
        Batch(List<PendingRenewal> renewals) {
            unanswered = new ArrayList<>(renewals);
            own = new ArrayList<>(renewals);
            review = network.schedule(SLOW_NANOS, this::split);
            open.add(this);
            PendingRenewal first = renewals.getFirst();
            call = link.openStream(
                    LeaseGrpc.getLeaseKeepAliveMethod(), first.headers, first.request, this::answered, this::closed);
        }

        private void answered(LeaseKeepAliveResponse response) {
            unanswered.stream()
                    .filter(renewal -> renewal.request.getID() == response.getID())
                    .findFirst()
                    .ifPresent(renewal -> {
                        unanswered.remove(renewal);
                        renewal.answer(response);
                    });
            if (unanswered.isEmpty()) {
                end();
                call.cancel();
            } else {
                call.next();
            }
        }

        private void split() {
            own.removeIf(renewal -> renewal.ended);
            if (own.isEmpty()) {
                end();
                // After a first response, cancel() would wait for the member to end the stream.
                call.redirect("no renewal waits for this stream");
                return;
            }
            // The last renewal stays only if it is not behind a renewal that was given up.
            int staying = own.getFirst() == unanswered.getFirst() ? (own.size() + 1) / 2 : own.size() / 2;
            List<PendingRenewal> leaving = own.subList(staying, own.size());
            if (!leaving.isEmpty() && open.size() < SPLIT_BATCHES_MAX) {
                send(leaving);
                leaving.clear();
            }
            review = network.schedule(SLOW_NANOS, this::split);
        }

        private void end() {
            review.cancel(false);
            open.remove(this);
        }

        /** A refusal, as for a missing permission, is meant only for the renewal whose turn it was. */
        private void closed(Status status) {
            end();
            if (!unanswered.isEmpty() && own.contains(unanswered.getFirst())) {
                unanswered.getFirst().end(status);
            }
            own.forEach(renewal -> renewal.end(status.getCode() == Status.Code.UNAVAILABLE ? status : NOT_REACHED));
        }
    }
}
