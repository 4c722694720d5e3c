package dev.cairn.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/**
 * Distinguishes a torn tail from damage, at a position in the last segment where reading fails. Pure functions over a
 * file.
 *
 * <p><b>What can be torn.</b> In a crash, a disk loses whole sectors of data that was not synced, in any order. A torn
 * record therefore extends beyond the end of the file or contains a sector of zeros. A record that is wrong in any
 * other way was damaged later.
 *
 * <p><b>What cannot be torn.</b> These signs are not sufficient. A sector of zeros may be data of a client, in a record
 * with a flipped bit. A wrong length may point beyond the end of a complete log. A lost sector may have contained a
 * length word, so that the log seems to end there. But a crash can only interrupt the last batch with entries, and a
 * batch is entries followed by at most one hard state. If intact entries, a hard state and again entries follow the
 * position, it therefore belongs to a batch that was durable. Intact means that two consecutive records agree with the
 * chained checksum.
 */
final class WalTail {
    /** A longer sequence of zeros counts as the unwritten rest of the segment. */
    private static final long ZEROS_BYTES_MAX = 4 << 20;

    /** The search ends after this many bytes, because crafted values can contain frames within frames. */
    private static final long INSPECTED_BYTES_MAX = 1L << 30;

    private WalTail() {}

    /** Whether a sector, or the part of it that is in this range, contains only zeros. */
    static boolean hasZeroSector(FileChannel channel, long from, long to) throws IOException {
        ByteBuffer sector = ByteBuffer.allocate(WalFormat.SECTOR_BYTES);
        for (long at = from; at < to; ) {
            long end = Math.min(to, at - at % WalFormat.SECTOR_BYTES + WalFormat.SECTOR_BYTES);
            sector.clear().limit((int) (end - at));
            if (channel.read(sector, at) == end - at && isZero(sector.flip())) {
                return true;
            }
            at = end;
        }
        return false;
    }

    /**
     * Whether the file contains a later batch than the one at this position.
     *
     * @param amidEntries whether the record that cannot be read is known to be an entry
     */
    static boolean holdsLaterBatch(FileChannel channel, long from, boolean amidEntries) throws IOException {
        WalFrameReader frames = new WalFrameReader(channel, from);
        ChainedCrc crc = new ChainedCrc();
        Batches batches = new Batches(amidEntries);
        long inspected = 0;
        for (long at = from; at < frames.size() && inspected < INSPECTED_BYTES_MAX; at += WalFormat.ALIGNMENT_BYTES) {
            long zeros = frames.zeroBytes(at, ZEROS_BYTES_MAX + 1);
            if (zeros > ZEROS_BYTES_MAX) {
                return false;
            }
            at += zeros;
            frames.seek(at);
            WalFrameReader.Found found = frames.read();
            // Follow the frames from here on, as long as each of them continues the checksum of the previous one.
            while (found == WalFrameReader.Found.RECORD) {
                crc.continueFrom(frames.crc());
                long next = frames.next();
                found = frames.read();
                inspected += frames.next() - next;
                if (found != WalFrameReader.Found.RECORD) {
                    break;
                }
                frames.data().addTo(crc);
                if (crc.value() != frames.crc()) {
                    break;
                }
                if (batches.add(frames.type())) {
                    return true;
                }
                at = next - WalFormat.ALIGNMENT_BYTES;
            }
        }
        return false;
    }

    private static boolean isZero(ByteBuffer bytes) {
        while (bytes.hasRemaining()) {
            if (bytes.get() != 0) {
                return false;
            }
        }
        return true;
    }

    /** Detects the sequence entry, hard state, entry. */
    private static final class Batches {
        private boolean entry;
        private boolean state;

        Batches(boolean entry) {
            this.entry = entry;
        }

        boolean add(int type) {
            if (type == WalFormat.TYPE_ENTRY) {
                if (state) {
                    return true;
                }
                entry = true;
            } else if (type == WalFormat.TYPE_STATE && entry) {
                state = true;
            }
            return false;
        }
    }
}
