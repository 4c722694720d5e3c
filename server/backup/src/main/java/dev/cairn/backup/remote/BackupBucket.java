package dev.cairn.backup.remote;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Branch;
import dev.cairn.backup.archive.BucketListing;
import dev.cairn.backup.archive.Inventory;
import dev.cairn.backup.archive.Outline;
import dev.cairn.config.BucketUrl;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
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
    private final Outline.Limits limits;

    /** Receives the objects of a listing. */
    @FunctionalInterface
    interface Visitor {
        /**
         * @param name without the suffix for encryption
         * @param usable see {@link BucketListing#bytes}
         */
        void visit(String name, boolean usable, long bytes) throws IOException;
    }

    public BackupBucket(Bucket bucket, BucketUrl url, @Nullable Encryption encryption) {
        this(bucket, url, encryption, Outline.Limits.DEFAULT);
    }

    public BackupBucket(Bucket bucket, BucketUrl url, @Nullable Encryption encryption, Outline.Limits limits) {
        this.limits = limits;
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
    ArchiveException wrongForm(String subject) {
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
    BackupBucket parent() {
        return new BackupBucket(bucket, url.parent(), encryption, limits);
    }

    /** The names of the directories of bootstraps directly below the prefix. */
    List<String> bootstrapDirectories() throws IOException {
        Set<String> found = new TreeSet<>();
        forEach("", (name, usable, bytes) -> {
            if (name.endsWith("/") && BackupDirectory.isBootstrapDirectory(name.replace("/", ""))) {
                found.add(name.replace("/", ""));
            }
        });
        return List.copyOf(found);
    }

    /**
     * Lists the directories of bootstraps below the prefix whose names match the predicate. Each result has all markers
     * and links, but only the first page of its full backups and of its segments.
     */
    public List<Inventory> siblings(BackupDirectory directory, Predicate<String> names) throws IOException {
        List<Inventory> found = new ArrayList<>();
        for (String name : bootstrapDirectories()) {
            if (names.test(name)) {
                BackupDirectory sibling = BackupDirectory.named(directory.top(), name);
                Outline outline = newOutline(sibling, null);
                readPage(outline, sibling.path(), "");
                if (readPage(outline, sibling.archive(), "") != null) {
                    readLevel(outline, sibling.archive(), BackupDirectory.AFTER_SEGMENTS);
                }
                found.add(outline.listing().all());
            }
        }
        return found;
    }

    /** Whether any bootstrap below the prefix has an encrypted full backup. */
    public boolean hasEncryptedBackups() throws IOException {
        boolean[] found = {false};
        for (String bootstrapId : bootstrapDirectories()) {
            String after = "";
            while (after != null && !found[0]) {
                after = page(
                        bootstrapId + '/',
                        after,
                        (name, usable, bytes) -> found[0] |= name.endsWith(".db") && usable == encrypts());
            }
        }
        return found[0];
    }

    /** Reads all names in the directory of a bootstrap. The result has every full backup, but may omit segments. */
    BucketListing list(BackupDirectory directory) throws IOException {
        Outline outline = new Outline(directory, new Outline.Limits(Integer.MAX_VALUE, limits.segments()), true, null);
        readLevel(outline, directory.path(), "");
        readLevel(outline, directory.archive(), "");
        return outline.listing();
    }

    Outline newOutline(BackupDirectory directory, @Nullable Branch own) {
        return new Outline(directory, limits, true, own);
    }

    /** Adds the names after this one to the outline, except for those that it lets a listing skip. */
    void readLevel(Outline outline, Path level, String after) throws IOException {
        String next = after;
        while (next != null) {
            next = readPage(outline, level, next);
        }
    }

    /** Adds one page to the outline. Returns the name after which the next page begins; null at the end. */
    @Nullable
    String readPage(Outline outline, Path level, String after) throws IOException {
        return page(
                outline.directory().relative(level) + '/',
                outline.resumeAfter(level, after),
                (name, usable, bytes) -> outline.add(level, name, usable, bytes));
    }

    /** Visits all names of a level below the prefix, in their order. */
    void forEach(String level, Visitor visitor) throws IOException {
        String next = "";
        while (next != null) {
            next = page(level, next, visitor);
        }
    }

    private @Nullable String page(String level, String after, Visitor visitor) throws IOException {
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
    void download(String name, Path file, LongConsumer written) throws IOException {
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
     * @param usable true for an object in {@link BucketListing#bytes}, false for one in {@link BucketListing#other}
     */
    void delete(BackupDirectory directory, Path file, boolean usable) throws IOException {
        bucket.delete(key(directory.relative(file), usable == encrypts()));
    }

    private String key(String name, boolean encrypted) {
        return url.key(encrypted ? name + ENCRYPTED : name);
    }
}
