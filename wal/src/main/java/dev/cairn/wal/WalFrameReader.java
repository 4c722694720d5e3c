package dev.cairn.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Arrays;

/**
 * Reads the frames of one segment in order, through a window of fixed size.
 *
 * <p>Confined to its owner. {@link #data} is valid until the next call. Lengths in the file are not trusted: a frame
 * that is larger than the window gets its own memory only after its header has proved to be complete and consistent
 * with the length word. A flipped bit in a length therefore allocates nothing.
 */
final class WalFrameReader {
    /** What the reader has found at its position. */
    enum Found {
        /** A frame with a valid header; its checksum has not been checked yet. */
        RECORD,
        /** The end of the log: zeros, or the end of the file. */
        END,
        /** A length word that points beyond the end of the file, or an incomplete one. */
        BEYOND_END,
        /** Data that no writer produces. */
        MALFORMED
    }

    static final int WINDOW_BYTES = 256 << 10;

    private static final byte[] ZEROS = new byte[16 << 10];

    private static final int RECORD_BYTES_MIN = 4;
    private static final int HEADER_BYTES_MAX = WalFormat.RECORD_HEADER_BYTES_MAX + WalFormat.SIZE_BYTES_MAX;

    private final FileChannel channel;
    private final long size;
    private final byte[] window;

    /** The number of bytes in the window that contain data of the file. */
    private int filled;

    private final RecordBytes data;

    /** The offset in the file of the window's first byte. */
    private long windowStart;

    private long offset;
    private long next;
    private int type;
    private int crc;

    WalFrameReader(FileChannel channel, long start) throws IOException {
        this(channel, start, Long.MAX_VALUE);
    }

    /** @param end the offset from which the file is ignored */
    WalFrameReader(FileChannel channel, long start, long end) throws IOException {
        this.channel = channel;
        this.size = Math.min(channel.size(), end);
        this.window = new byte[(int) Math.min(WINDOW_BYTES, size)];
        this.data = new RecordBytes(window, 0, 0);
        this.windowStart = start;
        this.offset = start;
        this.next = start;
    }

    /** The offset of the frame that was found. Everything before it has been read. */
    long offset() {
        return offset;
    }

    /**
     * The end of the frame that was found. If it is not a record: the offset where it would end, as far as that is
     * known.
     */
    long next() {
        return next;
    }

    long size() {
        return size;
    }

    int type() {
        return type;
    }

    int crc() {
        return crc;
    }

    /** The data of the record. */
    RecordBytes data() {
        return data;
    }

    /** Moves to another offset in the file. */
    void seek(long position) {
        next = position;
    }

    Found read() throws IOException {
        offset = next;
        long rest = size - offset;
        if (rest < WalFormat.LENGTH_BYTES) {
            return isZero((int) rest) ? Found.END : Found.BEYOND_END;
        }
        int at = load(offset, WalFormat.LENGTH_BYTES);
        long word = word(at);
        if (word == 0) {
            return Found.END;
        }
        long recordBytes = WalFormat.recordBytes(word);
        if (word != WalFormat.lengthWord(recordBytes) || recordBytes == 0) {
            return Found.MALFORMED;
        }
        long frameBytes = WalFormat.LENGTH_BYTES + recordBytes + WalFormat.paddingBytes(recordBytes);
        if (frameBytes > rest) {
            return Found.BEYOND_END;
        }
        next = offset + frameBytes;
        return record(recordBytes) ? Found.RECORD : Found.MALFORMED;
    }

    /** Reads a record whose frame is completely in the file. Returns false if header and length do not agree. */
    private boolean record(long recordBytes) throws IOException {
        long start = offset + WalFormat.LENGTH_BYTES;
        boolean fits = recordBytes <= window.length;
        int loaded = fits ? (int) recordBytes : HEADER_BYTES_MAX;
        int at = load(start, loaded);
        data.set(window, at, at + loaded);
        if (!header(recordBytes)) {
            return false;
        }
        if (fits) {
            return true;
        }
        if (recordBytes > WalFormat.RECORD_BYTES_MAX) {
            return false;
        }
        int headerBytes = data.position() - at;
        byte[] copy = new byte[(int) recordBytes - headerBytes];
        readFully(ByteBuffer.wrap(copy), start + headerBytes);
        data.set(copy, 0, copy.length);
        return true;
    }

    /** Reads the type, the checksum and the size of the data. Returns false unless they fill the record exactly. */
    private boolean header(long recordBytes) {
        int start = data.position();
        if (recordBytes < RECORD_BYTES_MIN || data.next() != WalFormat.RECORD_TAG_TYPE) {
            return false;
        }
        type = data.next();
        if (data.next() != WalFormat.RECORD_TAG_CRC) {
            return false;
        }
        long value = data.varint();
        if (value < 0 || value > 0xffff_ffffL) {
            return false;
        }
        crc = (int) value;
        if (data.position() - start == recordBytes) {
            return type == WalFormat.TYPE_CRC;
        }
        if (type == WalFormat.TYPE_CRC || !data.hasRemaining() || data.next() != WalFormat.RECORD_TAG_DATA) {
            return false;
        }
        long dataBytes = data.varint();
        return dataBytes == recordBytes - (data.position() - start);
    }

    /**
     * Counts the zero bytes from this offset on, in whole words. Every start checks megabytes of zeros in code that is
     * not compiled yet, so they are compared in large pieces and not word by word.
     *
     * @param enough the number of bytes after which counting may end
     */
    long zeroBytes(long position, long enough) throws IOException {
        long end = size - (size - position) % WalFormat.ALIGNMENT_BYTES;
        long at = position;
        while (at < end && at - position < enough) {
            int in = load(at, WalFormat.ALIGNMENT_BYTES);
            int bytes = (int) Math.min(Math.min(filled - in, end - at), ZEROS.length);
            bytes -= bytes % WalFormat.ALIGNMENT_BYTES;
            int differs = Arrays.mismatch(window, in, in + bytes, ZEROS, 0, bytes);
            if (differs >= 0) {
                at += differs - differs % WalFormat.ALIGNMENT_BYTES;
                break;
            }
            at += bytes;
        }
        return at - position;
    }

    /** Whether the last bytes of the file, which are too few for a length word, are zero. */
    private boolean isZero(int bytes) throws IOException {
        int at = load(offset, bytes);
        for (int i = 0; i < bytes; i++) {
            if (window[at + i] != 0) {
                return false;
            }
        }
        return true;
    }

    /**
     * Loads bytes of the file into the window and returns their position there. The file must contain them, and they
     * must fit into the window.
     */
    private int load(long position, int bytes) throws IOException {
        long in = position - windowStart;
        if (in < 0 || in + bytes > filled) {
            // If reading fails, the content of the window is invalid.
            filled = 0;
            int wanted = (int) Math.min(window.length, size - position);
            readFully(ByteBuffer.wrap(window, 0, wanted), position);
            filled = wanted;
            windowStart = position;
            return 0;
        }
        return (int) in;
    }

    /** Reads a length word from the window. It is little-endian. */
    private long word(int at) {
        long word = 0;
        for (int i = WalFormat.LENGTH_BYTES - 1; i >= 0; i--) {
            word = word << Byte.SIZE | window[at + i] & 0xff;
        }
        return word;
    }

    private void readFully(ByteBuffer target, long position) throws IOException {
        long at = position;
        while (target.hasRemaining()) {
            int read = channel.read(target, at);
            if (read < 0) {
                throw new IOException("segment was truncated during read, at offset " + at);
            }
            at += read;
        }
    }
}
