package dev.cairn.storage.recovery;

import dev.cairn.member.identity.DirectoryIdFile;
import dev.cairn.member.identity.SupersededHistories;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.storage.directory.BackupLink;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the cluster of {@code --force-new-cluster} a new bootstrap, with backups of its own. Its data directory may be
 * a copy, whose original goes on. Used by the thread that starts the member, before the log is changed.
 */
final class ForcedBootstrap {
    private static final Logger LOG = LoggerFactory.getLogger(ForcedBootstrap.class);

    private final Path log;

    ForcedBootstrap(Path log) {
        this.log = log;
    }

    /** The first revision of a cluster that is forced now, from a store with at most this one. */
    static long revisionAbove(long revision) throws IOException {
        return RevisionBump.ofUndated(revision, Instant.now());
    }

    /**
     * Begins a new bootstrap, which supersedes the present one. After a crash, the next start does so again.
     *
     * @param members the members of the present bootstrap, including this one
     */
    void begin(MemberIdentity identity, List<Member> members, long revision) throws IOException {
        DirectoryIdFile.Content former = DirectoryIdFile.read(log, identity);
        SupersededHistories.load(log)
                .and(identity.clusterId(), former == null ? null : former.ids(), members)
                .storePending(log);
        // A directory without IDs gets new ones anyway.
        if (former != null) {
            String ancestor = ancestor(identity.clusterId(), former.ids().bootstrapId());
            new BackupLink(BackupLink.Kind.RESTORED, ancestor, Instant.now(), revision).store(log);
            long id = new SecureRandom().nextLong();
            DirectoryIdFile.rebootstrap(log, identity, id);
            LOG.atInfo()
                    .setMessage("began a new bootstrap, with its own directory of backups")
                    .addKeyValue("bootstrap-id", MemberIdentity.hex(id))
                    .log();
        }
    }

    /** The earliest directory of backups that is known, because the last bootstrap may have written none. */
    private String ancestor(long cluster, long bootstrapId) throws IOException {
        BackupLink link = BackupLink.load(log);
        if (link != null) {
            return link.directory();
        }
        return bootstrapId == 0 ? BackupLink.directoryOf(cluster) : BackupLink.directoryOf(cluster, bootstrapId);
    }
}
