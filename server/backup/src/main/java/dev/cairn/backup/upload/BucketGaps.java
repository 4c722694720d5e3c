package dev.cairn.backup.upload;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Gap;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.GapNotice;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gaps in the bucket's archive, as the writer sees them. Those whose revisions the store still has are filled, and
 * the others are reported. The thread that uploads segments calls {@link #update}; any thread calls the rest.
 */
final class BucketGaps {
    private static final Logger LOG = LoggerFactory.getLogger(BucketGaps.class);

    /**
     * A gap that ended this long before the previous check is not reported, or each new writer would report it again.
     */
    private static final Duration RECENT = Duration.ofDays(1);

    private final BackupHost host;
    private final String place;
    private final GapNotice notice;
    private volatile List<Gap> lost = List.of();
    private volatile Instant lastCheck;

    BucketGaps(BackupHost host, String place) {
        this.host = host;
        this.place = place;
        this.notice = new GapNotice(host.nanos());
        this.lastCheck = host.clock().instant();
    }

    /**
     * Returns the newest gap that the store can fill.
     *
     * @param files the objects of the bucket, and the local segments that will be uploaded
     * @param sealed the archive's sealed revision before the listing. It is still to write the later revisions itself.
     * @param settled false while the previous writer may still upload its last segments
     */
    Optional<Gap> update(Catalog files, SegmentEnds ends, long sealed, boolean settled) throws IOException {
        Catalog named = files.withoutLegacy();
        if (sealed == 0 || named.fulls().isEmpty() || named.segments().isEmpty()) {
            return Optional.empty();
        }
        // The archive may have been switched on after the first full backups, which is no loss.
        long begun = named.segments().getFirst().after();
        Full first = named.fulls().stream()
                .reduce((older, newer) -> newer.revision() <= begun ? newer : older)
                .orElseThrow();
        List<Gap> gaps = named.gaps(first, ends).stream()
                .filter(gap -> gap.last() <= sealed)
                .toList();
        long compacted = host.store().compactedRevision();
        if (settled) {
            report(gaps.stream()
                    .filter(gap -> gap.after() >= begun && gap.after() < compacted)
                    .toList());
        }
        return gaps.stream()
                .filter(gap ->
                        gap.after() >= compacted && gap.last() <= host.store().currentRevision())
                .reduce((older, newer) -> newer);
    }

    private void report(List<Gap> gaps) {
        Set<Long> known = lost.stream().map(Gap::last).collect(Collectors.toSet());
        List<Gap> recent = gaps.stream()
                .filter(gap -> gap.time().isAfter(lastCheck.minus(RECENT)))
                .toList();
        if (gaps.isEmpty() || gaps.getLast().last() < known.stream().reduce(0L, Math::max)) {
            // The newest gap has been closed by a former writer, or has expired.
            notice.clear();
        }
        for (Gap gap : recent) {
            if (!known.contains(gap.last())) {
                notice.raise(gap.describe() + " are missing in " + place);
                LOG.atWarn()
                        .setMessage("the archive in the bucket has a gap")
                        .addKeyValue("url", place)
                        .addKeyValue("first-revision", gap.after() + 1)
                        .addKeyValue("last-revision", gap.last())
                        .log();
            }
        }
        lost = gaps;
        lastCheck = host.clock().instant();
    }

    /** Called while another member writes. */
    void reset() {
        lost = List.of();
        lastCheck = host.clock().instant();
        notice.clear();
    }

    /** Describes a gap that was found within the last hour; empty if there is none. */
    String recent() {
        return notice.text();
    }

    /** The revisions in all gaps that cannot be filled. */
    long missingRevisions() {
        return lost.stream().mapToLong(gap -> gap.last() - gap.after()).sum();
    }
}
