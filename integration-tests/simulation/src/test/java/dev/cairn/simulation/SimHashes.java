package dev.cairn.simulation;

import dev.cairn.member.corruption.PeerHashes;
import dev.cairn.member.membership.Member;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.KvException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Stands for the requests with which a member asks its peers for the hashes of their stores. They take no time. */
final class SimHashes implements PeerHashes {
    private final World world;
    private final SimProcess process;
    private final Predicate<Member> asked;

    SimHashes(World world, SimProcess process, Predicate<Member> asked) {
        this.world = world;
        this.process = process;
        this.asked = asked;
    }

    @Override
    public List<Response> at(long revision) {
        return process.cluster.view().members().stream()
                .filter(member -> member.id() != process.member().id() && asked.test(member))
                .map(member -> {
                    SimProcess peer = world.bug().skipsHashes() ? null : peer(member);
                    return peer != null ? hash(peer, member, revision) : unanswered(member);
                })
                .toList();
    }

    private @Nullable SimProcess peer(Member member) {
        SimProcess peer = world.machineAt(member.peerUrls().get(0)).process();
        return peer != null
                        && peer.isAwake()
                        && world.network().isConnected(process.member().id(), member.id())
                ? peer
                : null;
    }

    private static Response hash(SimProcess of, Member self, long revision) {
        Failure why = Failure.UNREACHABLE;
        try {
            if (of.readsWholeStore()) {
                return Response.of(self.id(), self.peerUrls(), of.store.hashKv(revision));
            }
        } catch (KvException e) {
            why = e.reason() == KvException.Reason.COMPACTED ? Failure.COMPACTED : Failure.FUTURE_REVISION;
        } catch (RuntimeException e) {
            of.member().failed(e);
        }
        return Response.failed(self.id(), self.peerUrls(), why);
    }

    private Response unanswered(Member member) {
        try {
            return world.bug().skipsHashes()
                    ? Response.of(member.id(), member.peerUrls(), process.store.hashKv(0))
                    : Response.failed(member.id(), member.peerUrls(), Failure.UNREACHABLE);
        } catch (KvException e) {
            throw new AssertionError(e);
        }
    }

    /** Whether most voters agree on another hash. Only for a planted bug. */
    boolean isOutvoted() {
        HashKv own = hash(process, process.cluster.view().members().get(0), 0).hash();
        List<Member> voters = process.cluster.view().voters();
        long others = voters.stream()
                .map(voter -> {
                    SimProcess peer = peer(voter);
                    return peer == null ? null : hash(peer, voter, 0).hash();
                })
                .filter(hash -> hash != null
                        && own != null
                        && hash.hashRevision() == own.hashRevision()
                        && hash.hash() != own.hash())
                .count();
        return others > voters.size() / 2;
    }
}
