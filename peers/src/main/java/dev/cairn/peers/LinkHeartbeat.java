package dev.cairn.peers;

import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;

/**
 * The heartbeat of an otherwise idle stream: a heartbeat message without sender and receiver, which Raft itself never
 * sends. The reader closes a stream on which nothing arrives within the read timeout; link heartbeats are sent three
 * times in that period.
 */
final class LinkHeartbeat {
    /** The only message of this kind. */
    static final Message MESSAGE = Message.builder(MessageType.HEARTBEAT).build();

    private LinkHeartbeat() {}

    static boolean is(Message message) {
        return message.type() == MessageType.HEARTBEAT
                && message.from() == Message.NONE
                && message.to() == Message.NONE;
    }
}
