package dev.cairn.supervisor.protocol;

import java.util.Arrays;
import java.util.Locale;

/**
 * The reasons why a repair or a join cannot go on. Each has a sentence for the operator, and members also send each
 * other that sentence in place of a code. Members of other builds recognize {@link #NO_QUORUM} by its sentence, so that
 * sentence must not change.
 */
public enum Obstacle {
    // Obstacles that the requesting member finds.
    NO_PEER("no peer that can replace a member responds"),
    NO_OTHER_MEMBER("this member knows no other member"),
    VOLUME_MAY_BE_MISSING(
            "the data directory is new, so its volume may not be mounted; if the disk is lost, replace the"
                    + " member, or start it with --repair-empty-data-dir"),
    UNKNOWN_DIRECTORY(
            "the peers do not know this data directory as one of theirs; they may have bootstrapped the cluster"
                    + " again, and these files may be the only copy"),
    URL_OF_OTHER_PROCESS("the peer URLs %s do not lead to this process"),
    PEERS_DISAGREE("the peers disagree about the membership"),
    VOTER_IS_SILENT("member %s: no response"),
    NO_DISK_SPACE("no room to receive a store: %s bytes must be free"),
    DIRECTORY_IS_LINK("%s is a link"),
    DIRECTORY_IS_FIXED("%s cannot be renamed; it may be a mount point: %s"),

    // Obstacles that a member with --auto-join finds.
    PEER_IS_SILENT("no peer runs a cluster, and %s has not answered that it is empty"),
    FORMER_PEER_IS_SILENT("%s was in an earlier --initial-cluster and may have the cluster; start it, or delete this"
            + " member's directory to begin anew"),
    ANSWERED_BY_OTHER("no peer runs a cluster, and in place of %s, the member with the peer URLs %s answers"),
    PEER_HAS_DATA("no peer runs a cluster, but %s has belonged to one"),
    PEER_BOOTSTRAPS_NO_CLUSTER("no peer runs a cluster, and %s has --initial-cluster-state=existing"),
    BOOTSTRAPS_NO_CLUSTER(
            "no peer runs a cluster, and this member bootstraps none: it has been removed from one, or its"
                    + " --initial-cluster-state is existing"),
    PEER_IS_UNDECIDED("all peers are empty, but %s has not agreed to bootstrap yet; its log has the reason"),
    LISTING_BACKUPS("all peers are empty; looking for backups of this cluster"),
    HAS_BACKUPS("all members are empty, but %s has backups of this cluster; restore them with etcdutl member seed"
            + " (in the Helm chart: restore.source). To begin anew, give all members another --initial-cluster-token"),
    BACKUPS_ARE_SILENT("all members are empty, but the backups may have this cluster, and cannot be listed: %s"),
    LISTS_DIFFER("%s is empty too, but has another --initial-cluster or --initial-cluster-token"),
    SEVERAL_CLUSTERS("the peers run different clusters"),
    CLUSTER_WITHOUT_LEADER("the peers run cluster %s, which has no leader"),
    NO_PEER_ADMITS("the peers cannot add a member at its own request; upgrade them, or run etcdutl member add"),
    MAY_HAVE_GROWN("this directory has only run alone, and %s has not answered whether the cluster has grown since;"
            + " start that member, or restart this one with an --initial-cluster without it"),
    OLD_COPY("this directory is a copy from before %s joined the cluster; restart this member with an empty directory"),
    COPY_OF_PEER(
            "this directory is a copy of that of the listed member %s; restart this member with an empty directory."
                    + " If it has moved from there, restart it with an --initial-cluster without that member"),
    RETIRED("this member has been removed from its cluster; it joins again when etcdutl member trim lists it"),

    // Obstacles that the responding peer finds.
    NOT_ENTITLED("authentication is enabled, so a new member needs a peer certificate, or root's present password in"
            + " --initial-root-password-file"),
    NOT_INTENDED("the intended members are %s; to admit this one, run etcdutl member trim with a list that has it"),
    OTHER_JOIN("member %s is joining"),
    NO_QUORUM("no quorum without this member: %s"),
    NO_HEALTHY_QUORUM("no healthy quorum without this member: %s of %s voters have been connected for %s, and %s are"
            + " needed"),
    OTHER_CLUSTER("this member belongs to cluster %s, but its peer does not"),
    FORBIDDEN("a peer has --allow-replacements=false"),
    PEER_IS_BUSY("the peer is busy with another request for a repair"),
    NO_SUCH_MEMBER("no member has the peer URLs %s"),
    PLACE_IS_TAKEN("member %s has taken its place"),
    ASKED_ITSELF("member %s is the peer that was asked"),
    OTHER_NAME("member %s has the name %s"),
    OTHER_CERTIFICATE("the peer certificate is not that of member %s"),
    STILL_CONNECTED("member %s is still connected"),
    CANNOT_BE_DIALLED("the peer cannot dial %s, so it could not send a store there"),
    OTHER_REPAIR("member %s is being repaired"),
    NO_ROOM_FOR_LEARNER("no room for a learner: the cluster has %s, and --max-learners is %s"),
    REPAIRED_RECENTLY("pausing for %s after the last repair of this member"),
    REPAIRED_TOO_OFTEN("this member has been repaired %s times within %s hours; check its disk and memory, and replace"
            + " it by hand"),
    COMPARING_HASHES("comparing the hashes of the voters"),
    HASHES_DIFFER("the hashes of the members differ at revision %s, first that of member %s;"
            + " see docs/operate/runbooks.md#corrupt"),
    VOTER_LAGS("member %s does not reach revision %s; see docs/operate/runbooks.md#corrupt"),
    PROPOSAL_FAILED("a proposal of the peer has failed: %s"),

    /**
     * Any other reason: a problem with a peer's own files or audit, or an unknown sentence from another build. The
     * repair waits, and no other decision depends on it.
     */
    OTHER("%s");

    private static final String PLACEHOLDER = "%s";

    private final String sentence;

    Obstacle(String sentence) {
        this.sentence = sentence;
    }

    /** Returns this obstacle with a value for each placeholder of its sentence. */
    public Refusal with(Object... details) {
        return new Refusal(this, String.format(Locale.ROOT, sentence, details));
    }

    /** Recognizes the sentence that a peer has sent. */
    public static Refusal decode(String text) {
        Obstacle found = Arrays.stream(values())
                .filter(obstacle -> obstacle.matches(text))
                .findFirst()
                .orElse(OTHER);
        return new Refusal(found, text);
    }

    private boolean matches(String text) {
        String[] parts = sentence.split(PLACEHOLDER, -1);
        if (parts.length == 1) {
            return text.equals(sentence);
        }
        int position = 0;
        for (String part : parts) {
            int found = text.indexOf(part, position);
            if (found < 0) {
                return false;
            }
            position = found + part.length();
        }
        return text.startsWith(parts[0]) && text.endsWith(parts[parts.length - 1]);
    }
}
