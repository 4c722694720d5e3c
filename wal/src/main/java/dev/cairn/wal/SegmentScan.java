package dev.cairn.wal;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/**
 * Reads the records of one segment and checks them against the running checksum. Where reading fails, it decides
 * whether the log is torn or damaged. Confined to its owner; the checksum is passed on from segment to segment.
 */
final class SegmentScan {
    private final Path file;
    private final FileChannel channel;
    private final ChainedCrc crc;
    private final boolean first;
    private final boolean last;
    private final WalFrameReader frames;

    /**
     * @param first whether the segments before this one were not read, so that the checksum starts with this one
     * @param last whether this is the last segment of the log, the only one that a crash can have torn
     */
    SegmentScan(Path file, FileChannel channel, ChainedCrc crc, boolean first, boolean last) throws IOException {
        this(file, channel, crc, first, last, new WalFrameReader(channel, 0));
    }

    /**
     * Reads a segment up to an offset, before which nothing can be torn.
     *
     * @param start the offset of a record; the checksum must be that of the records before it
     */
    static SegmentScan ofDurable(Path file, FileChannel channel, ChainedCrc crc, boolean first, long start, long end)
            throws IOException {
        return new SegmentScan(file, channel, crc, first, false, new WalFrameReader(channel, start, end));
    }

    private SegmentScan(
            Path file, FileChannel channel, ChainedCrc crc, boolean first, boolean last, WalFrameReader frames) {
        this.file = file;
        this.channel = channel;
        this.crc = crc;
        this.first = first;
        this.last = last;
        this.frames = frames;
    }

    /**
     * Moves to the next record. Returns false at the end of the segment.
     *
     * @throws WalException.Torn if the last write before a crash is incomplete from here on
     * @throws WalException.Damaged if a record is wrong in any other way
     */
    boolean next() throws IOException {
        return switch (frames.read()) {
            case RECORD -> {
                check();
                yield true;
            }
            case END -> {
                if (frames.offset() == 0) {
                    throw damaged("segment is empty");
                }
                if (last && WalTail.holdsLaterBatch(channel, frames.offset(), false)) {
                    throw damaged("unexpected zero bytes before later records");
                }
                yield false;
            }
            case BEYOND_END -> throw tornUnlessLaterBatch("record length exceeds end of file", false);
            case MALFORMED -> throw tornIfSectorLost("invalid record");
        };
    }

    int type() {
        return frames.type();
    }

    RecordBytes data() {
        return frames.data();
    }

    /** The offset of the current record. At the end of the segment, the offset of the next record to be written. */
    long offset() {
        return frames.offset();
    }

    /** The offset of the record after the current one. */
    long nextOffset() {
        return frames.next();
    }

    WalException.Damaged damaged(String reason) {
        return new WalException.Damaged(file, frames.offset(), reason);
    }

    private void check() throws IOException {
        boolean start = frames.offset() == 0;
        if (frames.type() == WalFormat.TYPE_CRC) {
            if (!start) {
                throw damaged("unexpected checksum record in the middle of the segment");
            }
            if (!first && crc.value() != frames.crc()) {
                throw damaged("segment does not continue the previous segment, whose end is missing or damaged");
            }
            crc.continueFrom(frames.crc());
            return;
        }
        if (start) {
            throw damaged("segment does not start with a checksum record");
        }
        frames.data().addTo(crc);
        if (crc.value() != frames.crc()) {
            throw tornIfSectorLost("checksum mismatch");
        }
    }

    private WalException tornIfSectorLost(String reason) throws IOException {
        long start = frames.offset() + WalFormat.LENGTH_BYTES;
        return last && WalTail.hasZeroSector(channel, start, frames.next())
                ? tornUnlessLaterBatch(reason, frames.type() == WalFormat.TYPE_ENTRY)
                : damaged(reason);
    }

    private WalException tornUnlessLaterBatch(String reason, boolean amidEntries) throws IOException {
        long next = frames.offset() + WalFormat.ALIGNMENT_BYTES;
        return !last || WalTail.holdsLaterBatch(channel, next, amidEntries)
                ? damaged(reason)
                : new WalException.Torn(file, frames.offset());
    }
}
