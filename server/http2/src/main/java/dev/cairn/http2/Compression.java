package dev.cairn.http2;

import dev.cairn.memory.MemoryAccount;
import io.grpc.Compressor;
import io.grpc.CompressorRegistry;
import io.grpc.Decompressor;
import io.grpc.DecompressorRegistry;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Compresses the messages of one call. Responses use the encoding that the client uses for its requests. Thread-safe.
 *
 * <p>The length of a compressed message precedes it, so the whole message is in memory until the client has received
 * it. Long responses, and responses that exceed the memory limit, are sent uncompressed, which every client accepts.
 */
final class Compression {
    /** Compressing a message of this size occupies an event loop for about 20 ms. */
    static final int RESPONSE_BYTES_MAX = 1 << 20;

    private static final Metadata.Key<String> ENCODING =
            Metadata.Key.of("grpc-encoding", Metadata.ASCII_STRING_MARSHALLER);

    private final Compressor compressor;
    private final Decompressor decompressor;
    private final MemoryAccount account;

    private Compression(Compressor compressor, Decompressor decompressor, MemoryAccount account) {
        this.compressor = compressor;
        this.decompressor = decompressor;
        this.account = account;
    }

    /**
     * Returns the compression with this name, or null if there is none.
     *
     * @param account counts the compressed responses; compression is optional, so it ends at half of the reserve
     */
    static @Nullable Compression of(String encoding, MemoryAccount account) {
        Compressor compressor = CompressorRegistry.getDefaultInstance().lookupCompressor(encoding);
        Decompressor decompressor = DecompressorRegistry.getDefaultInstance().lookupDecompressor(encoding);
        return compressor == null || decompressor == null ? null : new Compression(compressor, decompressor, account);
    }

    Decompressor decompressor() {
        return decompressor;
    }

    /** Adds the encoding of the responses to the headers. */
    void announce(Metadata headers) {
        headers.put(ENCODING, compressor.getMessageEncoding());
    }

    /** Returns the response compressed, or unchanged if it is empty, too long or exceeds the memory limit. */
    InputStream compress(InputStream response) throws IOException {
        int length = response.available();
        if (length == 0
                || length > RESPONSE_BYTES_MAX
                || account.used() + length > account.reserve() / 2
                || !account.tryTake(length)) {
            return response;
        }
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (response;
                OutputStream out = compressor.compress(compressed)) {
            response.transferTo(out);
        } catch (IOException | RuntimeException e) {
            account.release(length);
            throw e;
        }
        return new Compressed(compressed.toByteArray(), length, account);
    }

    /** Returns the compression flag of the message, which is its first byte on the wire. */
    static int flag(InputStream message) {
        return message instanceof Compressed ? 1 : 0;
    }

    /** Reserves its uncompressed length in the account until it is closed. */
    private static final class Compressed extends ByteArrayInputStream implements KnownLength, Drainable {
        private final int reservedBytes;
        private final MemoryAccount account;
        private final AtomicBoolean closed = new AtomicBoolean();

        Compressed(byte[] bytes, int reservedBytes, MemoryAccount account) {
            super(bytes);
            this.reservedBytes = reservedBytes;
            this.account = account;
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            return Math.toIntExact(transferTo(target));
        }

        @Override
        public void close() {
            if (closed.compareAndSet(false, true)) {
                account.release(reservedBytes);
            }
        }
    }
}
