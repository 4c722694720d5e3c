package dev.cairn.simulation;

import dev.cairn.member.RecoveredState;
import dev.cairn.member.identity.DirectoryGuard;
import dev.cairn.member.identity.DirectoryIdFile;
import dev.cairn.member.identity.Succession;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.thread.Duty;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Stands for the part of the peer transport in which members present their directory IDs to each other. The server's
 * own {@link DirectoryGuard} and {@link Succession} decide.
 */
final class SimHandshakes {
    private static final long DIAL_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(600);

    private final World world;
    private final SimScheduler scheduler;
    private final SimProcess process;
    private final SimMember machine;
    private final DirectoryGuard guard;

    /** The members of the cluster that this one joins; see {@code PeerConnections.introduce}. */
    private final List<Member> introduced = new ArrayList<>();

    SimHandshakes(World world, SimProcess process, RecoveredState boot, SplittableRandom chance) throws IOException {
        this.world = world;
        this.process = process;
        scheduler = world.scheduler();
        machine = process.member();
        if (process.cluster.view().member(machine.id()) == null) {
            introduced.addAll(machine.storage().repairRecord().membersOf(boot.identity()));
        }
        if (world.bug().losesDirectoryId()) {
            Files.deleteIfExists(boot.walDirectory().resolve(DirectoryIdFile.NAME));
        }
        DirectoryIdFile file = new DirectoryIdFile(boot.walDirectory(), boot.identity(), chance::nextLong);
        Runnable wake = process.threads.slot(SimThreads.Loop.HOUSEKEEPING)::wake;
        guard = new DirectoryGuard(
                machine.config(),
                file,
                boot.store().currentRevision() > 1,
                process.cluster::view,
                process.inbox,
                wake,
                this::afterSync);
        // The start waits for its syncs.
        process.threads.pauseUntil(machine.disk().freeAt());
        remember(() -> {});
    }

    /** Begins to dial the peers, and returns the duty for the housekeeping loop. */
    Duty start() {
        process.published().thenRun(guard::published).thenRun(machine.volume()::served);
        dial();
        return guard;
    }

    /** The directory IDs that the member presents. */
    String introduction() {
        return guard.introduction();
    }

    /** Whether a server would answer its clients now. */
    boolean answersClients() {
        return process.published().isDone() && guard.succession().mayServe().isDone();
    }

    private void afterSync(Runnable task) {
        if (world.bug().trustsIdsUnsynced()) {
            task.run();
        }
        remember(task);
    }

    private void remember(Runnable then) {
        String ids = introduction();
        scheduler.at(machine.disk().freeAt(), "remembered", () -> {
            if (process.isAlive()) {
                machine.volume().remember(ids);
                then.run();
            }
        });
    }

    boolean admits(long sender, String introduction) {
        return !hasRemoved(sender, introduction) && guard.admits(world.bug().onIntroduction(introduction));
    }

    /** As in the peer transport, a member with that ID in another bootstrap was not removed. */
    private boolean hasRemoved(long sender, String introduction) {
        return process.cluster.view().removed().contains(sender) && !guard.isForeign(introduction);
    }

    /** Stands for the requests that open streams, and for the probes. */
    private void dial() {
        scheduler.at(process.threads.awakeAt() + scheduler.random().nextLong(DIAL_NANOS_MAX), "dial", () -> {
            Cluster.View view = process.cluster.view();
            introduced.removeIf(
                    member -> view.member(member.id()) != null || view.removed().contains(member.id()));
            List<String> urls = Stream.concat(view.members().stream(), introduced.stream())
                    .map(member -> member.peerUrls().get(0))
                    .toList();
            // A member that an operator has added has no record, and is introduced by the peers in its flags.
            for (String url : urls.isEmpty() ? machine.bootstrap().configuredPeers() : urls) {
                SimMember other = world.names().resolve(machine, url);
                SimProcess peer = other == null ? null : other.process();
                if (peer != null && connects(peer)) {
                    meet(peer.handshakes(), url);
                }
            }
            if (process.isAlive()) {
                dial();
            }
        });
    }

    private boolean connects(SimProcess peer) {
        return peer != process
                && peer.isAwake()
                && process.isAlive()
                && process.isAwake()
                && world.network().connects(machine.address(), peer.member().address());
    }

    /** One request for a stream and its response, in the order of the transport. */
    private void meet(SimHandshakes peer, String url) {
        String introduction = introduction();
        long clusterId = process.cluster.identity().clusterId();
        Succession own = guard.succession();
        Succession theirs = peer.guard.succession();
        if (own.hasQuorum(member -> world.network().isConnected(machine.id(), member))) {
            peer.guard.calledByQuorum(clusterId, introduction);
        }
        boolean isOfCluster = peer.process.cluster.identity().clusterId() == clusterId;
        boolean isAccepted = isOfCluster && peer.admits(machine.id(), introduction);
        String superseded = !isAccepted && peer.machine.url().equals(url) ? theirs.superseded() : "";
        if (own.standsDownFor(memberAt(url), url, superseded) || !isOfCluster) {
            return;
        }
        if (peer.hasRemoved(machine.id(), introduction)) {
            machine.noticeRemoval(process);
        } else if (admits(peer.machine.id(), peer.introduction()) && isAccepted) {
            own.inherit(theirs.superseded());
        }
    }

    /** The ID of the member that has this URL; 0 if there is none. */
    private long memberAt(String url) {
        return process.cluster.view().members().stream()
                .filter(member -> member.peerUrls().contains(url))
                .mapToLong(Member::id)
                .findFirst()
                .orElse(0);
    }
}
