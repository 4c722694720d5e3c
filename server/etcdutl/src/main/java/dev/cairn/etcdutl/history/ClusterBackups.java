package dev.cairn.etcdutl.history;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.ArchiveVisitor;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.Branch;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The backups of the cluster that a command is connected to. They are listed only when they are needed. */
public final class ClusterBackups {
    /** Opens the place that the operator has named. */
    public interface Place {
        BackupSource open() throws IOException;
    }

    private final Place place;
    private final OptionalLong branch;
    private final long clusterId;
    private final Path scratch;
    private final WorkProgress progress;
    private @Nullable BranchChoice choice;
    private @Nullable Branch chosen;

    /** @param branch with it, the backups may be those of another cluster */
    public ClusterBackups(Place place, OptionalLong branch, long clusterId, Path scratch, WorkProgress progress) {
        this.place = place;
        this.branch = branch;
        this.clusterId = clusterId;
        this.scratch = scratch;
        this.progress = progress;
    }

    /** Whether the operator has named a branch, whose revisions need not be those of the cluster. */
    boolean isForeign() {
        return branch.isPresent();
    }

    private BranchChoice choice() throws IOException {
        if (choice == null) {
            choice = place.open().open(scratch, progress);
        }
        return choice;
    }

    /** @throws ArchiveException if a gap, a pause or damage hides the point */
    PointInTime find(Past past, KeyRange range, Target target) throws IOException {
        long id = branch(past, range).id();
        // A branch that is named is also read if two copies of a member have written it.
        OptionalLong named = isForeign() || choice().live().size() == 1 ? branch : OptionalLong.of(id);
        return choice().find(target, named, /* withoutHash= */ false).point();
    }

    /** The branch that the operator has named, or else the one that has the history of the cluster. */
    Branch branch(Past past, KeyRange range) throws IOException {
        if (chosen == null) {
            chosen = branch.isPresent() ? choice().branchOf(branch.getAsLong()) : own(past, range);
        }
        return chosen;
    }

    private Branch own(Past past, KeyRange range) throws IOException {
        String reason = "the backups are those of another cluster than " + BackupDirectory.hex(clusterId);
        for (Branch each : choice().live().reversed()) {
            if (each.directory().startsWith(BackupDirectory.hex(clusterId))) {
                BranchCheck check = new BranchCheck(past, range);
                if (check.agrees(choice(), each)) {
                    return each;
                }
                ArchiveException damage = check.damage();
                reason =
                        "the archive differs from the cluster's history, or does not reach it, so it may be from before"
                                + " a restore" + (damage == null ? "" : " (" + damage.getMessage() + ")");
            }
        }
        throw new ArchiveException(
                reason + "; to use the backups all the same, name their branch:" + choice().list(choice().branches()));
    }

    /** Writes the keys of the range that exist at the point, in their order. */
    void read(PointInTime point, KeyRange range, Spool out) throws IOException {
        // The search has compared the checksum.
        try (DatabaseFile full = DatabaseFile.open(point.full().file(), /* withoutHash= */ true, progress);
                NewestVersions versions = new NewestVersions(scratch, NewestVersions.RUN_BYTES)) {
            TableSource content = point.from(full);
            content.visit(new TableSource.Visitor() {
                private boolean inKeys;
                private long bytes;

                @Override
                public void bucket(String name) {
                    inKeys = name.equals("key");
                }

                @Override
                public void pair(byte[] key, byte[] value) throws IOException {
                    bytes += key.length + value.length;
                    progress.at("reading", bytes, content.bytes());
                    if (inKeys) {
                        // A tombstone has only the key, and so the version 0.
                        KeyValue row = KeyValue.parseFrom(value);
                        if (!row.getKey().isEmpty() && range.contains(row.getKey())) {
                            versions.add(row);
                        }
                    }
                }
            });
            versions.writeTo(out, /* withDeletions= */ false);
        }
    }

    /** See {@link BranchChoice#readArchive}. */
    long readArchive(Branch read, Target start, ArchiveVisitor visitor) throws IOException {
        return choice().readArchive(read, start, visitor);
    }
}
