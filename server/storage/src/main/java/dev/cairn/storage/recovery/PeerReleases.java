package dev.cairn.storage.recovery;

import dev.cairn.member.membership.Member;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Asks other members which release they run, before a take-over. Called by one thread. */
public interface PeerReleases {
    /** For a member that has no connection to its peers. */
    PeerReleases SILENT = member -> CompletableFuture.completedFuture(Optional.empty());

    /** Completes within a time limit, with a version such as {@code 3.5.9}, or empty if the member does not answer. */
    CompletableFuture<Optional<String>> releaseOf(Member member);
}
