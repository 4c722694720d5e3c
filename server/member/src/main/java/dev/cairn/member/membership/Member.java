package dev.cairn.member.membership;

import java.util.Collection;
import java.util.List;

/**
 * A member of the cluster. Immutable.
 *
 * @param id unsigned
 * @param peerUrls the URLs for other members
 * @param learner whether the member receives the log but does not vote
 * @param name empty until the member has started and published it
 * @param clientUrls the URLs for clients; empty until published
 */
public record Member(long id, List<String> peerUrls, boolean learner, String name, List<String> clientUrls) {
    public Member {
        peerUrls = List.copyOf(peerUrls);
        clientUrls = List.copyOf(clientUrls);
    }

    /** This member with the name and client URLs that it has published. */
    public Member withAttributes(String newName, List<String> newClientUrls) {
        return new Member(id, peerUrls, learner, newName, newClientUrls);
    }

    /** This member with other peer URLs. */
    public Member withPeerUrls(List<String> newPeerUrls) {
        return new Member(id, newPeerUrls, learner, name, clientUrls);
    }

    /** This member as a voter. */
    public Member promoted() {
        return new Member(id, peerUrls, false, name, clientUrls);
    }

    /** Whether one of these is a peer URL of the member. No two members have one in common. */
    public boolean hasAnyOf(Collection<String> urls) {
        return peerUrls.stream().anyMatch(urls::contains);
    }

    /** Whether the member has published its client URLs, which proves that it has run. */
    public boolean published() {
        return !clientUrls.isEmpty();
    }

    /**
     * Whether {@code etcdctl} lists the member as started. That is true of an initial member even before it has run.
     */
    public boolean started() {
        return !name.isEmpty();
    }
}
