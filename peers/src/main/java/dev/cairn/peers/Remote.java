package dev.cairn.peers;

import dev.cairn.raft.message.Message;

/**
 * A member that has contacted the local member before the local log contains it. It can only be answered, through a
 * pipeline. This allows a member that does not know a new member yet to bring it up to date. Thread-safe.
 */
final class Remote {
    private final Peer.Link link;
    private final Pipeline pipeline;

    Remote(Peer.Link link) {
        this.link = link;
        pipeline = new Pipeline(link);
    }

    long id() {
        return link.peer();
    }

    void offer(Message message) {
        if (!pipeline.offer(message)) {
            link.listener().sendFailed(id());
        }
    }

    void flush() {
        pipeline.flush();
    }

    void stop() {
        pipeline.stop();
        link.status().end();
    }
}
