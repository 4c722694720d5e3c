package dev.cairn.peers;

import java.util.List;

/**
 * What the headers of a request or a response say about their sender. An ID that they lack is zero.
 *
 * @param release the version of its server, such as {@code 3.5.9}
 * @param isCairn whether it applies Cairn's entries; only a request shows that
 */
public record Introduction(
        long clusterId, long memberId, List<String> peerUrls, String release, boolean isCairn, Claims claims) {}
