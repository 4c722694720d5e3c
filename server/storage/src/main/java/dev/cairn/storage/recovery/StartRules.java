package dev.cairn.storage.recovery;

import dev.cairn.config.ServerConfig;
import dev.cairn.files.RegularFiles;
import dev.cairn.member.guard.ForceMarker;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.stop.StopReason;
import dev.cairn.member.version.LaxReleases;
import dev.cairn.member.version.ServerVersion;
import dev.cairn.storage.directory.EtcdDirectory;
import dev.cairn.storage.directory.ForceNewCluster;
import dev.cairn.storage.install.EtcdMembership;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Decides whether a member may run with its flags. Changes no files. Immutable. */
public record StartRules(ServerConfig config) {
    private static final String WITHOUT_V2_KEYS = "; to move without them, set --v2-deprecation=write-only-skip-check";

    /** The rules of every restart. */
    void check(MemberIdentity identity, Cluster.View members) throws StartException {
        if (members.removed().contains(identity.memberId())) {
            // Helm charts search the log for these two sentences of etcd.
            throw new StopException(
                    new StopReason.RemovedId(),
                    "the member has been permanently removed from the cluster; "
                            + "data-dir used by this member must be removed (member "
                            + MemberIdentity.hex(identity.memberId()) + ", data directory " + config.dataDir() + ")");
        }

        String version = members.version();
        if (version != null && ServerVersion.current().isOlderThan(ServerVersion.require(version))) {
            throw new StartException("invalid downgrade; server version is lower than determined cluster version: "
                    + ServerVersion.current() + " < " + version);
        }
    }

    /**
     * The rules for a data directory of etcd. They include those of every restart, so that no refusal comes after the
     * import, when etcd can no longer start on the directory.
     *
     * @return what the operator should know about the move
     */
    public List<String> checkTakeOver(EtcdDirectory etcd, PeerReleases peers) throws StartException {
        Cluster.View cluster = etcd.membership().cluster();
        check(etcd.identity(), cluster);
        // The entries of etcd do not name its limit on learners, so this member must not have a lower one.
        if (cluster.members().stream().filter(Member::learner).count() > config.maxLearners()) {
            throw new StartException("membership: too many learner members in cluster; raise --max-learners");
        }
        if (new ForceMarker(config, config.walDir()).isDue()) {
            ForceNewCluster.check(cluster, etcd.unapplied(), etcd.identity().memberId());
        } else {
            checkNoneListed(etcd.membership().former());
        }
        // The server opens this file only after the import.
        Path audit = config.audit().file();
        if (audit != null && !RegularFiles.mayWrite(audit)) {
            throw new StartException("cannot open --audit-log: this user cannot create or write " + audit);
        }
        List<String> notes = new ArrayList<>();
        if (etcd.anyV2Key().isPresent() || etcd.hasV2Writes()) {
            if (EtcdMembership.usesV2Store(cluster) && !config.skipsV2Check()) {
                String loss = etcd.anyV2Key()
                        .map(key ->
                                "data directory contains keys of the v2 API, such as " + key + ", which would be lost")
                        .orElse("the log contains writes of the v2 API, whose keys would be lost");
                throw new StartException(loss
                        + "; with etcd 3.5, copy and remove the keys, then restart it once with --snapshot-count=1"
                        + WITHOUT_V2_KEYS);
            }
            notes.add("the keys of etcd's v2 store do not move");
        }
        if (etcd.hasRestrictedUser() && !ServerVersion.current().toString().equals(cluster.version())) {
            notes.addAll(checkReleases(cluster, etcd.identity().memberId(), peers));
        }
        return notes;
    }

    /**
     * No file names the patch release of etcd, so the peers are asked. A silent peer is no obstacle, or a cluster could
     * not move while it is stopped. The running member ignores it if it returns with a lax release.
     *
     * @return a note for each silent peer
     */
    private static List<String> checkReleases(Cluster.View cluster, long self, PeerReleases peers)
            throws StartException {
        List<Member> others =
                cluster.members().stream().filter(member -> member.id() != self).toList();
        List<CompletableFuture<Optional<String>>> asked =
                others.stream().map(peers::releaseOf).toList();
        List<String> notes = new ArrayList<>();
        for (int i = 0; i < others.size(); i++) {
            String member = "member " + MemberIdentity.hex(others.get(i).id());
            Optional<String> release = asked.get(i).join();
            if (release.isEmpty()) {
                notes.add(member + " does not answer; Cairn will ignore it while it runs etcd before 3.5.30 or 3.6.11");
            } else if (LaxReleases.contains(release.get())) {
                throw new StartException(member + " runs etcd " + release.get() + ", which applies transactions that"
                        + " Cairn denies to users without the role root, so the members' data could differ; "
                        + LaxReleases.REMEDY);
            }
        }
        return notes;
    }

    /** The remaining members of etcd would refuse changes that Cairn accepts, such as an addition at a listed URL. */
    private static void checkNoneListed(List<Member> former) throws StartException {
        if (!former.isEmpty()) {
            throw new StartException("etcd lists the former members "
                    + former.stream()
                            .map(member -> MemberIdentity.hex(member.id()))
                            .toList()
                    + ", which are not in its Raft configuration; 'etcdctl member remove' alone can crash all members"
                    + " of etcd 3.6, so follow docs/operate/migration.md#former-members");
        }
    }
}
