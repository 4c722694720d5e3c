package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.destination.DirectoryIndex;
import dev.cairn.backup.recording.RevisionArchive;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.upload.SegmentUploads;
import dev.cairn.backup.upload.UploadKey;
import dev.cairn.backup.upload.UploadedState;
import dev.cairn.backup.upload.Uploader;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.RateLimit;
import dev.cairn.backup.writer.WriterRole;
import dev.cairn.proto.cairnpb.BackupStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * A writer whose bucket has a full backup of revision 2, and whose archive begins after revision 4. For controlled
 * schedules: one thread at a time calls {@link #archive}, and another {@link #upload}.
 */
public final class WriterWithGap {
    private final MemoryBucket bucket = new MemoryBucket();
    private final BackupFixture fixture;
    private final RevisionArchive archive;
    private final SegmentUploads uploads;

    public WriterWithGap(Path top) {
        fixture = new BackupFixture(top);
        // The ID of the timeline is in the names of files, whose order must be the same when a schedule is repeated.
        fixture.random.setSeed(1);
        for (int revision = 2; revision <= 4; revision++) {
            fixture.put("key", 0);
        }
        BackupHost host = fixture.host(1);
        WriterRole role = new WriterRole(host, BackupStatus::getDefaultInstance);
        while (role.writing() == null) {
            fixture.pass(Duration.ofMinutes(1));
            role.update(fixture.nanos());
        }
        Path full =
                fixture.directory.full(fixture.now(), 2, 1, fixture.timeline().id());
        bucket.objects.put("etcd/" + fixture.directory.relative(full), new byte[1]);
        fixture.pass(Duration.ofMinutes(1));

        DirectoryIndex local = host.newIndex(() -> fixture.directory);
        archive = new RevisionArchive(host, local, role::writing, fixture.store::currentRevision, fixture.metrics);
        BackupBucket backups = new BackupBucket(bucket, TestCluster.URL, null);
        var uploader = new Uploader(
                backups, new UploadKey(backups, role::peerEncrypts), host, local, role, fixture.metrics.uploads());
        uploads = new SegmentUploads(
                host, uploader, new UploadedState(local.ends(), host.clock(), host.nanos()), archive);
        archive.work();
    }

    /** One round of the archive's thread. */
    public void archive() {
        archive.work();
    }

    /** One round of the thread that uploads segments. */
    public void upload() throws IOException {
        uploads.copy(new RateLimit(0, fixture::nanos, wait -> {}, () -> true));
    }

    /** The revisions of each segment in the bucket, as "first-last". */
    public List<String> uploaded() {
        List<String> ranges = new ArrayList<>();
        for (String key : bucket.keys(".log")) {
            Segment segment =
                    Objects.requireNonNull(fixture.directory.segmentNamed(key.substring(key.lastIndexOf('/') + 1)));
            ranges.add((segment.after() + 1) + "-"
                    + Objects.requireNonNull(segment.end()).revision());
        }
        return ranges;
    }
}
