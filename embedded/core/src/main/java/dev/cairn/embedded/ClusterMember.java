package dev.cairn.embedded;

import java.net.URI;
import java.util.List;

/**
 * An entry in etcd's list of members.
 *
 * @param name empty until the member has started
 * @param peerUris empty for a single member without a peer port
 * @param clientUris empty for a member without a client port
 * @param isLearner whether it receives the log without voting, as a replica does
 */
public record ClusterMember(long id, String name, List<URI> peerUris, List<URI> clientUris, boolean isLearner) {
    /** Copies the lists. */
    public ClusterMember {
        peerUris = List.copyOf(peerUris);
        clientUris = List.copyOf(clientUris);
    }
}
