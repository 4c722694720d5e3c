package dev.cairn.backup.remote;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.config.BucketUrl;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Makes one snapshot in a bucket, or an encrypted one on disk, readable. Stateless. */
public final class SnapshotDownload {
    private SnapshotDownload() {}

    /** Whether the URL names one snapshot, and not the backups of a cluster. */
    public static boolean isSnapshot(BucketUrl url) {
        return url.path().endsWith(".db") || url.path().endsWith(".db" + BackupBucket.ENCRYPTED);
    }

    /** Downloads the snapshot that the bucket's URL names, and returns the file. */
    public static Path fetch(BackupBucket bucket, Path scratch) throws IOException {
        BucketUrl url = bucket.url();
        if (url.path().endsWith(BackupBucket.ENCRYPTED) != bucket.encrypts()) {
            throw bucket.wrongForm(url + " is");
        }
        String name = url.name().substring(0, url.name().lastIndexOf(".db")) + ".db";
        Path file = scratch.resolve("snapshot.db");
        // The authenticated name of an object includes the directory of its bootstrap.
        String directory = url.parent().name();
        bucket.parent().parent().download(directory.isEmpty() ? name : directory + '/' + name, file, bytes -> {});
        return file;
    }

    /** Decrypts an object that was downloaded by other means, and returns the file. */
    public static Path decrypt(Path object, Encryption encryption, Path scratch) throws IOException {
        String name;
        try (InputStream in = Files.newInputStream(object)) {
            name = encryption.nameOf(in);
        }
        String hint = "";
        if (name == null) {
            Path absolute = object.toAbsolutePath().normalize();
            name = absolute.resolveSibling(".").normalize().getFileName() + "/"
                    + String.valueOf(absolute.getFileName()).replaceFirst("\\.enc$", "");
            hint = "; an object of an earlier release needs its name in the bucket, in a directory named CLUSTER-ID";
        }
        Path file = scratch.resolve("snapshot.db");
        try (InputStream in = Files.newInputStream(object)) {
            Files.copy(encryption.decrypt(in, name), file);
        } catch (ArchiveException e) {
            throw new ArchiveException(e.getMessage() + hint);
        }
        return file;
    }
}
