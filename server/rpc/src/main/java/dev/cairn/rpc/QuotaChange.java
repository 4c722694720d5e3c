package dev.cairn.rpc;

import dev.cairn.member.api.Proposer;
import dev.cairn.member.api.QuotaEntry;
import dev.cairn.mvcc.accounting.PrefixQuotas;
import dev.cairn.mvcc.accounting.QuotaRules;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.QuotaUsage;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Proposes a quota in the form that all members enforce, or says why there is none. Stateless. */
final class QuotaChange {
    private QuotaChange() {}

    static void propose(
            PrefixQuota quota,
            List<MemberOverview> members,
            PrefixQuotas quotas,
            Proposer proposer,
            StreamObserver<QuotaUsage> call) {
        // Once a kind of quota is in force, a member that is down must not prevent a change.
        Optional<String> withoutQuotas = first(members, each -> quotas.isEmpty() && !each.hasReport());
        Optional<String> withoutExtended = first(
                members, each -> !quotas.hasExtended() && !each.getReport().getExtendedQuotas());
        if (QuotaRules.hasNegativeLimit(quota)) {
            Calls.refuse(call, Status.INVALID_ARGUMENT, "the limits of a quota must not be negative");
        } else if (withoutQuotas.isPresent()) {
            Calls.refuse(
                    call, Status.FAILED_PRECONDITION, "all members must support quotas, but " + withoutQuotas.get());
        } else if (withoutExtended.isPresent() && quota.getMaxHistoryBytes() > 0) {
            Calls.refuse(
                    call,
                    Status.FAILED_PRECONDITION,
                    "all members must support limits on history, but " + withoutExtended.get());
        } else if (!quotas.suspended().isEmpty()) {
            // Their resumption could overwrite this change.
            Calls.refuse(
                    call,
                    Status.FAILED_PRECONDITION,
                    "the quotas of the restored snapshot are suspended until all members respond and support that");
        } else {
            PrefixQuota enforced = withoutExtended.isPresent() ? QuotaRules.basic(quota) : QuotaRules.withMargin(quota);
            proposer.propose(QuotaEntry.of(enforced), Calls.answering(call, result ->
                    (QuotaUsage) QuotaEntry.unlessRefused(result).message()));
        }
    }

    /** Describes the first member that lacks something. */
    private static Optional<String> first(List<MemberOverview> members, Predicate<MemberOverview> lacks) {
        return members.stream().filter(lacks).findFirst().map(each -> {
            String state = each.hasReport()
                    ? "runs an earlier Cairn"
                    : each.getVersion().isEmpty()
                            ? "does not respond"
                            : "runs etcd " + each.getVersion() + " or a Cairn without them";
            return "member \"" + each.getName() + "\" (" + Long.toHexString(each.getId()) + ") " + state;
        });
    }
}
