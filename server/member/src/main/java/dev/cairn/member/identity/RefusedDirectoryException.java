package dev.cairn.member.identity;

import dev.cairn.config.ServerConfig;
import dev.cairn.member.api.Runbook;
import dev.cairn.member.membership.MemberIdentity;
import java.util.Collection;
import java.util.stream.Collectors;

/**
 * Other members know this member by another data directory, or belong to another bootstrap. This member must stop, and
 * can join them only under a new member ID.
 */
public final class RefusedDirectoryException extends Exception {
    private final boolean neverServed;

    RefusedDirectoryException(ServerConfig config, long memberId, Collection<Long> peers, boolean neverServed) {
        super(message(config, MemberIdentity.hex(memberId), peers), null, true, false);
        this.neverServed = neverServed;
    }

    /**
     * For peers of another bootstrap. Either side may hold the data that is wanted, so only the operator can decide.
     */
    RefusedDirectoryException(ServerConfig config, DirectoryIds ours, Collection<Long> peersOfOtherBootstrap) {
        super(foreignMessage(config, ours, peersOfOtherBootstrap), null, true, false);
        this.neverServed = false;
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

    /**
     * Whether the directory is new or restored, and was refused before the end of its trial. False if the reason is
     * another bootstrap.
     */
    public boolean neverServed() {
        return neverServed;
    }
}
