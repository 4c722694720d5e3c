package dev.cairn.storage.snapshot;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cairn.bbolt.BoltBucket;
import dev.cairn.bbolt.BoltCursor;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.crypto.Digests;
import dev.cairn.member.version.ServerVersion;
import dev.cairn.memory.MemoryCap;
import dev.cairn.mvcc.snapshot.StoreStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * A snapshot file, or the database of a stopped etcd. Confined to one thread.
 *
 * <p>The content of the file is not trusted. A pass takes no longer, and returns no more bytes, than the length of the
 * file allows, and the size of a pair is bounded ({@link #PAIR_BYTES_MAX}). Any damage causes an {@link IOException}
 * that names the file and the place.
 */
public final class DatabaseFile implements TableSource, AutoCloseable {
    /** The largest value of a pair, which is far more than etcd accepts in a request. */
    public static final int PAIR_BYTES_MAX = (int) Math.min(
            BoltFile.VALUE_BYTES_MAX,
            MemoryCap.LOADED_VALUE.of(Runtime.getRuntime().maxMemory()));

    private static final int DIGEST_BYTES = 32;

    /** The length of a database without an appended digest is a multiple of this, because no page is smaller. */
    private static final int SECTOR_BYTES = 512;

    private static final int PIECE_BYTES = 1 << 20;

    private final Path path;
    private final BoltFile file;

    private DatabaseFile(Path path, BoltFile file) {
        this.path = path;
        this.file = file;
    }

    /**
     * Opens a file and, for a snapshot, verifies its checksum.
     *
     * @param withoutHash whether to skip the checksum, so that the file need not have one
     * @throws IOException with etcd's message when the checksum is missing or wrong; also when the file is not a
     *     database of an etcd release that this release supports
     */
    public static DatabaseFile open(Path path, boolean withoutHash, WorkProgress progress) throws IOException {
        if (!withoutHash) {
            checkHash(path, progress);
        }
        BoltFile file = openPages(path);
        try {
            checkContent(path, file);
            return new DatabaseFile(path, file);
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    /** Opens the pages of a file that an operator has named, without a look at its checksum and its buckets. */
    public static BoltFile openPages(Path path) throws IOException {
        refuseStream(path);
        return BoltFile.open(path, PAIR_BYTES_MAX);
    }

    private static void refuseStream(Path path) throws IOException {
        if (Files.isRegularFile(path) && StoreStream.isFile(path)) {
            throw new IOException(path + " is no database of etcd, but a store that another member has sent; start this"
                    + " member, or use 'etcdutl check' or 'etcdutl recover' on its data directory");
        }
    }

    /** Whether a checksum follows the pages, as in a snapshot. */
    public static boolean hasHash(Path path) throws IOException {
        return Files.size(path) % SECTOR_BYTES == DIGEST_BYTES;
    }

    /** @throws IOException with etcd's message when the checksum is missing or wrong */
    public static void checkHash(Path path, WorkProgress progress) throws IOException {
        byte[] stored = storedHash(path);
        byte[] found = sha256(path, Files.size(path) - DIGEST_BYTES, progress);
        if (!Arrays.equals(found, stored)) {
            throw new IOException("expected sha256 " + decimal(stored) + ", got " + decimal(found));
        }
    }

    /**
     * Reads the checksum at the end of a snapshot, without verifying it.
     *
     * @throws IOException with etcd's message when the checksum is missing
     */
    public static byte[] storedHash(Path path) throws IOException {
        refuseStream(path);
        if (!hasHash(path)) {
            throw new IOException("snapshot missing hash but --skip-hash-check=false");
        }
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            ByteBuffer stored = ByteBuffer.allocate(DIGEST_BYTES);
            read(channel, channel.size() - DIGEST_BYTES, stored, path);
            return stored.array();
        }
    }

    /** The digest of the file up to this length. */
    public static byte[] sha256(Path path, long length, WorkProgress progress) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            MessageDigest digest = Digests.sha256();
            ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
            for (long at = 0; at < length; at += piece.limit()) {
                read(channel, at, piece.clear().limit((int) Math.min(PIECE_BYTES, length - at)), path);
                digest.update(piece.duplicate());
                progress.at("checking", at, length);
            }
            return digest.digest();
        }
    }

    /** Fills the buffer and flips it. */
    private static void read(FileChannel channel, long from, ByteBuffer to, Path path) throws IOException {
        while (to.hasRemaining()) {
            if (channel.read(to, from + to.position()) < 0) {
                throw new IOException(path + " was truncated while it was read");
            }
        }
        to.flip();
    }

    /** The format of etcd's message. */
    private static String decimal(byte[] digest) {
        List<String> numbers = new ArrayList<>();
        for (byte each : digest) {
            numbers.add(Integer.toString(Byte.toUnsignedInt(each)));
        }
        return "[" + String.join(" ", numbers) + "]";
    }

    /** @throws IOException when the file is not a database of an etcd release that this release supports */
    public static void checkContent(Path path, BoltFile file) throws IOException {
        for (String needed : List.of("key", "meta")) {
            if (file.root().bucket(needed) == null) {
                throw new IOException(path + " is not an etcd database: missing bucket " + needed);
            }
        }
        BoltBucket meta = file.root().bucket("meta");
        byte[] text = meta == null ? null : meta.get("storageVersion".getBytes(US_ASCII));
        checkStorageVersion(path, text == null ? "" : new String(text, UTF_8));
    }

    /**
     * @param text empty for a file of etcd 3.5 or older
     * @throws IOException when this release does not support the version
     */
    public static void checkStorageVersion(Path path, String text) throws IOException {
        if (text.isEmpty()) {
            return;
        }
        ServerVersion version;
        try {
            version = ServerVersion.require(text);
        } catch (IllegalStateException | IllegalArgumentException e) {
            throw new IOException(path + " has an invalid storage version: " + e.getMessage(), e);
        }
        if (ServerVersion.current().isOlderThan(version)) {
            throw new IOException(path + " has storage version " + version + ", which is newer than this release's "
                    + ServerVersion.current());
        }
    }

    BoltBucket revisions() throws IOException {
        return Objects.requireNonNull(file.root().bucket("key"));
    }

    /** The length of the pages, without the checksum. */
    @Override
    public long bytes() {
        return file.sizeBytes();
    }

    @Override
    public void visit(Visitor visitor) throws IOException {
        long handedOver = 0;
        BoltCursor buckets = file.root().cursor();
        while (buckets.next()) {
            String name = name(buckets.key());
            if (!buckets.isBucket()) {
                throw new IOException(path + " has key '" + name + "' outside of any bucket");
            }
            visitor.bucket(name);
            BoltCursor pairs = buckets.bucket().cursor();
            while (pairs.next()) {
                if (pairs.isBucket()) {
                    throw new IOException(path + " is not an etcd database: nested bucket in bucket " + name);
                }
                byte[] key = pairs.key();
                byte[] value = pairs.value();
                handedOver += (long) key.length + value.length;
                // In a damaged file, elements may overlap, so that it would yield far more data than it holds.
                if (handedOver > file.sizeBytes()) {
                    throw new IOException(
                            path + " is damaged: key-values up to bucket " + name + " are larger than the file");
                }
                visitor.pair(key, value);
            }
        }
    }

    private String name(byte[] bytes) throws IOException {
        String text = new String(bytes, UTF_8);
        if (!Arrays.equals(text.getBytes(UTF_8), bytes)) {
            throw new IOException(path + " has a bucket with an invalid name: " + Arrays.toString(bytes));
        }
        return text;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
