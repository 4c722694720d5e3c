package dev.cairn.storage.recovery;

import dev.cairn.config.ServerConfig;
import dev.cairn.member.guard.DirectoryIdFile;
import dev.cairn.member.guard.SupersededClusters;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.member.restore.RevisionRaise;
import dev.cairn.member.stop.StartException;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.storage.directory.BackupLink;
import dev.cairn.storage.directory.ForceNewCluster;
import dev.cairn.storage.directory.LogFacts;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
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

    /**
     * Begins a new bootstrap, which supersedes the present one. After a crash, the next start does so again.
     *
     * @param revision that of the store
     * @return the entries that remove the other members and raise the revision. The lost members may have shown later
     *     revisions to clients, whose watches and caches would otherwise stay stale
     */
    List<Entry> begin(ServerConfig config, LogFacts facts, Cluster.View applied, List<Entry> unapplied, long revision)
            throws IOException, StartException {
        long term = facts.contents().hardState().term();
        long last = facts.contents().lastIndex();
        List<Entry> entries = new ArrayList<>(
                ForceNewCluster.entries(applied, unapplied, facts.identity().memberId(), term, last));
        long first = revision;
        if (config.forceNewClusterBumpsRevision()) {
            first = RevisionBump.ofUndated(RevisionRaise.highestAfter(revision, unapplied), Instant.now());
            entries.add(new Entry(term, last + 1 + entries.size(), EntryType.NORMAL, RevisionRaise.to(first)));
        }
        supersede(facts.identity(), ForceNewCluster.members(applied, unapplied), first);
        return entries;
    }

    /** @param members the members of the present bootstrap, including this one */
    void supersede(MemberIdentity identity, List<Member> members, long revision) throws IOException {
        DirectoryIdFile.Content former = DirectoryIdFile.read(log, identity);
        SupersededClusters.load(log)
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
