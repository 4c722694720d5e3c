package dev.cairn.mvcc.range;

import com.google.protobuf.CodedInputStream;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.format.Varint;
import java.util.ArrayList;
import java.util.List;

/**
 * A compact list of many revisions, read in insertion order. Each revision is stored as the difference between its main
 * revision and the previous one, followed by its sub revision, both as protobuf varints. That takes about three bytes
 * for keys that were written at about the same time. Not thread-safe.
 */
final class RevisionList {
    private static final int CHUNK_BYTES = 4096;
    private static final int VARINT_BYTES_MAX = 10;

    private final List<byte[]> chunks = new ArrayList<>();
    private int inLast = CHUNK_BYTES;
    private long lastMain;
    private int size;

    /** @return the number of bytes newly allocated */
    int add(Revision revision) {
        int taken = 0;
        if (CHUNK_BYTES - inLast < 2 * VARINT_BYTES_MAX) {
            chunks.add(new byte[CHUNK_BYTES]);
            inLast = 0;
            taken = CHUNK_BYTES;
        }
        byte[] chunk = chunks.getLast();
        long distance = revision.main() - lastMain;
        inLast = Varint.put(chunk, inLast, distance << 1 ^ distance >> 63);
        inLast = Varint.put(chunk, inLast, revision.sub());
        lastMain = revision.main();
        size++;
        return taken;
    }

    int size() {
        return size;
    }

    /** An iterator that starts at the first revision. */
    Cursor cursor() {
        return new Cursor();
    }

    /** Iterates over the revisions. */
    final class Cursor {
        private int chunk;
        private int at;
        private int returned;
        private long main;

        boolean hasNext() {
            return returned < size;
        }

        Revision next() {
            // The same condition as in {@link #add}: the rest of the chunk is too short for two numbers, so it is
            // unused.
            if (CHUNK_BYTES - at < 2 * VARINT_BYTES_MAX) {
                chunk++;
                at = 0;
            }
            main += CodedInputStream.decodeZigZag64(varint());
            returned++;
            return new Revision(main, varint());
        }

        private long varint() {
            byte[] from = chunks.get(chunk);
            long number = 0;
            int shift = 0;
            byte read;
            do {
                read = from[at++];
                number |= (read & 0x7fL) << shift;
                shift += 7;
            } while (read < 0);
            return number;
        }
    }
}
