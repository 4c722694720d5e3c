package dev.cairn.rpc;

import dev.cairn.member.entry.QuotaEntry;
import dev.cairn.member.request.Proposer;
import dev.cairn.mvcc.accounting.PrefixQuotas;
import dev.cairn.mvcc.accounting.QuotaRules;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.QuotaUsage;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Optional;

/** Proposes a quota if all members enforce it, and otherwise says why not. Stateless. */
final class QuotaChange {
    private QuotaChange() {}

    static void propose(
            PrefixQuota quota,
            List<MemberOverview> members,
            PrefixQuotas quotas,
            Proposer proposer,
            StreamObserver<QuotaUsage> call) {
        // Once a quota is in force, a member that is down must not prevent a change.
        Optional<String> withoutQuotas = members.stream()
                .filter(each -> quotas.isEmpty() && !each.getReport().getExtendedQuotas())
                .findFirst()
                .map(QuotaChange::describe);
        if (QuotaRules.hasNegativeLimit(quota)) {
            Calls.refuse(call, Status.INVALID_ARGUMENT, "the limits of a quota must not be negative");
        } else if (withoutQuotas.isPresent()) {
            Calls.refuse(
                    call, Status.FAILED_PRECONDITION, "all members must support quotas, but " + withoutQuotas.get());
        } else if (!quotas.suspended().isEmpty()) {
            // Their resumption could overwrite this change.
            Calls.refuse(
                    call,
                    Status.FAILED_PRECONDITION,
                    "the quotas of the restored snapshot are suspended until all members respond and support that");
        } else {
            proposer.propose(QuotaEntry.of(QuotaRules.withMargin(quota)), Calls.answering(call, result ->
                    (QuotaUsage) QuotaEntry.unlessRefused(result).message()));
        }
    }

    private static String describe(MemberOverview member) {
        String state = member.getVersion().isEmpty() ? "does not respond" : "runs etcd " + member.getVersion();
        return "member \"" + member.getName() + "\" (" + Long.toHexString(member.getId()) + ") " + state;
    }
}
