package dev.cairn.member.identity;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.api.Runbook;
import dev.cairn.member.membership.MemberIdentity;
import java.util.Collection;
import java.util.stream.Collectors;

/** Other members know this one by another data directory. It must stop, and can only return under a new member ID. */
public final class RefusedDirectoryException extends Exception {
    private static final long serialVersionUID = 1L;

    private final long memberId;
    private final boolean neverServed;

    RefusedDirectoryException(ServerConfig config, long memberId, Collection<Long> peers, boolean neverServed) {
        super(message(config, MemberIdentity.hex(memberId), peers), null, true, false);
        this.memberId = memberId;
        this.neverServed = neverServed;
    }

    private static String message(ServerConfig config, String member, Collection<Long> peers) {
        return "member " + member + " is refused: it is known to "
                + peers.stream().map(MemberIdentity::hex).collect(Collectors.joining(", "))
                + " by another data directory than " + config.dataDir() + ", so it may have lost votes and writes."
                + " Start it on its former directory, or replace it: etcdctl member remove " + member
                + ", etcdctl member add " + config.name() + " --peer-urls="
                + String.join(",", EtcdUrl.texts(config.initialAdvertisePeerUrls()))
                + ", then start it with --initial-cluster-state=existing and an empty data directory."
                + " To restore a snapshot, stop all members first and restore each of them."
                + " See " + Runbook.REPLACE_A_MEMBER.link();
    }

    /** The ID under which the member is refused. */
    public long memberId() {
        return memberId;
    }

    /** Whether the member has not served from this directory for more than seconds: it is new or restored. */
    public boolean neverServed() {
        return neverServed;
    }
}
