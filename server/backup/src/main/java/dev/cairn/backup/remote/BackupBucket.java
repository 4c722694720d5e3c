package dev.cairn.backup.remote;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Inventory;
import dev.cairn.backup.archive.Marker;
import dev.cairn.config.BucketUrl;
import dev.cairn.storage.directory.Link;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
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

    /**
     * The objects of one founding.
     *
     * @param all all objects, whether encrypted or not
     * @param bytes the size of each usable object. With a key, the encrypted objects are usable; without one, the
     *     unencrypted objects are.
     * @param other the full backups and segments that are not usable
     */
    public record Listing(Inventory all, Map<Path, Long> bytes, Set<Path> other) {
        /** Returns those of the given files that have a usable object. */
        public Catalog usable(Catalog files) {
            return files.among(bytes::containsKey);
        }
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
        return new BackupBucket(bucket, url.parent(), encryption);
    }

    /** The names of the directories of foundings directly below the prefix. */
    List<String> foundings() throws IOException {
        return bucket.list(url.key(""), "").keySet().stream()
                .filter(name -> name.endsWith("/"))
                .map(name -> name.substring(0, name.length() - 1))
                .filter(BackupDirectory::isFounding)
                .sorted()
                .toList();
    }

    /** Lists the directories of foundings below the prefix whose names match the predicate. */
    public List<Inventory> siblings(BackupDirectory directory, Predicate<String> names) throws IOException {
        List<Inventory> found = new ArrayList<>();
        for (String name : foundings()) {
            if (names.test(name)) {
                found.add(list(BackupDirectory.named(directory.top(), name), 0).all());
            }
        }
        return found;
    }

    /** Whether any founding below the prefix has an encrypted full backup. */
    public boolean hasEncryptedBackups() throws IOException {
        for (String founding : foundings()) {
            if (bucket.list(url.key(founding + '/'), "").keySet().stream()
                    .anyMatch(name -> name.endsWith(".db" + ENCRYPTED))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Lists the directory of a founding.
     *
     * @param fullsWithArchive limits the listing of segments. With 3, for example, it starts at the revision of the
     *     third newest full backup. With 0, all segments are listed.
     */
    public Listing list(BackupDirectory directory, int fullsWithArchive) throws IOException {
        Map<Path, Long> usable = new HashMap<>();
        Set<Path> other = new HashSet<>();
        List<Path> all = new ArrayList<>();
        for (Path level : List.of(directory.path(), directory.archive())) {
            List<BackupDirectory.Full> fulls = directory.inventory(all).files().fulls();
            String from = fullsWithArchive == 0 || fulls.size() <= fullsWithArchive
                    ? ""
                    : BackupDirectory.segmentPrefix(
                            fulls.get(fulls.size() - fullsWithArchive).revision());
            bucket.list(url.key(directory.relative(level) + '/'), from).forEach((name, bytes) -> {
                boolean encrypted = name.endsWith(ENCRYPTED);
                String plain = encrypted ? name.substring(0, name.length() - ENCRYPTED.length()) : name;
                if (BackupDirectory.isBackup(plain)) {
                    all.add(level.resolve(plain));
                    if (encrypted == encrypts()) {
                        usable.put(level.resolve(plain), bytes);
                    } else {
                        other.add(level.resolve(plain));
                    }
                } else if (Marker.parse(plain) != null || Link.parse(plain) != null) {
                    all.add(level.resolve(plain));
                }
            });
        }
        return new Listing(directory.inventory(all), usable, other);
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
     * @param usable true for an object in {@link Listing#bytes}, false for one in {@link Listing#other}
     */
    public void delete(BackupDirectory directory, Path file, boolean usable) throws IOException {
        bucket.delete(key(directory.relative(file), usable == encrypts()));
    }

    private String key(String name, boolean encrypted) {
        return url.key(encrypted ? name + ENCRYPTED : name);
    }
}
