package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.config.BackupSettings;
import dev.cairn.config.UploadSettings;
import dev.cairn.storage.directory.BackupLink;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the backups of a cluster where a member would write its own: in its bucket if it has one, and otherwise in its
 * directory. Other clusters may share that place. It uses only names, because a member may not read objects. Immutable.
 *
 * @param clusterIds the IDs that the cluster may have, or may have had before a restore
 * @param memberIds the IDs of its members, which the names of the segments have. They identify a cluster that has begun
 *     with other members.
 */
public record BackupWitness(Set<Long> clusterIds, Set<Long> memberIds) {
    /**
     * Returns the place if it has a full backup of the cluster. Blocks.
     *
     * @throws IOException if the place cannot be listed, or is a directory that does not exist
     */
    public Optional<String> find(BackupSettings settings) throws IOException {
        Path top = settings.directory();
        UploadSettings upload = settings.upload();
        if (upload == null) {
            BackupDirectory.named(top, "").requireTop();
        }
        BackupBucket bucket =
                upload == null ? BackupSource.bucketAt(top, null) : BackupBucket.open(upload.url(), upload.keyFile());
        for (String name : bucket.bootstrapDirectories()) {
            InventoryBuilder builder =
                    new InventoryBuilder(BackupDirectory.named(top, name), ListingLimits.DEFAULT, true, null);
            builder.read(bucket);
            if (isOfCluster(name, builder.build())) {
                return Optional.of(
                        upload == null ? top.toString() : upload.url().toString());
            }
        }
        return Optional.empty();
    }

    private boolean isOfCluster(String name, Inventory inventory) {
        List<String> ids = clusterIds.stream().map(BackupDirectory::hex).toList();
        boolean hasId = Stream.concat(
                        Stream.of(name), inventory.links().stream().map(BackupLink::directory))
                .anyMatch(directory -> ids.stream().anyMatch(directory::startsWith));
        boolean hasWriter =
                inventory.files().segments().stream().anyMatch(segment -> memberIds.contains(segment.member()));
        return (hasId || hasWriter) && !inventory.files().fulls().isEmpty();
    }
}
