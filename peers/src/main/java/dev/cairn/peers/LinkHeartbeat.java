package dev.cairn.peers;

import com.google.protobuf.ByteString;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;

/**
 * The heartbeat of an otherwise idle stream: a heartbeat message without sender and receiver, which Raft itself never
 * sends. The reader closes a stream on which nothing arrives within the read timeout; link heartbeats are sent three
 * times in that period.
 *
 * <p>Between Cairn members, its context may carry a {@link Claims#report}. etcd ignores the context.
 */
final class LinkHeartbeat {
    /** The heartbeat without a report. */
    static final Message MESSAGE = Message.builder(MessageType.HEARTBEAT).build();

    private LinkHeartbeat() {}

    static Message carrying(ByteString report) {
        return MESSAGE.toBuilder().context(report).build();
    }

    static boolean is(Message message) {
        return message.type() == MessageType.HEARTBEAT
                && message.from() == Message.NONE
                && message.to() == Message.NONE;
    }
}
