package dev.cairn.embedded;

import java.util.List;
import java.net.URI;

public record ClusterMember(long id, String name, List<URI> peerUris, List<URI> clientUris, boolean isLearner) {}
