package dev.cairn.member.guard;

import dev.cairn.config.ServerConfig;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.stop.StopReason;
import java.util.Collection;
import java.util.stream.Collectors;

/** The words with which a member stops if its peers refuse its directory. It can join them only under a new ID. */
final class DirectoryRefusal {
    private DirectoryRefusal() {}

    static StopException byPeers(ServerConfig config, long memberId, Collection<Long> peers, boolean isNew) {
        return new StopException(
                new StopReason.RefusedDirectory(isNew), message(config, MemberIdentity.hex(memberId), peers));
    }

    /** Either side may hold the data that is wanted, so only the operator can decide. */
    static StopException byOtherBootstrap(ServerConfig config, DirectoryIds ours, Collection<Long> peers) {
        return new StopException(new StopReason.RefusedDirectory(false), foreignMessage(config, ours, peers));
    }

    private static String foreignMessage(ServerConfig config, DirectoryIds ours, Collection<Long> peers) {
        return "member " + MemberIdentity.hex(ours.owner())
                + " is refused: the cluster was bootstrapped or restored twice"
                + " with the same flags. " + config.dataDir() + " is of the bootstrap with ID "
                + MemberIdentity.hex(ours.bootstrapId())
                + ", and " + list(peers) + " of another. Neither side was changed, and this directory may hold the only"
                + " copy of its data: do not delete it yet. 'etcdutl recover " + config.dataDir() + "' shows its"
                + " revision and number of keys. To keep this data, stop the other members, and start them on their"
                + " former directories or follow " + Runbook.LOST_QUORUM.link() + " with this one. To keep theirs,"
                + " see " + Runbook.REPLACE_A_MEMBER.link();
    }

    private static String list(Collection<Long> members) {
        return members.stream().map(MemberIdentity::hex).collect(Collectors.joining(", "));
    }

    private static String message(ServerConfig config, String member, Collection<Long> peers) {
        return "member " + member + " is refused: it is known to " + list(peers)
                + " by another data directory than " + config.dataDir() + ", so it may have lost votes and writes."
                + " Check that its volume is mounted. Start it on its former directory, or run"
                + " 'etcdutl member replace' and start it again."
                + " To restore a snapshot, stop all members first and restore each of them."
                + " See " + Runbook.REPLACE_A_MEMBER.link();
    }
}
