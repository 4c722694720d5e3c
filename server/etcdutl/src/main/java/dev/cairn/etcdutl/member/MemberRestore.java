package dev.cairn.etcdutl.member;

import dev.cairn.config.ConfigException;
import dev.cairn.dns.SystemNames;
import dev.cairn.etcdutl.print.PrintedFindings;
import dev.cairn.member.api.StartException;
import dev.cairn.storage.check.DatabaseCheck;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.NewestRevision;
import dev.cairn.storage.snapshot.RevisionBump;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.OptionalLong;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Replaces a member's files with a snapshot. The first revision and the cluster's token follow from the arguments
 * alone, so members that get the same arguments form one cluster, and others cannot join it. Confined to the main
 * thread.
 */
public final class MemberRestore {
    private static final String EXPORTED = "exported";

    @Parameters(paramLabel = "FILE", description = "The snapshot.")
    private Path file = Path.of("");

    @Option(
            names = "--initial-cluster",
            required = true,
            paramLabel = "MEMBERS",
            description = "All members of the new cluster, as comma-separated name=URL pairs.")
    private String initialCluster = "";

    @Option(
            names = "--seen-revision",
            required = true,
            paramLabel = "N",
            description = "The highest revision that clients may have seen, or '" + EXPORTED
                    + "' for a new file of 'etcdutl backup export'.")
    private String seenRevision = "";

    public void run(MemberSettings settings, Duration patience, PrintWriter out, PrintWriter err)
            throws ConfigException, IOException, StartException, InterruptedException {
        OptionalLong seen = seen();
        String name = settings.name();
        String peerUrls = String.join(",", settings.peerUrls());
        try (LocalFiles files = new LocalFiles(settings, patience)) {
            String digest = check(out, err);
            try (DatabaseFile content = DatabaseFile.open(file, /* withoutHash= */ true, WorkProgress.UNSEEN)) {
                NewestRevision saved = NewestRevision.of(content);
                if (seen.isEmpty() && !saved.isBump()) {
                    throw new IOException(
                            file + " is not from 'etcdutl backup export'; --seen-revision must be a number");
                }
                long first = seen.isEmpty()
                        ? saved.revision()
                        : Math.max(seen.getAsLong(), saved.revision()) + RevisionBump.MARGIN;
                long old = files.revision(err);
                if (old > first) {
                    String step = seen.isEmpty()
                            ? "export a new file with 'etcdutl backup export', and restore it on all members"
                            : "restore all members with the highest revision of any of them as --seen-revision";
                    throw new IOException("this member has revision " + old + ", but the restored cluster would begin"
                            + " at " + first + ", so watches would miss events; " + step);
                }
                RestoredCluster cluster = RestoredCluster.of(
                        name, initialCluster, "restored-" + first + "-" + digest, peerUrls, new SystemNames());
                files.restore(content, cluster, first - saved.revision(), out, err);
                out.println("Restored " + name + " as a member of cluster "
                        + Long.toHexString(cluster.identity().clusterId()) + ", at revision " + first + ".");
            }
        }
    }

    /** Empty for an exported file. The value of a metric may have an exponent. */
    private OptionalLong seen() throws ConfigException {
        if (seenRevision.equals(EXPORTED)) {
            return OptionalLong.empty();
        }
        long seen;
        try {
            seen = new BigDecimal(seenRevision.strip()).longValueExact();
        } catch (NumberFormatException | ArithmeticException e) {
            seen = -1;
        }
        if (seen < 0 || seen > RevisionBump.FIRST_MAX) {
            throw new ConfigException(
                    "--seen-revision must be a revision or '" + EXPORTED + "', but is \"" + seenRevision + '"');
        }
        return OptionalLong.of(seen);
    }

    /** Checks every record and the file's checksum, and returns the checksum. */
    private String check(PrintWriter out, PrintWriter err) throws IOException {
        byte[] hash = DatabaseFile.storedHash(file);
        try (PrintedFindings findings = PrintedFindings.withoutFacts(out, err)) {
            DatabaseCheck.run(file, findings);
            if (findings.problems() > 0) {
                throw new IOException(file + " is damaged, so nothing was changed");
            }
            return HexFormat.of().formatHex(hash);
        }
    }
}
