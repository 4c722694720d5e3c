package dev.cairn.transport.gateway;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A text that is generated piece by piece, as the connection accepts it. Confined to the event loop of its call. */
interface JsonChunks extends AutoCloseable {
    /**
     * Returns the next piece, encoded; null after the last.
     *
     * @throws IOException when the rest cannot be read
     */
    byte @Nullable [] next() throws IOException;

    /** Releases the resources for the rest of the text. Idempotent. */
    @Override
    void close();

    /** Returns a text with a single piece. */
    static JsonChunks of(byte[] text) {
        return new JsonChunks() {
            private byte @Nullable [] left = text;

            @Override
            public byte @Nullable [] next() {
                byte[] all = left;
                left = null;
                return all;
            }

            @Override
            public void close() {
                left = null;
            }
        };
    }
}
