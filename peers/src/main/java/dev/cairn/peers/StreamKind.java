package dev.cairn.peers;

import org.jspecify.annotations.Nullable;

/** The two streams that a member requests from each of its peers; the peer writes its messages into the response. */
enum StreamKind {
    /** Log entries from the leader, in a compact format. */
    APPEND("msgapp", "stream MsgApp v2"),
    /** All other messages: votes, heartbeats, responses, forwarded proposals. They do not wait for log entries. */
    MESSAGE("message", "stream Message");

    static final String PATH_PREFIX = "/raft/stream/";

    private final String path;
    private final String title;

    StreamKind(String path, String title) {
        this.path = path;
        this.title = title;
    }

    /** The path at which a member requests its stream. */
    String path(long member) {
        return PATH_PREFIX + path + '/' + Long.toHexString(member);
    }

    /** The name used in log messages. */
    String title() {
        return title;
    }

    StreamEncoder encoder() {
        return this == APPEND ? new AppendStreamEncoder() : new MessageStreamFormat.Encoder();
    }

    StreamDecoder decoder(long local, long remote) {
        return this == APPEND ? new AppendStreamDecoder(local, remote) : new MessageStreamFormat.Decoder();
    }

    /** The kind of the stream with this directory, such as {@code /raft/stream/message}; null if there is none. */
    static @Nullable StreamKind ofDirectory(String directory) {
        for (StreamKind kind : values()) {
            if (directory.equals(PATH_PREFIX + kind.path)) {
                return kind;
            }
        }
        return null;
    }
}
