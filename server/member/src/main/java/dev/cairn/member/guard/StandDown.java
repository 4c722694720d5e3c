package dev.cairn.member.guard;

import dev.cairn.files.RegularFiles;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.stop.StopReason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A cluster and its recovery have met, and this member is on the side that must stop; see {@link Succession}. A file
 * beside its log has the reason, and keeps it from starting again even if the other side is then out of reach. Its data
 * may be the only copy of acknowledged writes, so it is never repaired.
 */
public final class StandDown {
    private static final String FILE = "stood-down";

    private StandDown() {}

    private static StopException failure(String reason, Path file) {
        return new StopException(
                new StopReason.Superseded(),
                "this member stands down: " + reason + " To start it on these files, stop the other cluster and delete "
                        + file + ". See docs/operate/restore.md#members-that-return");
    }

    static String successorAt(String peerUrl) {
        return "its cluster was superseded by 'etcdutl recover' or --force-new-cluster, and the new cluster has"
                + " answered at " + peerUrl + ". Its data is unchanged, and may have acknowledged writes that the new"
                + " cluster lacks: 'etcdutl recover DATA_DIR' shows its revision and number of keys. To join the new"
                + " cluster, run 'etcdutl member replace', which keeps the files; see "
                + Runbook.REPLACE_A_MEMBER.link() + ".";
    }

    static String predecessorHasQuorum(String member) {
        return "'etcdutl recover' or --force-new-cluster has made it a new cluster, but the old one still has a quorum,"
                + " and its member " + member + " calls this peer URL. The old cluster goes on."
                + " For a drill, use a peer URL that the old cluster does not reach.";
    }

    static String rivalAt(String peerUrl) {
        return "--force-new-cluster has made it a new cluster, but its former peer at " + peerUrl + " runs as a cluster"
                + " without it, probably by the same flag. Keep one of them, and replace the other members:"
                + " 'etcdutl recover DATA_DIR' shows the revision and number of keys of each.";
    }

    /** Records the reason durably beside this log. */
    static StopException record(Path log, String reason) throws IOException {
        RegularFiles.replace(log.resolve(FILE), (reason + "\n").getBytes(StandardCharsets.UTF_8));
        return failure(reason, log.resolve(FILE));
    }

    /** @throws StopException if the member with this log has stood down */
    public static void checkNotRecorded(Path log) throws IOException, StopException {
        Path file = log.resolve(FILE);
        if (Files.exists(file)) {
            throw failure(new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip(), file);
        }
    }
}
