package dev.cairn.simulation;

import dev.cairn.member.RecoveredState;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.stop.StopException;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.supervisor.protocol.BootstrapPlan;
import dev.cairn.supervisor.protocol.RepairRecord;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Stands for the part of the server's start that decides whether a member bootstraps, joins or restarts, and its ID.
 */
final class SimBootstrap {
    private final World world;
    private final SimMember machine;
    private final Member first;

    /** With {@code --auto-join}: the lists with which the machine has started empty. */
    private final Set<List<Member>> lists = new HashSet<>();

    private @Nullable String missingConsent;
    private MemberIdentity identity;

    /** Whether a start on an empty disk bootstraps the cluster. */
    private boolean bootstraps;

    /** @param first the member that the machine is set up for */
    SimBootstrap(World world, SimMember machine, long clusterId, Member first) {
        this.world = world;
        this.machine = machine;
        this.first = first;
        identity = new MemberIdentity(clusterId, first.id());
        bootstraps = isInitialMember();
    }

    MemberIdentity identity() {
        return identity;
    }

    boolean isInitialMember() {
        return world.initialMembers().contains(first);
    }

    /** The peer URLs of the other members according to the flags. */
    List<String> configuredPeers() {
        if (machine.config().autoJoin()) {
            return List.copyOf(machine.config().initialPeerUrlsOfOthers());
        }
        return world.initialMembers().stream()
                .filter(initialMember -> !initialMember.equals(first))
                .flatMap(initialMember -> initialMember.peerUrls().stream())
                .toList();
    }

    /**
     * The disk was replaced. The next start bootstraps the cluster under the first ID, or joins under the current one.
     */
    void reset(boolean withFirstId) {
        bootstraps = withFirstId;
        identity = new MemberIdentity(identity.clusterId(), withFirstId ? first.id() : identity.memberId());
    }

    /** Opens or creates the files without asking anybody. */
    RecoveredState open() throws IOException, StartException {
        List<Member> initialMembers = bootstraps ? world.initialMembers() : List.of();
        return opened(machine.storage()
                .open(machine.config(), machine.limits().loops(), identity, initialMembers, world.bug()));
    }

    /** Opens or creates the files as the record of a repair demands. */
    RecoveredState openSupervised() throws IOException, StartException {
        SimStorage storage = machine.storage();
        RepairRecord record = storage.repairRecord();
        if (record.step() == RepairRecord.Step.ASKING && world.bug().decidesOnce()) {
            throw new DamagedStoreException(record.reason().text());
        }
        if (record.step() == RepairRecord.Step.JOINING) {
            machine.volume().remember("");
            return opened(storage.rejoin(machine.config(), machine.limits().loops(), record, world.bug()));
        }
        if (record.step() == RepairRecord.Step.FOUNDING) {
            noteMissingConsent(record.members());
            return opened(storage.bootstrap(machine.config(), machine.limits().loops(), record, world.bug()));
        }
        if (machine.config().autoJoin() && !storage.hasLog()) {
            lists.add(BootstrapPlan.of(machine.config()).members());
            throw StopException.noData(List.of());
        }
        if (world.mishaps() && !storage.hasLog()) {
            askPeers();
        }
        return open();
    }

    /** All members must have been empty with the same list before. That they get it later excuses nothing. */
    private void noteMissingConsent(List<Member> initialMembers) {
        for (Member initialMember : initialMembers) {
            SimMember peer = world.machineAt(initialMember.peerUrls().get(0));
            if (!peer.bootstrap().lists.contains(initialMembers)) {
                missingConsent = machine + " has bootstrapped a cluster of " + initialMembers.size() + ", but " + peer
                        + " was never empty with that list";
            }
        }
    }

    /** Runs at the end, so that the checks for worse effects of such a bootstrap come first. */
    void checkConsent() {
        if (missingConsent != null) {
            throw new AssertionError("bootstrap: " + missingConsent);
        }
    }

    private RecoveredState opened(RecoveredState state) {
        identity = state.identity();
        return state;
    }

    /** As the server's start without a log. The other runs take the worst case, in which no peer responds. */
    private void askPeers() throws StartException {
        List<Member> running = configuredPeers().stream()
                .map(url -> world.machineAt(url).process())
                .filter(Objects::nonNull)
                .findFirst()
                .map(peer -> peer.cluster.view().members())
                .orElse(List.of());
        Member own = running.stream()
                .filter(member -> member.hasAnyOf(first.peerUrls()))
                .findFirst()
                .orElse(null);
        long ownId = own == null ? 0 : own.id();
        boolean started = own != null && !own.clientUrls().isEmpty();
        boolean serves =
                running.stream().anyMatch(member -> !member.clientUrls().isEmpty());
        if (machine.config().autoRepair()
                && machine.config().repairEmptyDataDir()
                && (started || bootstraps && serves && ownId != first.id())) {
            throw StopException.noData(running);
        }
        // A twin does not get as far as the network.
        if (world.machineAt(machine.url()) != machine || (bootstraps ? started && ownId == first.id() : own == null)) {
            throw new StartException("the cluster does not expect this member");
        }
        identity = new MemberIdentity(identity.clusterId(), bootstraps ? first.id() : ownId);
    }
}
