package dev.cairn.storage.directory;

import com.google.protobuf.ByteString;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.mvcc.Table;
import dev.cairn.storage.install.DatabaseTables;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.TableSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * What the restore of a point in time must do besides writing its data. It travels as a row of the table {@code meta},
 * so an exported file has it too. A restore leaves the row out. Immutable.
 *
 * @param leaseWait the time after which the holders of the lost leases have noticed their loss
 * @param branch the branch of the backups that the restored cluster replaces
 * @param revision that of the point in that branch
 * @param undoesAccess whether the operator has chosen the users and roles of the point, whatever has changed since
 * @param fixesRevision whether the operator has chosen the first revision, so that no leader may raise it
 */
public record RestoreNote(Duration leaseWait, long branch, long revision, boolean undoesAccess, boolean fixesRevision) {
    public static final ByteString KEY = ByteString.copyFromUtf8("cairnRestoreNote");

    /** A restore waits no longer than this. Its plan names the leases that live longer. */
    public static final Duration LEASE_WAIT_MAX = Duration.ofMinutes(1);

    private static final int BYTES = 3 * Long.BYTES + 2;

    public ByteString encode() {
        return ByteString.copyFrom(ByteBuffer.allocate(BYTES)
                .putLong(leaseWait.toSeconds())
                .putLong(branch)
                .putLong(revision)
                .put((byte) (undoesAccess ? 1 : 0))
                .put((byte) (fixesRevision ? 1 : 0))
                .flip());
    }

    /** The note of a snapshot file; empty unless it is an exported point in time. */
    public static Optional<RestoreNote> in(Path snapshot) throws IOException {
        try (BoltFile file = DatabaseFile.openPages(snapshot)) {
            return Optional.ofNullable(new DatabaseTables(file).get(Table.META, KEY))
                    .flatMap(row -> decode(row.asReadOnlyByteBuffer()));
        }
    }

    private static Optional<RestoreNote> decode(ByteBuffer row) {
        if (row.remaining() != BYTES) {
            return Optional.empty();
        }
        long seconds = Math.clamp(row.getLong(), 0, LEASE_WAIT_MAX.toSeconds());
        return Optional.of(new RestoreNote(
                Duration.ofSeconds(seconds), row.getLong(), row.getLong(), row.get() != 0, row.get() != 0));
    }

    /** Passes a database on without its note. Confined to one thread. */
    public static final class Removal implements TableSource {
        private final TableSource content;
        private Optional<RestoreNote> note = Optional.empty();

        public Removal(TableSource content) {
            this.content = content;
        }

        /** The note that {@link #visit} has found. */
        public Optional<RestoreNote> note() {
            return note;
        }

        @Override
        public void visit(Visitor out) throws IOException {
            content.visit(new Visitor() {
                private boolean inMeta;

                @Override
                public void bucket(String name) throws IOException {
                    inMeta = name.equals(Table.META.bucket());
                    out.bucket(name);
                }

                @Override
                public void pair(byte[] key, byte[] value) throws IOException {
                    if (inMeta && ByteString.copyFrom(key).equals(KEY)) {
                        note = decode(ByteBuffer.wrap(value));
                    } else {
                        out.pair(key, value);
                    }
                }
            });
        }

        @Override
        public long bytes() {
            return content.bytes();
        }
    }
}
