package dev.cairn.etcdutl;

import dev.cairn.config.ServerConfig;
import dev.cairn.etcdutl.member.PeerQuestions;
import dev.cairn.member.membership.Member;
import dev.cairn.storage.recovery.PeerReleases;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Asks the peers of a member for their releases, with the TLS settings of its server. Confined to the main thread. */
record DialledPeers(ServerConfig config) implements PeerReleases {
    /** Blocks until the member has answered, or the time is up. */
    @Override
    public CompletableFuture<Optional<String>> releaseOf(Member member) {
        try (PeerQuestions peers = new PeerQuestions(config)) {
            return CompletableFuture.completedFuture(
                    peers.queries().releaseOf(member).join());
        } catch (IOException e) {
            // The check of the key files reports this.
            return SILENT.releaseOf(member);
        }
    }
}
