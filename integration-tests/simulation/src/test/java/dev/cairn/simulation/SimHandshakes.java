package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import dev.cairn.loops.Duty;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.guard.DirectoryGuard;
import dev.cairn.member.guard.DirectoryIdFile;
import dev.cairn.member.guard.PeerAdmission;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.peers.Admission.Verdict;
import dev.cairn.peers.Claims;
import dev.cairn.peers.Introduction;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Stands for the part of the peer transport in which members introduce themselves. The server's own
 * {@link PeerAdmission} decides. {@link SimReports} carries the reports.
 */
final class SimHandshakes {
    private static final long DIAL_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(600);
    private static final String RELEASE = "3.7.0";

    private final World world;
    private final SimScheduler scheduler;
    private final SimProcess process;
    private final SimMember machine;
    private final DirectoryGuard guard;
    private final PeerAdmission admission;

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
        admission = new PeerAdmission(
                process.cluster,
                guard,
                process.core.replication().filter(),
                member -> world.network().isConnected(machine.id(), member));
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

    /** Whether the member takes a message or a report from this member of its cluster. */
    boolean admits(long sender, String directoryIds) {
        Claims claims = new Claims(world.bug().onIntroduction(directoryIds), ByteString.EMPTY, "", false);
        Introduction caller = new Introduction(clusterId(), sender, List.of(), RELEASE, true, claims);
        return admission.judgeRequest(caller) == Verdict.ADMITTED && !admission.isRemoved(sender);
    }

    private long clusterId() {
        return process.cluster.identity().clusterId();
    }

    private Introduction headers(boolean withDirectory) {
        Claims own = admission.claims();
        String ids = withDirectory ? world.bug().onIntroduction(introduction()) : null;
        Claims claims = new Claims(ids, ByteString.EMPTY, own.superseded(), own.hasQuorum());
        return new Introduction(clusterId(), machine.id(), List.of(machine.url()), RELEASE, true, claims);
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

    /** One request for a stream, and its response. */
    private void meet(SimHandshakes peer, String url) {
        Verdict theirs = peer.admission.judgeRequest(headers(true));
        Introduction response = peer.headers(theirs == Verdict.ADMITTED || theirs == Verdict.EXCLUDED);
        Verdict own = admission.judgeResponse(memberAt(url), url, theirs == Verdict.ADMITTED, response);
        if (theirs == Verdict.REMOVED && own != Verdict.STANDS_DOWN) {
            machine.noticeRemoval(process);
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
