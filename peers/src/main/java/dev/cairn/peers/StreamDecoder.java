package dev.cairn.peers;

import dev.cairn.raft.message.Message;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/** Decodes the messages of one stream, in order. Belongs to one connection and is confined to its event loop. */
interface StreamDecoder {
    /**
     * Decodes the next message in the buffer.
     *
     * @return a message, which may be a {@link LinkHeartbeat}; null if more bytes are needed
     * @throws MalformedMessageException the decoder must not be used afterwards
     */
    @Nullable
    Message decode(ByteBuf in) throws MalformedMessageException;
}
