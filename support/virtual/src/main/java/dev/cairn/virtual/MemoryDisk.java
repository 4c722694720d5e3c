package dev.cairn.virtual;

import java.nio.file.FileSystem;
import org.jspecify.annotations.Nullable;

/**
 * Files on the heap, behind Java's file system interface. Every write is durable at once. Thread-safe; each name and
 * each open channel is to be used by one thread at a time.
 */
public sealed class MemoryDisk permits PowerCutDisk {
    private final Inode.Directory root = new Inode.Directory();
    private final MemoryFileSystem files = new MemoryFileSystem(this);

    public FileSystem fileSystem() {
        return files;
    }

    Inode.Directory root() {
        return root;
    }

    /** The number of restarts of the machine; files opened before the last one are no longer valid. */
    int starts() {
        return 0;
    }

    void write(Inode.File file, long at, byte[] bytes) {
        file.visible.write(at, unlessZeros(bytes), 0, bytes.length);
    }

    void truncate(Inode.File file, long size) {
        file.visible.truncate(size);
    }

    void link(Inode.Directory directory, String name, Inode node) {
        directory.visible.put(name, node);
    }

    void unlink(Inode.Directory directory, String name) {
        directory.visible.remove(name);
    }

    void move(Inode.Directory from, String name, Inode.Directory to, String newName, Inode node) {
        unlink(from, name);
        link(to, newName, node);
    }

    void sync(Inode node) {}

    /** Returns null for zeros, which take no memory. */
    static byte @Nullable [] unlessZeros(byte[] bytes) {
        for (byte each : bytes) {
            if (each != 0) {
                return bytes;
            }
        }
        return null;
    }
}
