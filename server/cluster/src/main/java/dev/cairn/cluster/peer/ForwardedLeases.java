package dev.cairn.cluster.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.Renewal;
import dev.cairn.member.Replication;
import dev.cairn.member.lease.LeaderLessor;
import dev.cairn.member.lease.LeaseRenewals;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.request.Completion;
import dev.cairn.peers.PeerClient;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cairn.proto.leasepb.LeaseInternalRequest;
import dev.cairn.proto.leasepb.LeaseInternalResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Sends lease requests of this member's clients to the leader, where {@link LeaseForwarding} handles them. Retries with
 * the current leader until the request times out. Thread-safe; never blocks. {@link LeaderRequests} bounds the
 * requests in flight.
 */
public final class ForwardedLeases implements LeaderLessor {
    private static final int OK = 200;
    private static final int NOT_FOUND = 404;

    /** A report is about the present, and the next one follows soon. This bounds those in flight. */
    private static final Duration REPORT_LIMIT = Duration.ofSeconds(1);

    private final Lessor lessor;
    private final LeaseRenewals renewals;
    private final LeaderRequests requests;

    /**
     * Apart from the other requests, because a report must not wait behind the renewals that it is about. A member that
     * has lost its leader reports to the last one, which may lead on, and only have been late with its heartbeats.
     */
    private final LeaderRequests reports;

    /** @param lessor this member's own, used if it becomes the leader in the meantime */
    public ForwardedLeases(Replication replication, Lessor lessor, LeaseRenewals renewals, PeerCalls calls) {
        this.lessor = lessor;
        this.renewals = renewals;
        StatusBoard status = replication.status();
        requests = new LeaderRequests(replication.cluster(), status::leader, calls, replication.requestTimeout());
        reports = new LeaderRequests(replication.cluster(), status::lastLeader, calls, REPORT_LIMIT);
    }

    @Override
    public void reportHeld() {
        reports.new Request(LeaseForwarding.HELD, Map.of(), new byte[0], Completion.of(told -> {}, error -> {})) {
            @Override
            boolean onReply(String url, PeerClient.@Nullable Reply reply) {
                return reply != null;
            }
        }.send();
    }

    @Override
    public void renew(long lease, Completion<Long> completion) {
        byte[] body = LeaseKeepAliveRequest.newBuilder().setID(lease).build().toByteArray();
        new LeaseRequest<Long>(LeaseForwarding.RENEW, body, completion) {
            @Override
            void serveLocally() {
                renewals.renew(lease, completion.after(renewal -> {
                    if (renewal.state() == Renewal.State.NOT_PRIMARY) {
                        retry();
                    } else {
                        completion.complete(renewal.ttlSeconds());
                    }
                }));
            }

            @Override
            Long unknown() {
                return 0L;
            }

            @Override
            Long decode(byte[] answer) throws InvalidProtocolBufferException {
                return LeaseKeepAliveResponse.parseFrom(answer).getTTL();
            }
        }.send();
    }

    @Override
    public void timeToLive(
            LeaseTimeToLiveRequest request, Completion<LeaseTimeToLiveResponse> completion, Runnable local) {
        byte[] body = LeaseInternalRequest.newBuilder()
                // Unknown fields could exceed the leader's limit for these requests.
                .setLeaseTimeToLiveRequest(LeaseTimeToLiveRequest.newBuilder()
                        .setID(request.getID())
                        .setKeys(request.getKeys()))
                .build()
                .toByteArray();
        new LeaseRequest<LeaseTimeToLiveResponse>(LeaseForwarding.TIME_TO_LIVE, body, completion) {
            @Override
            void serveLocally() {
                if (lessor.isPrimary()) {
                    local.run();
                } else {
                    retry();
                }
            }

            @Override
            LeaseTimeToLiveResponse unknown() {
                return LeaseTimeToLiveResponse.newBuilder()
                        .setID(request.getID())
                        .setTTL(-1)
                        .build();
            }

            @Override
            LeaseTimeToLiveResponse decode(byte[] answer) throws InvalidProtocolBufferException {
                return LeaseInternalResponse.parseFrom(answer).getLeaseTimeToLiveResponse();
            }
        }.send();
    }

    /** A proxy, or a stopped member of an earlier build, has that status for a path that it does not know. */
    private static boolean isLeaseUnknown(PeerClient.Reply reply) {
        return reply.status() == NOT_FOUND
                && new String(reply.body(), StandardCharsets.UTF_8).contains(LeaseForwarding.NOT_FOUND);
    }

    private abstract class LeaseRequest<V> extends LeaderRequests.Request {
        private final Completion<V> completion;

        LeaseRequest(String path, byte[] body, Completion<V> completion) {
            requests.super(path, Map.of("Content-Type", "application/protobuf"), body, completion);
            this.completion = completion;
        }

        abstract void serveLocally();

        @Override
        Runnable localService() {
            return this::serveLocally;
        }

        abstract V unknown();

        abstract V decode(byte[] answer) throws InvalidProtocolBufferException;

        @Override
        boolean onReply(String url, PeerClient.@Nullable Reply reply) {
            if (reply != null && reply.status() == LeaseForwarding.TOO_LARGE) {
                completion.fail(EtcdError.RESPONSE_TOO_LARGE);
                return true;
            }
            if (reply == null || (reply.status() != OK && !isLeaseUnknown(reply))) {
                return false;
            }
            try {
                completion.complete(reply.status() == OK ? decode(reply.body()) : unknown());
            } catch (InvalidProtocolBufferException e) {
                retry();
            }
            return true;
        }
    }
}
