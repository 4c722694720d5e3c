package dev.cairn.cluster.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.lease.LeaseException;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.Renewal;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.LeaderLessor;
import dev.cairn.member.api.LeaseRenewals;
import dev.cairn.member.api.MemberStatus;
import dev.cairn.member.api.TimeToLives;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.peers.PeerClient;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cairn.proto.leasepb.LeaseInternalRequest;
import dev.cairn.proto.leasepb.LeaseInternalResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Sends lease requests of this member's clients to the leader, where {@link LeaseForwarding} handles them. Retries with
 * the current leader until the request times out. Thread-safe; never blocks. The number of requests in flight is
 * bounded by {@link PeerClient}.
 */
public final class ForwardedLeases implements LeaderLessor {

    private static final int OK = 200;
    private static final int NOT_FOUND = 404;

    private final Cluster cluster;
    private final MemberStatus status;
    private final Lessor lessor;
    private final LeaseRenewals renewals;
    private final LeaderRequests requests;
    private final Duration requestLimit;

    /**
     * @param lessor this member's own, used if it becomes the leader in the meantime
     * @param executor runs the next attempt
     * @param requestLimit the timeout of a request
     */
    public ForwardedLeases(
            Cluster cluster,
            MemberStatus status,
            Lessor lessor,
            LeaseRenewals renewals,
            PeerClient client,
            Executor executor,
            Duration requestLimit) {
        this.cluster = cluster;
        this.status = status;
        this.lessor = lessor;
        this.renewals = renewals;
        this.requests = new LeaderRequests(status, client, executor);
        this.requestLimit = requestLimit;
    }

    @Override
    public void renew(long lease, Completion<Long> completion) {
        byte[] body = LeaseKeepAliveRequest.newBuilder().setID(lease).build().toByteArray();
        new Attempts<Long>(LeaseForwarding.RENEW, body, completion) {
            @Override
            void serveLocally() {
                renewals.renew(lease, completion.after(renewal -> {
                    if (renewal.state() == Renewal.State.NOT_PRIMARY) {
                        again();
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
        }.next();
    }

    @Override
    public void timeToLive(LeaseTimeToLiveRequest request, Completion<LeaseTimeToLiveResponse> completion) {
        byte[] body = LeaseInternalRequest.newBuilder()
                .setLeaseTimeToLiveRequest(request)
                .build()
                .toByteArray();
        new Attempts<LeaseTimeToLiveResponse>(LeaseForwarding.TIME_TO_LIVE, body, completion) {
            @Override
            void serveLocally() {
                LeaseTimeToLiveResponse response = ownTimeToLive(request);
                if (response == null) {
                    again();
                } else {
                    completion.complete(response);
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
        }.next();
    }

    /** Null if the lessor is no longer or not yet the primary, or if its keys are not attached yet. */
    private @Nullable LeaseTimeToLiveResponse ownTimeToLive(LeaseTimeToLiveRequest request) {
        try {
            LeaseTimeToLiveResponse.Builder response = TimeToLives.lookUp(lessor, request);
            return response == null ? null : response.build();
        } catch (LeaseException e) {
            return null;
        }
    }

    /** One request with all its attempts. The attempts run one after the other, so the state needs no lock. */
    private abstract class Attempts<V> {
        private final String path;
        private final byte[] body;
        private final Completion<V> completion;
        private final long deadlineNanos = System.nanoTime() + requestLimit.toNanos();

        Attempts(String path, byte[] body, Completion<V> completion) {
            this.path = path;
            this.body = body;
            this.completion = completion;
        }

        /** This member has become the leader. Completes the request, or tries {@link #again}. */
        abstract void serveLocally();

        abstract V unknown();

        abstract V decode(byte[] answer) throws InvalidProtocolBufferException;

        void next() {
            long leader = status.leader();
            if (System.nanoTime() - deadlineNanos >= 0) {
                completion.fail(leader == 0 ? EtcdError.NO_LEADER : EtcdError.TIMEOUT);
                return;
            }
            if (leader == cluster.localId()) {
                serveLocally();
                return;
            }
            Member member = leader == 0 ? null : cluster.view().member(leader);
            if (member == null) {
                again();
            } else {
                ask(member, 0);
            }
        }

        private void ask(Member leader, int at) {
            List<String> urls = leader.peerUrls();
            if (at == urls.size()) {
                again();
                return;
            }
            requests.post(
                            leader.id(),
                            urls.get(at),
                            path,
                            Map.of("Content-Type", "application/protobuf"),
                            body,
                            deadlineNanos)
                    .whenComplete((reply, failure) -> {
                        if (reply != null && reply.status() == NOT_FOUND) {
                            completion.complete(unknown());
                        } else if (reply != null && reply.status() == OK) {
                            take(reply.body());
                        } else {
                            ask(leader, at + 1);
                        }
                    });
        }

        private void take(byte[] answer) {
            V value;
            try {
                value = decode(answer);
            } catch (InvalidProtocolBufferException e) {
                again();
                return;
            }
            completion.complete(value);
        }

        void again() {
            requests.later(this::next);
        }
    }
}
