package dev.cairn.backup.remote;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.config.BucketUrl;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The copy of a backup directory in a bucket. Immutable.
 *
 * <p>Below the prefix, an object has the name of its file below the backup directory, followed by {@code .enc} if it is
 * encrypted. Callers name an object by the path of that file, which need not exist. With a key, only encrypted objects
 * are written and read, because anyone who can write to the bucket could forge the others.
 */
public final class BackupBucket {
    static final String ENCRYPTED = ".enc";
    private static final int BLOCK_BYTES = 64 << 10;

    private final Bucket bucket;
    private final BucketUrl url;
    private final @Nullable Encryption encryption;

    /** Receives the objects of a listing. */
    @FunctionalInterface
    public interface Visitor {
        /**
         * @param name without the suffix for encryption
         * @param usable whether the object is encrypted if there is a key, and unencrypted if there is none
         */
        void visit(String name, boolean usable, long bytes) throws IOException;
    }

    public BackupBucket(Bucket bucket, BucketUrl url, @Nullable Encryption encryption) {
        this.bucket = bucket;
        this.url = url;
        this.encryption = encryption;
    }

    /** Reads the key and other local files. Uses no network. */
    public static BackupBucket open(BucketUrl url, @Nullable Path keyFile) throws IOException {
        return new BackupBucket(provider().bucket(url), url, keyFile == null ? null : encryption(keyFile));
    }

    /** Reads a key file. */
    public static Encryption encryption(Path keyFile) throws IOException {
        return provider().encryption(keyFile);
    }

    private static BucketProvider provider() throws IOException {
        return ServiceLoader.load(BucketProvider.class, BucketProvider.class.getClassLoader())
                .findFirst()
                .orElseThrow(() -> new IOException("the embedded server has no S3 client; use bin/etcd"));
    }

    /** The error for objects that are encrypted although no key was given, or unencrypted although one was. */
    public ArchiveException wrongForm(String subject) {
        return new ArchiveException(subject
                + (encrypts()
                        ? " not encrypted, so the key cannot vouch for the content; omit --backup-key-file to accept that"
                        : " encrypted; specify the key with --backup-key-file"));
    }

    public BucketUrl url() {
        return url;
    }

    public boolean encrypts() {
        return encryption != null;
    }

    /** The ID of the key that encrypts; empty without one. */
    public String keyId() {
        return encryption == null ? "" : encryption.keyId();
    }

    /** The same bucket, with the last part of the prefix removed. */
    public BackupBucket parent() {
        return new BackupBucket(bucket, url.parent(), encryption);
    }

    /** The names of the directories of bootstraps directly below the prefix. */
    public List<String> bootstrapDirectories() throws IOException {
        Set<String> found = new TreeSet<>();
        forEach("", (name, usable, bytes) -> {
            if (name.endsWith("/") && BackupDirectory.isBootstrapDirectory(name.replace("/", ""))) {
                found.add(name.replace("/", ""));
            }
        });
        return List.copyOf(found);
    }

    /** Whether any bootstrap below the prefix has an encrypted full backup. */
    public boolean hasEncryptedBackups() throws IOException {
        boolean[] found = {false};
        for (String directory : bootstrapDirectories()) {
            String after = "";
            while (after != null && !found[0]) {
                after = page(
                        directory + '/',
                        after,
                        (name, usable, bytes) -> found[0] |= name.endsWith(".db") && usable == encrypts());
            }
        }
        return found[0];
    }

    /** Visits all names of a level below the prefix, in their order. */
    public void forEach(String level, Visitor visitor) throws IOException {
        String next = "";
        while (next != null) {
            next = page(level, next, visitor);
        }
    }

    /** Visits one page of names. Returns the name after which the next page begins; null at the end. */
    public @Nullable String page(String level, String after, Visitor visitor) throws IOException {
        Bucket.Page page = bucket.list(url.key(level), after);
        for (Map.Entry<String, Long> object : page.sizes().entrySet()) {
            String name = object.getKey();
            boolean encrypted = name.endsWith(ENCRYPTED);
            String plain = encrypted ? name.substring(0, name.length() - ENCRYPTED.length()) : name;
            visitor.visit(plain, encrypted == encrypts(), object.getValue());
        }
        return page.truncated() ? page.sizes().lastKey() : null;
    }

    /** Stores a marker or a link. It has no content, so it is not encrypted. */
    public void mark(BackupDirectory directory, String name) throws IOException {
        bucket.put(key(directory.relative(directory.archive().resolve(name)), false), 0, out -> {});
    }

    /** Removes a marker, if it exists. */
    public void unmark(BackupDirectory directory, String name) throws IOException {
        bucket.delete(key(directory.relative(directory.archive().resolve(name)), false));
    }

    /** The size of the object for a file of this size. */
    public long storedBytes(long fileBytes) {
        return encryption == null ? fileBytes : encryption.encryptedBytes(fileBytes);
    }

    /**
     * Uploads the first bytes of a file.
     *
     * @param as the path that names the object
     * @param read is told the size of each block that was read; it may wait, or throw to cancel the upload
     */
    public void upload(BackupDirectory directory, Path file, Path as, long bytes, LongConsumer read)
            throws IOException {
        String name = directory.relative(as);
        try (InputStream in = Files.newInputStream(file)) {
            bucket.put(key(name, encrypts()), storedBytes(bytes), stored -> {
                OutputStream out = encryption == null ? stored : encryption.encrypt(stored, name);
                if (copy(in, out, bytes, read) < bytes) {
                    throw new EOFException(file + " became shorter during its upload");
                }
                // Close the stream only on success, because closing marks the encrypted content as complete.
                out.close();
            });
        }
    }

    /**
     * Downloads and decrypts an object.
     *
     * @param name below the prefix, without the suffix for encryption
     * @param written is told the size of each block that was written
     */
    public void download(String name, Path file, LongConsumer written) throws IOException {
        String key = key(name, encrypts());
        try (InputStream stored = bucket.get(key);
                OutputStream out = Files.newOutputStream(file)) {
            copy(encryption == null ? stored : encryption.decrypt(stored, name), out, Long.MAX_VALUE, written);
        }
    }

    private static long copy(InputStream in, OutputStream out, long bytesMax, LongConsumer copied) throws IOException {
        byte[] block = new byte[BLOCK_BYTES];
        long done = 0;
        while (done < bytesMax) {
            int count = in.read(block, 0, (int) Math.min(block.length, bytesMax - done));
            if (count < 0) {
                break;
            }
            out.write(block, 0, count);
            done += count;
            copied.accept(count);
        }
        return done;
    }

    /**
     * Removes the object of a file.
     *
     * @param usable selects the encrypted or the unencrypted object, as in {@link Visitor#visit}
     */
    public void delete(BackupDirectory directory, Path file, boolean usable) throws IOException {
        bucket.delete(key(directory.relative(file), usable == encrypts()));
    }

    private String key(String name, boolean encrypted) {
        return url.key(encrypted ? name + ENCRYPTED : name);
    }
}
