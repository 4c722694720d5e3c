package dev.cairn.transport.gateway;

import com.google.protobuf.Message;
import java.io.InputStream;

/**
 * A response that is too long to be kept in memory. Its owner must close the stream, which may block compaction.
 *
 * @param type the default instance
 * @param length of the encoded response
 */
record LongMessage(Message type, InputStream encoded, int length) {}
