package dev.cairn.simulation;

import dev.cairn.admin.accounting.UsageReport;
import dev.cairn.mvcc.KvException;
import dev.cairn.proto.cairnpb.PrefixUsage;
import dev.cairn.proto.cairnpb.QuotaUsage;
import dev.cairn.proto.cairnpb.UsageRequest;
import dev.cairn.raft.PeerProgress;
import dev.cairn.raft.RaftRole;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The state of a cluster at rest: it has a leader and no leases, and all its members are equal. Stateless. */
final class Agreement {
    private Agreement() {}

    /** Null if the cluster is at rest. */
    static @Nullable String violation(Simulation simulation) {
        SimProcess leading = newestLeader(simulation);
        if (leading == null) {
            return "liveness: no leader after all faults have ended";
        }
        if (leading.lessor.size() > 0) {
            return "leases: " + leading.lessor.size() + " leases are left after their time";
        }
        for (long id : leading.raftStatus().progress().keySet()) {
            if (leading.cluster.view().member(id) == null) {
                return "agreement: the leader " + leading.member() + " counts " + Long.toHexString(id)
                        + ", who is no member";
            }
            SimMember machine = simulation.machineOf(id);
            SimProcess process = machine == null ? null : machine.process();
            if (process == null) {
                return "liveness: " + machine + " does not run after all faults have ended";
            }
            if (process.apply.appliedIndex() != leading.apply.appliedIndex()
                    || process.checks.digest() != leading.checks.digest()
                    || !process.raftStatus()
                            .configuration()
                            .equals(leading.raftStatus().configuration())
                    || hash(process) != hash(leading)
                    || !space(process).equals(space(leading))) {
                return "agreement: " + machine + " is at " + process.apply.appliedIndex() + " "
                        + process.raftStatus().configuration() + ", the leader " + leading.member() + " at "
                        + leading.apply.appliedIndex() + " "
                        + leading.raftStatus().configuration();
            }
        }
        return null;
    }

    /** The leader of a cluster at rest, and all that follow it. */
    static List<SimProcess> followers(Simulation simulation) {
        return Objects.requireNonNull(newestLeader(simulation)).raftStatus().progress().keySet().stream()
                .map(id -> Objects.requireNonNull(simulation.machineOf(id)))
                .map(machine -> Objects.requireNonNull(machine.process()))
                .toList();
    }

    /** The highest index that any member has acknowledged to the leader; {@link Long#MAX_VALUE} without a leader. */
    static long highestMatch(Simulation simulation) {
        return Stream.ofNullable(newestLeader(simulation))
                .flatMap(leading -> leading.raftStatus().progress().values().stream())
                .mapToLong(PeerProgress::match)
                .max()
                .orElse(Long.MAX_VALUE);
    }

    private static @Nullable SimProcess newestLeader(Simulation simulation) {
        return simulation.members().stream()
                .map(SimMember::process)
                .filter(Objects::nonNull)
                .filter(process -> process.raftStatus().softState().role() == RaftRole.LEADER)
                .max(Comparator.comparingLong(process -> process.status.term()))
                .orElse(null);
    }

    /** The space of all keys, after a check that the counters of the quotas equal this recount. */
    private static PrefixUsage space(SimProcess process) {
        try {
            PrefixUsage total = UsageReport.of(process.store, UsageRequest.getDefaultInstance(), () -> false)
                    .getTotal();
            for (QuotaUsage usage : process.store.quotas().list()) {
                if (usage.getKeys() != total.getKeys() || usage.getBytes() != total.getBytes()) {
                    throw new AssertionError("quotas: " + process.member() + " has " + usage + ", but counts " + total);
                }
            }
            return total.toBuilder().clearWrites().clearReads().build();
        } catch (KvException e) {
            throw new AssertionError(e);
        }
    }

    private static int hash(SimProcess process) {
        try {
            return process.store.hashKv(0).hash();
        } catch (KvException e) {
            throw new AssertionError(e);
        }
    }
}
