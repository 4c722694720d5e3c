package dev.cairn.backup.upload;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Gap;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.backup.destination.Destination;
import dev.cairn.backup.destination.SegmentDiff;
import dev.cairn.backup.recording.RevisionArchive;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.RateLimit;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads the closed segments of the archive, and has the gaps in the bucket filled. One thread calls {@link #copy};
 * any thread calls the rest.
 *
 * <p>The writer uploads all segments. Another member uploads those that it wrote itself, because the writer may not see
 * its directory. A segment that has grown since its upload is uploaded again. If neither the directory nor the bucket
 * has some revisions, the writer has them archived again.
 */
public final class SegmentUploads {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentUploads.class);

    private final Uploader uploader;
    private final BackupHost host;
    private final UploadedState restorable;
    private final SegmentEnds ends;
    private final @Nullable RevisionArchive archive;
    private final BucketGaps gaps;

    /** From the comparison of the last round; null if that round has failed. */
    private @Nullable Full caughtUpFrom;

    private volatile @Nullable Gap blockingGap;

    public SegmentUploads(
            BackupHost host, Uploader uploader, UploadedState restorable, @Nullable RevisionArchive archive) {
        this.uploader = uploader;
        this.host = host;
        this.restorable = restorable;
        this.ends = uploader.ends();
        this.archive = archive;
        this.gaps = new BucketGaps(host, uploader.url());
    }

    BucketGaps gaps() {
        return gaps;
    }

    /** The gap after the bucket's newest state, which holds back the segments after it; null for none. */
    @Nullable
    Gap blockingGap() {
        return blockingGap;
    }

    /**
     * Uploads the segments that the bucket lacks, oldest first. Those after a gap wait until it is filled or a full
     * backup follows it, so that the newest state in the bucket can always be restored.
     *
     * @return the newest revision that the bucket can now restore; 0 for none
     */
    public long copy(RateLimit rate) throws IOException {
        // These values are read before the listing, so that the listing shows all files that they imply.
        boolean isWriter = uploader.writing() != null;
        boolean mayFill = archive != null && archive.filler().isIdle();
        long sealed = archive == null ? 0 : archive.sealedRevision();
        Full caughtUpBefore = caughtUpFrom;
        caughtUpFrom = null;
        // Every member lists the bucket, so that wrong credentials or a missing key show before it becomes the writer.
        Destination local = uploader.listDirectory(host.timelines().last());
        Destination stored = uploader.prepareBucket(local);
        Catalog usable = stored.usableFiles();
        if (uploader.lacksKey() || usable.fulls().isEmpty()) {
            return 0;
        }
        OptionalLong author = isWriter
                ? OptionalLong.empty()
                : OptionalLong.of(host.identity().memberId());
        SegmentDiff diff = SegmentDiff.between(local, stored, author, caughtUpBefore);
        long reached = copyUpToGap(local.directory(), diff, rate);
        if (isWriter) {
            restorable.advance(usable);
        }
        caughtUpFrom = diff.caughtUpFrom();
        Optional<Catalog> all = diff.completeUnion();
        if (all.isPresent()) {
            Optional<Gap> fillable = gaps.update(all.get(), ends, sealed, !uploader.isHandingOver());
            if (archive != null && mayFill) {
                fillable.ifPresent(archive.filler()::request);
            }
        }
        return reached;
    }

    /** Uploads closed segments up to the first gap after the newest full backup, and returns where that gap begins. */
    private long copyUpToGap(BackupDirectory directory, SegmentDiff diff, RateLimit rate) throws IOException {
        long reached = diff.union().newestFull().orElseThrow().revision();
        Gap gap = null;
        for (Segment segment : diff.union().segments()) {
            if (isOpen(segment)) {
                continue;
            }
            if (!segment.isLegacy() && segment.after() > reached) {
                gap = new Gap(reached, segment.after(), Instant.ofEpochMilli(segment.created()));
                break;
            }
            Position end = diff.missing().contains(segment) ? copySegment(directory, segment, rate) : segment.end();
            if (end != null) {
                reached = Math.max(
                        reached, Math.min(end.revision(), segment.limit().revision()));
            }
        }
        blockingGap = gap;
        return reached;
    }

    /** Call this after the listing, so that a segment that is opened in between is not treated as closed. */
    private boolean isOpen(Segment segment) {
        return archive != null
                && (segment.file().equals(archive.openFile())
                        || segment.file().equals(archive.filler().openFile()));
    }

    /** The first revisions after {@code reached} that the directory and the bucket both lack, up to this revision. */
    Gap nextGap(long reached, long revision) {
        Gap gap = blockingGap;
        return gap == null ? new Gap(reached, revision, host.clock().instant()) : gap;
    }

    /** Uploads a segment, and returns where its intact part ends. That part is usable even if the rest is damaged. */
    private Position copySegment(BackupDirectory directory, Segment segment, RateLimit rate) throws IOException {
        SegmentEnds.Checked checked = ends.check(segment);
        ArchiveException damage = checked.damage();
        if (damage != null) {
            LOG.atWarn()
                    .setMessage("found damaged archive segment")
                    .addKeyValue("error", damage.getMessage())
                    .log();
        }
        uploader.upload(
                directory, segment.file(), segment.uploaded(checked.end()).file(), rate);
        if (!segment.isLegacy() && uploader.tracksBucket()) {
            restorable.advance(
                    checked.time(),
                    Math.min(checked.end().revision(), segment.limit().revision()));
        }
        return checked.end();
    }
}
