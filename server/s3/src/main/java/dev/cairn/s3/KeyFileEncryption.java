package dev.cairn.s3;

import com.google.crypto.tink.subtle.AesGcmHkdfStreaming;
import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.remote.Encryption;
import dev.cairn.crypto.Digests;
import dev.cairn.gotext.GoErrors;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts with the first key of a key file, and decrypts with any of them. Immutable.
 *
 * <pre>
 * key file  one key of 256 bits on each line, as 64 hex digits; blank lines and those beginning with # are ignored
 * object    "CAIRNEN2" | ID of the key 8 | name of the object, padded with zeros, 128
 *           | Tink's AES256-GCM-HKDF stream, with SHA-256 and segments of 64 KiB
 *           Earlier releases wrote "CAIRNEN1" and no name.
 * ID        the first bytes of the SHA-256 of "CAIRNEN1" and the key
 * </pre>
 *
 * <p>Tink derives a key for each object from a random salt and the object's name, and authenticates each segment with
 * its position and whether it is the last. The ID only serves to tell a wrong key from a changed byte.
 */
final class KeyFileEncryption implements Encryption {
    private static final byte[] MAGIC = "CAIRNEN1".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] NAMED_MAGIC = "CAIRNEN2".getBytes(StandardCharsets.US_ASCII);
    private static final int NAME_BYTES = 128;
    private static final int ID_BYTES = 8;
    private static final int KEY_BYTES = 32;
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final int FILE_BYTES_MAX = 64 << 10;
    private static final HexFormat HEX = HexFormat.of();

    private final Path file;
    private final List<Key> keys;

    private record Key(String id, AesGcmHkdfStreaming cipher) {}

    private KeyFileEncryption(Path file, List<Key> keys) {
        this.file = file;
        this.keys = List.copyOf(keys);
    }

    static KeyFileEncryption read(Path file) throws IOException {
        byte[] content;
        try (InputStream in = Files.newInputStream(file)) {
            content = in.readNBytes(FILE_BYTES_MAX + 1);
        } catch (IOException e) {
            String text = GoErrors.text(e);
            throw new IOException("key file " + (e instanceof FileSystemException ? text : file + ": " + text), e);
        }
        if (content.length > FILE_BYTES_MAX) {
            throw invalid(file, "is longer than " + FILE_BYTES_MAX + " bytes");
        }
        List<String> lines = new String(content, StandardCharsets.UTF_8)
                .lines()
                .map(String::strip)
                .toList();
        List<Key> keys = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            if (line.length() != 2 * KEY_BYTES || !line.chars().allMatch(HexFormat::isHexDigit)) {
                throw invalid(
                        file,
                        "has something else than 64 hex digits in line " + (i + 1) + ", or is not in plain ASCII");
            }
            keys.add(key(HEX.parseHex(line)));
        }
        if (keys.isEmpty()) {
            throw invalid(file, "has no key");
        }
        return new KeyFileEncryption(file, keys);
    }

    private static IOException invalid(Path file, String problem) {
        return new IOException("key file " + file + " " + problem + "; \"openssl rand -hex 32\" prints a key");
    }

    private static Key key(byte[] secret) throws IOException {
        MessageDigest digest = Digests.sha256();
        digest.update(MAGIC);
        try {
            return new Key(
                    HEX.formatHex(digest.digest(secret), 0, ID_BYTES),
                    new AesGcmHkdfStreaming(secret, "HmacSha256", KEY_BYTES, SEGMENT_BYTES, 0));
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot use AES-GCM: " + e.getMessage(), e);
        }
    }

    @Override
    public String keyId() {
        return keys.getFirst().id();
    }

    @Override
    public long encryptedBytes(long plainBytes) {
        return MAGIC.length + ID_BYTES + NAME_BYTES + keys.getFirst().cipher().expectedCiphertextSize(plainBytes);
    }

    @Override
    public OutputStream encrypt(OutputStream to, String name) throws IOException {
        Key key = keys.getFirst();
        to.write(NAMED_MAGIC);
        to.write(HEX.parseHex(key.id()));
        to.write(padded(name));
        try {
            return key.cipher().newEncryptingStream(to, name.getBytes(StandardCharsets.UTF_8));
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot encrypt " + name + ": " + e.getMessage(), e);
        }
    }

    private static byte[] padded(String name) {
        return Arrays.copyOf(name.getBytes(StandardCharsets.UTF_8), NAME_BYTES);
    }

    @Override
    public @Nullable String nameOf(InputStream from) throws IOException {
        byte[] header = from.readNBytes(MAGIC.length + ID_BYTES);
        if (!Arrays.equals(Arrays.copyOf(header, MAGIC.length), NAMED_MAGIC)) {
            return null;
        }
        // The name is not authenticated yet, and may be shown in a message.
        return new String(from.readNBytes(NAME_BYTES), StandardCharsets.UTF_8).replaceAll("[^\\p{Print}]", "");
    }

    @Override
    public InputStream decrypt(InputStream from, String name) throws IOException {
        byte[] magic = from.readNBytes(MAGIC.length);
        String id = HEX.formatHex(from.readNBytes(ID_BYTES));
        boolean named = Arrays.equals(magic, NAMED_MAGIC);
        if (!(named || Arrays.equals(magic, MAGIC)) || id.length() < 2 * ID_BYTES) {
            throw new ArchiveException(name + " is damaged: it does not begin like an encrypted backup");
        }
        if (named && !Arrays.equals(from.readNBytes(NAME_BYTES), padded(name))) {
            throw new ArchiveException(name + " is damaged: it has another name inside; it was changed or renamed");
        }
        Key key = keys.stream()
                .filter(each -> each.id().equals(id))
                .findAny()
                .orElseThrow(() -> new ArchiveException(
                        "wrong key: " + name + " was encrypted with the key " + id + ", but " + file + " has "
                                + String.join(", ", keys.stream().map(Key::id).toList())));
        try {
            return new Explained(key.cipher().newDecryptingStream(from, name.getBytes(StandardCharsets.UTF_8)), name);
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot decrypt " + name + ": " + e.getMessage(), e);
        }
    }

    /** Replaces Tink's messages, which describe its buffers. */
    private static final class Explained extends InputStream {
        private final InputStream plain;
        private final String name;
        private long position;

        Explained(InputStream plain, String name) {
            this.plain = plain;
            this.name = name;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] to, int offset, int length) throws IOException {
            try {
                int count = plain.read(to, offset, length);
                position += Math.max(0, count);
                return count;
            } catch (Download.BrokenException e) {
                throw e;
            } catch (IOException e) {
                ArchiveException damage = new ArchiveException(name + " is damaged: authentication fails after "
                        + position + " bytes; it was changed, cut off or renamed");
                damage.initCause(e);
                throw damage;
            }
        }
    }
}
