package dev.cairn.rpc;

import dev.cairn.member.request.MemberStatus;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.transport.calls.CuttableStreams;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import java.util.function.BooleanSupplier;

/**
 * Ends streams that require a leader if there has been none at several checks in a row. Reconnecting a stream costs
 * more than repeating a refused request, so a single election does not end streams.
 *
 * <p>A stalled member counts as one without a leader: it may still hear from the leader, but its clients hear nothing.
 * Renewals are exempt from that. They need no disk, and a lease would end if its holder had nowhere else to go.
 *
 * <p>Thread-safe; {@link #check} is confined to one thread, which must not depend on the disk.
 */
public final class LeaderWatch {
    private static final int CHECKS_WITHOUT_LEADER = 3;

    private final MemberStatus status;
    private final BooleanSupplier stalled;
    private final Runnable onRenewalsRefused;
    private final CuttableStreams streams = new CuttableStreams();
    private final CuttableStreams renewals = new CuttableStreams();
    private int checksWithoutLeader;

    public LeaderWatch(MemberStatus status, BooleanSupplier stalled, Runnable onRenewalsRefused) {
        this.onRenewalsRefused = onRenewalsRefused;
        this.status = status;
        this.stalled = stalled;
    }

    /** Whether a call that requires a leader may begin. */
    boolean admits(ServerCall<?, ?> call) {
        boolean hasLeader = status.hasLeader();
        if (!renews(call)) {
            return hasLeader && !stalled.getAsBoolean();
        }
        if (!hasLeader) {
            onRenewalsRefused.run();
        }
        return hasLeader;
    }

    private static boolean renews(ServerCall<?, ?> call) {
        return call.getMethodDescriptor()
                .getFullMethodName()
                .equals(LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName());
    }

    /** Checks whether there is a leader. To be called once per election timeout. */
    public void check() {
        checksWithoutLeader = status.hasLeader() ? 0 : checksWithoutLeader + 1;
        boolean leaderless = checksWithoutLeader >= CHECKS_WITHOUT_LEADER;
        if (leaderless && renewals.size() > 0) {
            onRenewalsRefused.run();
            renewals.cutAll(EtcdError.NO_LEADER.status());
        }
        if (leaderless || stalled.getAsBoolean()) {
            streams.cutAll(EtcdError.NO_LEADER.status());
        }
    }

    <Q, R> ServerCall.Listener<Q> start(ServerCall<Q, R> call, Metadata metadata, ServerCallHandler<Q, R> next) {
        return (renews(call) ? renewals : streams).start(call, metadata, next);
    }

    /** The number of open streams that require a leader. */
    int streams() {
        return streams.size() + renewals.size();
    }
}
