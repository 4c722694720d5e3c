package dev.cairn.clientcore.admin;

import dev.cairn.crypto.Digests;
import dev.cairn.files.Directories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.Optional;

/** Saves the stream of a snapshot, on the calling thread and with two chunks in memory. Stateless. */
final class SnapshotFile {
    interface Chunks {
        /** Returns the next chunk. The result is empty after the last chunk. */
        Optional<ByteBuffer> next() throws InterruptedException;
    }

    private SnapshotFile() {}

    /**
     * Saves the chunks, and returns the size of the file. An earlier file stays as it is unless the new one is
     * complete.
     */
    static long save(Chunks chunks, Path file) throws IOException, InterruptedException {
        Path directory = file.toAbsolutePath().resolveSibling("");
        Path part = Files.createTempFile(directory, file.getFileName() + ".", ".part");
        try {
            long bytes;
            try (FileChannel channel = FileChannel.open(part, StandardOpenOption.WRITE)) {
                copy(chunks, channel);
                channel.force(true);
                bytes = channel.size();
            }
            Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
            // Windows cannot open a directory to sync it.
            if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
                Directories.sync(directory);
            }
            return bytes;
        } finally {
            Files.deleteIfExists(part);
        }
    }

    /** The last chunk is the hash of the other chunks. It belongs to the file, because a restore checks it again. */
    private static void copy(Chunks chunks, FileChannel target) throws IOException, InterruptedException {
        MessageDigest digest = Digests.sha256();
        ByteBuffer last = ByteBuffer.allocate(0);
        for (Optional<ByteBuffer> chunk = chunks.next(); chunk.isPresent(); chunk = chunks.next()) {
            digest.update(last);
            last = chunk.get().duplicate();
            while (chunk.get().hasRemaining()) {
                target.write(chunk.get());
            }
        }
        if (!last.equals(ByteBuffer.wrap(digest.digest()))) {
            throw new IOException("the snapshot does not match its SHA-256 hash, and was not saved; try again");
        }
    }
}
