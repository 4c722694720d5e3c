package dev.cairn.etcdutl.history;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeMap;

/**
 * Finds the newest version of each key in a sequence, in the order of the keys. It sorts in runs on disk, so its
 * memory does not depend on their number. A version of 0 stands for a deletion.
 */
final class NewestVersions implements AutoCloseable {
    static final long RUN_BYTES = 16 << 20;

    private static final long ROW_OVERHEAD_BYTES = 200;

    private record Head(KeyValue row, int run, Spool.Reader rest) {}

    private final Path scratch;
    private final long runBytesMax;
    private final Map<ByteString, KeyValue> unwritten = new TreeMap<>(KeyRange.KEY_ORDER);
    private final List<Spool> runs = new ArrayList<>();
    private long unwrittenBytes;

    NewestVersions(Path scratch, long runBytesMax) {
        this.scratch = scratch;
        this.runBytesMax = runBytesMax;
    }

    /** The version is newer than all that were added before. */
    void add(KeyValue row) throws IOException {
        KeyValue older = unwritten.put(row.getKey(), row);
        unwrittenBytes += row.getSerializedSize() + (older == null ? ROW_OVERHEAD_BYTES : -older.getSerializedSize());
        if (unwrittenBytes >= runBytesMax) {
            endRun();
        }
    }

    private void endRun() throws IOException {
        runs.add(new Spool(scratch));
        for (KeyValue row : unwritten.values()) {
            runs.getLast().add(row);
        }
        unwritten.clear();
        unwrittenBytes = 0;
    }

    void writeTo(Spool out, boolean withDeletions) throws IOException {
        endRun();
        Queue<Head> heads = new PriorityQueue<>(
                Comparator.comparing((Head head) -> head.row().getKey(), KeyRange.KEY_ORDER)
                        .thenComparing(Head::run, Comparator.reverseOrder()));
        for (int run = 0; run < runs.size(); run++) {
            advance(heads, run, runs.get(run).read());
        }
        ByteString previous = ByteString.EMPTY;
        for (Head head = heads.poll(); head != null; head = heads.poll()) {
            if (!head.row().getKey().equals(previous)
                    && (withDeletions || head.row().getVersion() > 0)) {
                out.add(head.row());
            }
            previous = head.row().getKey();
            advance(heads, head.run(), head.rest());
        }
    }

    private static void advance(Queue<Head> heads, int run, Spool.Reader rest) throws IOException {
        KeyValue row = rest.next();
        if (row != null) {
            heads.add(new Head(row, run, rest));
        }
    }

    @Override
    public void close() throws IOException {
        for (Spool run : runs) {
            run.close();
        }
    }
}
