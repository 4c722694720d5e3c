package dev.cairn.backup.remote;

import dev.cairn.backup.archive.ArchiveException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Authenticated encryption of streams. Thread-safe. The name of an object is authenticated with its content, so one
 * object cannot stand in for another.
 */
public interface Encryption {
    /** Names the key that encrypts, without revealing it. */
    String keyId();

    /** The size of a content after encryption. */
    long encryptedBytes(long plainBytes);

    /** Returns the stream for the content, which must be closed at its end. */
    OutputStream encrypt(OutputStream to, String name) throws IOException;

    /**
     * Returns the content. The stream fails before it returns a byte that was changed, and at a premature end. That and
     * a wrong key are an {@link ArchiveException}.
     */
    InputStream decrypt(InputStream from, String name) throws IOException;

    /** The name that is stored in an object; null if it stores none. Only {@link #decrypt} authenticates the name. */
    @Nullable
    String nameOf(InputStream from) throws IOException;
}
