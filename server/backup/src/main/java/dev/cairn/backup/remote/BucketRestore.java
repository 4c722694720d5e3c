package dev.cairn.backup.remote;

import dev.cairn.backup.WorkProgress;
import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.config.BucketUrl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongConsumer;

/**
 * Downloads what a restore needs into a local directory: one snapshot, or one full backup and the segments from there
 * to a point in time. Stateless.
 */
public final class BucketRestore {
    private BucketRestore() {}

    /** Whether the URL names one snapshot, and not the backups of a cluster. */
    public static boolean isSnapshot(BucketUrl url) {
        return url.path().endsWith(".db") || url.path().endsWith(".db" + BackupBucket.ENCRYPTED);
    }

    /** Downloads the snapshot that the bucket's URL names, and returns the file. */
    public static Path snapshot(BackupBucket bucket, Path scratch) throws IOException {
        BucketUrl url = bucket.url();
        if (url.path().endsWith(BackupBucket.ENCRYPTED) != bucket.encrypts()) {
            throw wrongForm(url + " is", bucket);
        }
        String name = url.name().substring(0, url.name().lastIndexOf(".db")) + ".db";
        Path file = scratch.resolve("snapshot.db");
        // Encryption authenticates the name together with that of the cluster's directory.
        String cluster = url.parent().name();
        bucket.parent().parent().download(cluster.isEmpty() ? name : cluster + '/' + name, file, bytes -> {});
        return file;
    }

    /** Finds the way to a point in time, and downloads its files. Messages name them by their URLs. */
    public static PointInTime pointInTime(BackupBucket named, Target target, Path scratch, WorkProgress progress)
            throws IOException {
        OptionalLong cluster = BackupDirectory.cluster(named.url().name());
        List<Long> below = clusters(named);
        BackupBucket bucket = below.isEmpty() && cluster.isPresent() ? named.parent() : named;
        if (below.size() > 1) {
            throw several(bucket, below, scratch);
        }
        if (below.isEmpty() && cluster.isEmpty()) {
            throw new ArchiveException(named.url() + " has no full backup");
        }
        BackupDirectory directory = BackupDirectory.of(scratch, below.isEmpty() ? cluster.getAsLong() : below.get(0));
        directory.prepare();
        BackupBucket.Listing listing = bucket.list(directory, 0);
        Catalog usable = listing.usable();
        if (listing.other().newest().isAfter(usable.newest())
                && (usable.fulls().isEmpty() || target instanceof Target.Latest)) {
            throw wrongForm("the newest backups in " + named.url() + " are", bucket);
        }
        PointInTime.Fetcher fetcher = file -> {
            if (!Files.exists(file)) {
                LongConsumer shown = shown(progress, listing.bytes().getOrDefault(file, 0L));
                bucket.download(directory.relative(file), file, shown);
            }
        };
        try {
            return PointInTime.find(directory.path(), usable, fetcher, target, progress);
        } catch (ArchiveException e) {
            throw new ArchiveException(String.valueOf(e.getMessage())
                    .replace(scratch.toString(), bucket.url().toString()));
        }
    }

    private static LongConsumer shown(WorkProgress progress, long all) {
        long[] done = new long[1];
        return bytes -> {
            done[0] += bytes;
            progress.at("downloading", done[0], all);
        };
    }

    private static List<Long> clusters(BackupBucket bucket) throws IOException {
        List<Long> found = new ArrayList<>();
        for (String name : bucket.names()) {
            if (name.endsWith("/")) {
                BackupDirectory.cluster(name.substring(0, name.length() - 1)).ifPresent(found::add);
            }
        }
        return found;
    }

    /** A restored or recovered cluster has a new ID. Only the operator knows which one has the data that is wanted. */
    private static ArchiveException several(BackupBucket bucket, List<Long> clusters, Path scratch) throws IOException {
        StringBuilder text = new StringBuilder(
                bucket.url() + " has backups of " + clusters.size() + " clusters; specify one of them:");
        for (long cluster : clusters) {
            BackupBucket.Listing listing = bucket.list(BackupDirectory.of(scratch, cluster), 0);
            Catalog all = listing.usable().and(listing.other());
            text.append("\n  ").append(bucket.url()).append('/').append(BackupDirectory.hex(cluster));
            if (!all.fulls().isEmpty()) {
                Instant first = all.fulls().get(0).time();
                text.append("  from ").append(first).append(" to about ").append(all.newest());
            }
        }
        return new ArchiveException(text.toString());
    }

    private static ArchiveException wrongForm(String subject, BackupBucket bucket) {
        return new ArchiveException(subject
                + (bucket.encrypts()
                        ? " not encrypted, so the key cannot vouch for the content; omit --backup-key-file to accept that"
                        : " encrypted; specify the key with --backup-key-file"));
    }
}
