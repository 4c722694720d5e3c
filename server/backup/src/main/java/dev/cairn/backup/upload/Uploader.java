package dev.cairn.backup.upload;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.backup.destination.BucketIndex;
import dev.cairn.backup.destination.Destination;
import dev.cairn.backup.destination.DirectoryIndex;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.RateLimit;
import dev.cairn.backup.writer.Timeline;
import dev.cairn.backup.writer.WriterRole;
import dev.cairn.telemetry.metrics.UploadMetrics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The bucket as {@link FullUploads} and {@link SegmentUploads} share it: it lists the bucket, and copies markers and
 * single files to it. Thread-safe.
 *
 * <p>There is no queue: each round compares the directory with the bucket. So the next round makes up for a failure, a
 * restart or a change of leader. Names are unique and objects are written as a whole, so two members may upload the
 * same file at once.
 */
public final class Uploader {
    /** For this time after a change of the writer, the previous one may still upload its last segments. */
    private static final long HAND_OVER_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final BackupHost host;
    private final DirectoryIndex directoryIndex;
    private final WriterRole role;
    private final UploadMetrics metrics;
    private final UploadKey key;
    private final BackupBucket bucket;

    /** An index serves one epoch of the {@link WriterRole}, because another writer changes old objects too. */
    private record CurrentIndex(long epoch, Path directory, BucketIndex index) {}

    private final AtomicReference<@Nullable CurrentIndex> current = new AtomicReference<>();

    public Uploader(
            BackupBucket bucket,
            UploadKey key,
            BackupHost host,
            DirectoryIndex directoryIndex,
            WriterRole role,
            UploadMetrics metrics) {
        this.bucket = bucket;
        this.host = host;
        this.directoryIndex = directoryIndex;
        this.role = role;
        this.metrics = metrics;
        this.key = key;
    }

    String url() {
        return bucket.url().toString();
    }

    /**
     * Whether this member tracks the state of the bucket. The writer does. So does a leader that lacks the key, so that
     * its metrics show how old the backups are.
     */
    boolean tracksBucket() {
        return role.writing() != null || (host.status().isLeader() && key.isMissing());
    }

    /** The timeline that this member writes; null if it is not the writer. */
    @Nullable
    Timeline writing() {
        return role.writing();
    }

    /** Whether objects could be uploaded only without the encryption that the bucket has. */
    boolean lacksKey() {
        return key.isMissing();
    }

    SegmentEnds ends() {
        return directoryIndex.ends();
    }

    /** Takes one step of the scan of the whole bucket, and returns whether it had work. */
    boolean continueScan() throws IOException {
        return index(directoryIndex.directory()).continueScan();
    }

    /** Whether the previous writer may still upload its last segments. */
    boolean isHandingOver() {
        return role.nanosAsWriter() < HAND_OVER_NANOS;
    }

    BucketIndex index(BackupDirectory directory) {
        CurrentIndex updated = current.updateAndGet(known -> {
            long epoch = role.epoch();
            return known != null && known.epoch() == epoch && known.directory().equals(directory.path())
                    ? known
                    : new CurrentIndex(
                            epoch,
                            directory.path(),
                            new BucketIndex(bucket, directory, directoryIndex, () -> role.writing() != null));
        });
        return Objects.requireNonNull(updated).index();
    }

    Destination listDirectory(long timeline) throws IOException {
        return directoryIndex.list(directoryIndex.directory(), timeline);
    }

    /** Lists the bucket, and uploads the links and markers that must be there before the files of the directory. */
    Destination prepareBucket(Destination local) throws IOException {
        Destination stored = index(local.directory()).list(local.timeline());
        key.inspect(stored);
        if (key.isMissing()) {
            return stored;
        }
        stored.copyLinks(local);
        // A member that has never written backups has no files that need markers.
        boolean hasWritten = role.writing() != null || !local.files().isEmpty();
        return hasWritten ? stored.copyMarkers(local) : stored;
    }

    /** @param object the path that names the object */
    void upload(BackupDirectory directory, Path file, Path object, RateLimit rate) throws IOException {
        BucketIndex index = index(directory);
        long bytes = Files.size(file);
        bucket.upload(directory, file, object, bytes, rate::took);
        index.uploaded(object, bucket.storedBytes(bytes));
        metrics.bytes.add(bucket.storedBytes(bytes));
    }
}
