package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.config.BackupSettings;
import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.config.UploadSettings;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.storage.directory.BackupLink;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Finds the backups of a cluster where a member would write its own: in its bucket if it has one, and otherwise in its
 * directory. Other clusters may share that place. It uses only names, because a member may not read objects. Immutable.
 *
 * @param clusterId the ID of the planned cluster, which finds the backups that lack the links
 * @param links the result of {@link #linksOf}
 */
public record BackupWitness(long clusterId, List<BackupLink> links) {
    /** The links that a member writes beside its backups, so that it and its peers recognize those without any data. */
    public static List<BackupLink> linksOf(ServerConfig config) {
        try {
            return config.initialClusterMembers().values().stream()
                    .map(urls -> MemberIdentity.memberId(EtcdUrl.texts(urls), config.initialClusterToken()))
                    .map(BackupLink::listed)
                    .toList();
        } catch (ConfigException e) {
            // A member with data starts whatever its list is. One without data has refused such a list by now.
            return List.of();
        }
    }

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
        boolean matches =
                name.startsWith(BackupLink.directoryOf(clusterId)) || !Collections.disjoint(inventory.links(), links);
        return matches && !inventory.files().fulls().isEmpty();
    }
}
