package dev.cairn.rpc;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.IntendedMembers;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.proto.cairnpb.MemberUrls;
import dev.cairn.proto.cairnpb.MembersComparison;
import dev.cairn.proto.cairnpb.MembersComparison.Declared;
import dev.cairn.proto.cairnpb.NoArguments;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;

/** The calls that declare the intended members, and compare a list with them. Thread-safe; no call blocks. */
public record IntendedMembersCalls(Cluster cluster, ReadGate reads, Proposer proposer) {
    private static final int URLS_MAX = 64;
    private static final int REQUEST_BYTES_MAX = 32 << 10;

    void declare(MemberUrls request, StreamObserver<NoArguments> call) {
        if (!isValid(request, call)) {
            return;
        }
        IntendedMembers list = new IntendedMembers(request.getPeerURLsList());
        reads.await(Calls.continuing(call, index -> {
            Cluster.View view = cluster.view();
            if (view.voters().stream().noneMatch(voter -> list.names(voter.peerUrls()))) {
                Calls.refuse(call, Status.FAILED_PRECONDITION, "the list has the peer URL of none of the voters");
            } else {
                // Even if this member has the list. A member that ran another server at that time lacks it.
                proposer.propose(list.proposal(), Calls.answering(call, result -> NoArguments.getDefaultInstance()));
            }
        }));
    }

    void compare(MemberUrls request, StreamObserver<MembersComparison> call) {
        if (!isValid(request, call)) {
            return;
        }
        IntendedMembers list = new IntendedMembers(request.getPeerURLsList());
        reads.await(Calls.answering(call, index -> {
            Cluster.View view = cluster.view();
            Declared declared = list.equals(view.intended()) ? Declared.SAME : Declared.OTHER;
            return MembersComparison.newBuilder()
                    .setDeclared(view.intended().isDeclared() ? declared : Declared.NONE)
                    .setHasSurplus(view.members().stream().anyMatch(member -> list.excludes(member.peerUrls())))
                    .build();
        }));
    }

    private static boolean isValid(MemberUrls request, StreamObserver<?> call) {
        boolean valid = request.getPeerURLsCount() <= URLS_MAX
                && request.getSerializedSize() <= REQUEST_BYTES_MAX
                && Reconfiguration.isUsable(request.getPeerURLsList());
        if (!valid) {
            Calls.refuse(
                    call,
                    Status.INVALID_ARGUMENT,
                    "the list must have 1 to " + URLS_MAX + " valid peer URLs, and at most " + REQUEST_BYTES_MAX
                            + " bytes");
        }
        return valid;
    }
}
