package dev.cairn.it.operations;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** Ways to damage a data directory. All write in place, so they also work under a running server. */
public enum FileDamage {
    /** Changes one record in each leaf of the store. */
    RECORDS,
    /** Changes the member's ID in the newest segment of the log. */
    LOG;

    private static final int PAGE_BYTES = 4096;
    private static final int LEAF = 2;

    public void inflict(Path dataDirectory) {
        try {
            if (this == LOG) {
                damageLog(dataDirectory.resolve("member/wal"));
            } else {
                damageLeaves(dataDirectory.resolve("member/lmdb/data.mdb"));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Changes the first byte of a text wherever the store has it. */
    static void flip(Path dataDirectory, String text) throws IOException {
        Path store = dataDirectory.resolve("member/lmdb/data.mdb");
        String content = Files.readString(store, ISO_8859_1);
        try (RandomAccessFile file = new RandomAccessFile(store.toFile(), "rw")) {
            for (int at = content.indexOf(text); at >= 0; at = content.indexOf(text, at + 1)) {
                flip(file, at);
            }
        }
    }

    private static void damageLog(Path wal) throws IOException {
        try (Stream<Path> files = Files.list(wal)) {
            Path newest = files.filter(file -> file.toString().endsWith(".wal"))
                    .max(Comparator.naturalOrder())
                    .orElseThrow();
            try (RandomAccessFile file = new RandomAccessFile(newest.toFile(), "rw")) {
                flip(file, 40);
            }
        }
    }

    private static void damageLeaves(Path store) throws IOException {
        ByteBuffer page = ByteBuffer.allocate(PAGE_BYTES).order(ByteOrder.nativeOrder());
        try (RandomAccessFile file = new RandomAccessFile(store.toFile(), "rw")) {
            for (long at = 0; at + PAGE_BYTES <= file.length(); at += PAGE_BYTES) {
                file.seek(at);
                file.readFully(page.array());
                if (page.getLong(0) == at / PAGE_BYTES && page.getChar(10) == LEAF && isOfRecords(page)) {
                    flip(file, at + PAGE_BYTES - 2);
                }
            }
        }
    }

    /** The nodes of LMDB's list of tables have the flag 2, and the keys of its free list eight bytes. */
    private static boolean isOfRecords(ByteBuffer leaf) {
        int node = leaf.getChar(16);
        return node + 8 <= PAGE_BYTES && leaf.getChar(node + 4) == 0 && leaf.getChar(node + 6) != Long.BYTES;
    }

    private static void flip(RandomAccessFile file, long at) throws IOException {
        file.seek(at);
        int before = file.read();
        file.seek(at);
        file.write(before ^ 1);
    }
}
