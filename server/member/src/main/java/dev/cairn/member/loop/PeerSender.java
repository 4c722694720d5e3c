package dev.cairn.member.loop;

import dev.cairn.raft.message.Message;
import java.util.List;

/**
 * Sends messages to other members. Called on the Raft loop, also for messages that had to wait until the log was
 * durable. Never blocks.
 */
public interface PeerSender {
    void send(List<Message> messages);
}
