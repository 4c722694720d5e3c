package dev.cairn.peers;

import dev.cairn.raft.message.Message;
import java.util.List;

/**
 * A member that has contacted the local member before the local log contains it. It can only be answered, through a
 * pipeline. This allows a member that does not know a new member yet to bring it up to date. Thread-safe.
 */
final class Remote {
    private final long id;
    private final PeerStatus status;
    private final Pipeline pipeline;
    private final PeerListener listener;

    Remote(
            long id,
            List<PeerUrl> urls,
            PeerConfig config,
            PeerNetwork network,
            PeerConnector connector,
            RaftHost host,
            PeerListener listener) {
        this.id = id;
        this.listener = listener;
        // A remote is not counted among the active peers.
        status = new PeerStatus(id, PeerListener.SILENT);
        pipeline = new Pipeline(
                id, config, network.loops().next(), connector, new UrlPicker(urls), status, host, listener);
    }

    long id() {
        return id;
    }

    void offer(Message message) {
        if (!pipeline.offer(message)) {
            listener.sendFailed(id);
        }
    }

    void flush() {
        pipeline.flush();
    }

    void stop() {
        pipeline.stop();
        status.end();
    }
}
