package dev.cairn.member.loop;

import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link PeerSender} for peers without a connection. It drops all messages and reports the peers as unreachable, so
 * that the core sends them only one probe at a time. Confined to the Raft loop.
 */
public final class AbsentPeers implements PeerSender {
    private static final Logger LOG = LoggerFactory.getLogger(AbsentPeers.class);

    private final RaftInbox inbox;
    private final Set<Long> warned = new HashSet<>();

    public AbsentPeers(RaftInbox inbox) {
        this.inbox = inbox;
    }

    @Override
    public void send(List<Message> messages) {
        for (Message message : messages) {
            if (message.type() == MessageType.SNAP) {
                inbox.snapshotLost(message.to());
            }
            inbox.unreachable(message.to());
            if (warned.add(message.to())) {
                LOG.atWarn()
                        .setMessage("messages to a member that this server cannot reach are dropped")
                        .addKeyValue("remote-peer-id", Long.toHexString(message.to()))
                        .log();
            }
        }
    }
}
