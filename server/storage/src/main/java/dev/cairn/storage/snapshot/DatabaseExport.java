package dev.cairn.storage.snapshot;

import dev.cairn.crypto.Digests;
import dev.cairn.files.DiskReserve;
import dev.cairn.files.RegularFiles;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.snapshot.StoreImage;
import dev.cairn.mvcc.store.StoreExports;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes a store as a database file of etcd. Stateless. Holds one piece of the store and its encoded form in memory.
 */
public final class DatabaseExport {
    private static final int PIECE_BYTES = 1 << 20;

    private DatabaseExport() {}

    /** Receives the progress of the export. Called by the thread that writes; an exception ends the export. */
    public interface Progress {
        void written(long bytes, long allBytes);

        /** The store's content has been fixed: the file will hold its state of this moment. */
        default void begun() {}

        /** A piece of the store has been read to compute the length of the file. */
        default void measured() {}
    }

    /**
     * The result of an export.
     *
     * @param applied the last entry applied to the content of the file
     * @param revision the newest revision in the file
     * @param bytes the length of the file
     */
    public record Written(AppliedState applied, long revision, long bytes) {}

    /**
     * Writes the current content of the store durably. The store may be changed meanwhile.
     *
     * @param file is replaced if it exists
     * @return the last entry applied to the content of the file
     * @throws IOException also when the store cannot be read completely
     */
    public static AppliedState write(StoreExports store, Path file, Progress progress) throws IOException {
        return write(store::image, 0, file, null, progress).applied();
    }

    /** Like {@link #write}, but appends the SHA-256 digest of the file, as etcd's tools do for snapshots. */
    public static Written writeSnapshot(StoreExports store, Path file, Progress progress) throws IOException {
        return write(store::image, 0, file, Digests.sha256(), progress);
    }

    /** A snapshot that is labelled with the bootstrap ID of its cluster. It fails if the store needs the room. */
    public static Written writeBackup(StoreExports store, long bootstrapId, Path file, Progress progress)
            throws IOException {
        return write(store::imageForBackup, bootstrapId, file, Digests.sha256(), progress);
    }

    private static Written write(
            Supplier<StoreImage> images, long bootstrapId, Path file, @Nullable MessageDigest digest, Progress progress)
            throws IOException {
        try (FileChannel channel = RegularFiles.openPrivate(
                        file,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE);
                StoreImage image = images.get()) {
            progress.begun();
            // The member and cluster IDs do not affect the version.
            Cluster.View members = new Cluster(new MemberIdentity(0, 0), new ImageTables(image)).view();
            DatabaseSource database = DatabaseSource.forBackup(image, members.storageVersion(), bootstrapId);
            boolean planned = false;
            while (!planned) {
                planned = database.plan();
                progress.measured();
            }
            DiskReserve reserve = DiskReserve.beforeFile(file, database.bytes());
            ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
            long written = 0;
            do {
                database.fill(piece.clear());
                piece.flip();
                written += piece.remaining();
                if (digest != null) {
                    digest.update(piece.duplicate());
                }
                reserve.take(piece.remaining());
                RegularFiles.writeFully(channel, piece);
                progress.written(written, database.bytes());
            } while (piece.limit() == PIECE_BYTES);
            if (written != database.bytes()) {
                throw new IOException(file + " has " + written + " bytes, expected " + database.bytes());
            }
            if (digest != null) {
                ByteBuffer value = ByteBuffer.wrap(digest.digest());
                written += value.remaining();
                RegularFiles.writeFully(channel, value);
            }
            channel.force(true);
            return new Written(image.applied(), image.revision(), written);
        }
    }
}
