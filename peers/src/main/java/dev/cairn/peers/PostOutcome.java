package dev.cairn.peers;

import org.jspecify.annotations.Nullable;

/** Interprets the response to a posted message. Stateless. */
final class PostOutcome {
    private PostOutcome() {}

    /** The reason why the message was not accepted; null if it was. */
    static @Nullable String failure(PeerHttpConnection.Result result) {
        if (result instanceof PeerHttpConnection.Result.Response response) {
            String text = response.body().strip();
            return switch (response.status()) {
                case 204 -> null;
                case 403, 412 -> text;
                default -> "unexpected http status " + response.status() + " (" + text + ")";
            };
        }
        return ((PeerHttpConnection.Result.Failure) result).reason();
    }

    /** Whether the response says that the sender was removed from the cluster. Not all etcd releases report it here. */
    static boolean isMemberRemoved(PeerHttpConnection.Result result) {
        return result instanceof PeerHttpConnection.Result.Response response
                && response.status() == 403
                && response.body().contains(InboundFilter.Delivery.FROM_REMOVED_MEMBER.text());
    }
}
