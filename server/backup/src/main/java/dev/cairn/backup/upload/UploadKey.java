package dev.cairn.backup.upload;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.destination.Destination;
import dev.cairn.backup.remote.BackupBucket;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the uploads of a member consistent with the encryption of its cluster. Thread-safe. */
public final class UploadKey {
    private static final Logger LOG = LoggerFactory.getLogger(UploadKey.class);

    /** The name of the <i>note</i>, a file among the segments that ends with the ID of the key. */
    private static final String NOTE = "key";

    private final BackupBucket bucket;
    private final BooleanSupplier peerEncrypts;
    private volatile boolean prefixInspected;
    private volatile boolean prefixEncrypted;
    private volatile boolean logged;

    /** The directory whose note is known to name the present key. */
    private volatile @Nullable Path noted;

    /** The first full backup since the key changed. */
    private volatile @Nullable Path firstWithKey;

    public UploadKey(BackupBucket bucket, BooleanSupplier peerEncrypts) {
        this.bucket = bucket;
        this.peerEncrypts = peerEncrypts;
    }

    public boolean encrypts() {
        return bucket.encrypts();
    }

    /** Empty without a key. */
    public String id() {
        return bucket.keyId();
    }

    /**
     * Whether this member lacks the key although its cluster encrypts. It must then upload nothing, because its uploads
     * would be in plain text.
     */
    public boolean isMissing() {
        return !bucket.encrypts() && (prefixEncrypted || peerEncrypts.getAsBoolean());
    }

    /** Looks for encrypted backups in the bucket, including those of other bootstraps. Call it before any upload. */
    void inspect(Destination stored) throws IOException {
        if (bucket.encrypts()) {
            return;
        }
        prefixEncrypted =
                stored.hasUnusableFiles() || ((prefixEncrypted || !prefixInspected) && bucket.hasEncryptedBackups());
        prefixInspected = true;
        if (isMissing() && !logged) {
            LOG.atWarn()
                    .setMessage(
                            "uploading nothing, because the backups are encrypted and this member has no --backup-key-file")
                    .addKeyValue("url", bucket.url())
                    .log();
        }
        logged = isMissing();
    }

    /**
     * Whether no full backup has been taken since the key changed. One is needed then, so that the newest state can be
     * restored with the new key alone.
     */
    boolean hasChanged(BackupDirectory directory) throws IOException {
        if (!bucket.encrypts() || directory.path().equals(noted)) {
            return false;
        }
        Path note = directory.archive().resolve(NOTE);
        if (Files.exists(note)
                && Files.readString(note, StandardCharsets.ISO_8859_1).endsWith(bucket.keyId())) {
            noted = directory.path();
            return false;
        }
        return true;
    }

    /** @param damaged the full backups that will never be uploaded */
    void tookFull(BackupDirectory directory, Path file, Set<Path> damaged) throws IOException {
        if (damaged.stream().anyMatch(this::needs)) {
            firstWithKey = file;
        }
        if (hasChanged(directory)) {
            firstWithKey = file;
            Files.writeString(directory.archive().resolve(NOTE), bucket.keyId());
        }
    }

    /** Whether this full backup must be uploaded even if the bucket has a recent one. */
    boolean needs(Path full) {
        return full.equals(firstWithKey);
    }
}
