package dev.cairn.etcdutl;

import dev.cairn.backup.DatabaseFile;
import dev.cairn.backup.TableSource;
import dev.cairn.backup.WorkProgress;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.directory.RestoredCluster;
import dev.cairn.backup.directory.RestoredDirectory;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.remote.BucketRestore;
import dev.cairn.config.BucketUrl;
import dev.cairn.config.ConfigException;
import dev.cairn.member.api.StartException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A snapshot or a point in time in a bucket, as the source of a restore. Used once, by one thread. */
final class BucketSource implements RestoredDirectory.Source {
    private final BackupBucket bucket;
    private final boolean skipHashCheck;

    /** Null if the URL names one snapshot. */
    private final @Nullable Target target;

    private WorkProgress progress = WorkProgress.UNSEEN;
    private @Nullable PointInTime plan;
    private @Nullable DatabaseFile base;

    private BucketSource(BackupBucket bucket, @Nullable Target target, boolean skipHashCheck) {
        this.bucket = bucket;
        this.target = target;
        this.skipHashCheck = skipHashCheck;
    }

    /** Returns null if the argument names a local file. */
    static @Nullable BucketSource of(String argument, @Nullable Path keyFile, PointOptions point, boolean skipHashCheck)
            throws CommandException, ConfigException, IOException {
        if (!BucketUrl.isUrl(argument)) {
            if (keyFile != null) {
                throw new CommandException(
                        "--backup-key-file requires s3://BUCKET/PATH", CommandException.BAD_ARGUMENTS);
            }
            return null;
        }
        BucketUrl url = BucketUrl.parse(argument);
        boolean snapshot = BucketRestore.isSnapshot(url);
        if (snapshot && point.given()) {
            throw new CommandException(
                    url + " is one snapshot; --to-revision and --to-time require the --backup-url",
                    CommandException.BAD_ARGUMENTS);
        }
        return new BucketSource(BackupBucket.open(url, keyFile), snapshot ? null : point.target(), skipHashCheck);
    }

    BucketUrl url() {
        return bucket.url();
    }

    boolean isPointInTime() {
        return target != null;
    }

    /** Creates the directory, and returns the point in time if it is one. */
    Optional<PointInTime> restore(RestoredDirectory directory, RestoredCluster cluster, long bump, WorkProgress shown)
            throws IOException, StartException {
        progress = shown;
        directory.write(this, cluster, bump, shown);
        return Optional.ofNullable(plan);
    }

    @Override
    public TableSource open(Path scratch) throws IOException {
        plan = target == null ? null : BucketRestore.pointInTime(bucket, target, scratch, progress);
        Path file = plan == null
                ? BucketRestore.snapshot(bucket, scratch)
                : plan.full().file();
        try {
            base = DatabaseFile.open(file, skipHashCheck, progress);
        } catch (IOException e) {
            throw new IOException("download of " + file.getFileName() + " from " + url() + ": " + Main.reason(e), e);
        }
        return plan == null ? base : plan.from(base);
    }

    @Override
    public void close() throws IOException {
        if (base != null) {
            base.close();
        }
    }
}
