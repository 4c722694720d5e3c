package dev.cairn.etcdutl.member;

import dev.cairn.config.ConfigException;
import dev.cairn.dns.SystemNames;
import dev.cairn.etcdutl.print.PrintedFindings;
import dev.cairn.member.guard.ForceMarker;
import dev.cairn.member.membership.Member;
import dev.cairn.member.restore.PendingRaise;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.member.stop.StartException;
import dev.cairn.storage.check.DatabaseCheck;
import dev.cairn.storage.directory.RestoreNote;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.install.DatabaseSummary;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.NewestRevision;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Replaces a member's files with a snapshot. The provisional revision and the cluster's token follow from the
 * arguments alone, so members that get the same arguments form one cluster, and others cannot join it. Confined to the
 * main thread.
 */
public final class MemberRestore {
    private static final String EXPORTED = "exported";

    @Parameters(paramLabel = "FILE", description = "The snapshot.")
    private Path file = Path.of("");

    @Option(
            names = "--initial-cluster",
            paramLabel = "MEMBERS",
            description =
                    "All members of the new cluster, as comma-separated name=URL pairs (default: the snapshot's voters).")
    private Optional<String> initialCluster = Optional.empty();

    @Option(
            names = "--seen-revision",
            paramLabel = "N",
            description = "The highest revision that clients may have seen, or '" + EXPORTED
                    + "' for a new file of 'etcdutl backup export'. Needed only if etcd will run the members.")
    private Optional<String> seenRevision = Optional.empty();

    /** What the member's backups know of the time after the snapshot. */
    public interface Hindsight {
        /** Is called first. Fails if the restore must not go on. */
        void compare(Path file, Optional<RestoreNote> note) throws IOException;

        long highestRevision();

        /** How long the holders of the lost leases need to notice. */
        Duration leaseWait();

        /** Lets the restored cluster continue the backups. */
        void abandonOldBranch();
    }

    public void run(MemberSettings settings, Hindsight backups, Duration patience, PrintWriter out, PrintWriter err)
            throws ConfigException, IOException, StartException, InterruptedException {
        OptionalLong seen = seen();
        String name = settings.name();
        String peerUrls = String.join(",", settings.peerUrls());
        try (LocalFiles files = new LocalFiles(settings, patience)) {
            String digest = check(out, err);
            try (DatabaseFile content = DatabaseFile.open(file, /* withoutHash= */ true, WorkProgress.UNSEEN)) {
                NewestRevision saved = NewestRevision.of(content);
                if (seenRevision.equals(Optional.of(EXPORTED)) && !saved.isBump()) {
                    throw new IOException(
                            file + " is not from 'etcdutl backup export'; --seen-revision must be a number");
                }
                Optional<RestoreNote> note = RestoreNote.in(file);
                boolean fixed = seen.isEmpty()
                        && note.filter(RestoreNote::fixesRevision).isPresent();
                long first = fixed || seenRevision.equals(Optional.of(EXPORTED))
                        ? saved.revision()
                        : Math.max(seen.orElse(0), saved.revision()) + RevisionBump.MARGIN;
                LocalFiles.OldCluster oldCluster = files.oldCluster(err);
                long old = oldCluster.revision();
                // The leader raises the revision only if it runs Cairn.
                if (old > first && (fixed || seenRevision.isPresent() || !files.hasStore())) {
                    String step = fixed || seenRevision.equals(Optional.of(EXPORTED))
                            ? "export a new file with 'etcdutl backup export', and restore it on all members"
                            : "restore all members with the highest revision of any of them as --seen-revision";
                    throw new IOException("this member has revision " + old + ", but the restored cluster would begin"
                            + " at " + first + ", so watches would miss events; " + step);
                }
                String members =
                        initialCluster.isPresent() ? initialCluster.get() : votersOfFile(name, oldCluster.members());
                RestoredCluster cluster = RestoredCluster.of(
                        name, members, "restored-" + first + "-" + digest, peerUrls, new SystemNames());
                backups.compare(file, note);
                PendingRaise raise = fixed
                        ? PendingRaise.NONE
                        : PendingRaise.of(first).above(old).above(backups.highestRevision());
                // A drill has other peer URLs, and leaves the backups to its original.
                if (note.isPresent() && isVoterOfFile(settings.peerUrls())) {
                    backups.abandonOldBranch();
                }
                files.restore(
                        new Content(content, raise, backups.leaseWait()), cluster, first - saved.revision(), out, err);
                if (initialCluster.isEmpty()) {
                    out.println("The members are those of the snapshot: " + members);
                }
                out.println("Restored " + name + " as a member of cluster "
                        + Long.toHexString(cluster.identity().clusterId()) + ", at revision " + first
                        + (fixed ? "." : " or above."));
            }
        }
    }

    private record Content(TableSource tables, PendingRaise raise, Duration leaseWait)
            implements RestoredDirectory.Source {
        @Override
        public TableSource open(Path scratch) {
            return tables;
        }

        @Override
        public void addTo(Path log) throws IOException {
            raise.store(log);
            ForceMarker.disarm(log);
        }
    }

    private boolean isVoterOfFile(List<String> peerUrls) throws IOException {
        return DatabaseSummary.read(file).cluster().voters().stream()
                .anyMatch(voter -> !Collections.disjoint(voter.peerUrls(), peerUrls));
    }

    /** In the form of {@code --initial-cluster}. Every member reads the same list from the same file. */
    private String votersOfFile(String self, List<Member> oldMembers) throws IOException, ConfigException {
        List<Member> voters = DatabaseSummary.read(file).cluster().voters();
        String text = voters.stream()
                .sorted(Comparator.comparing(Member::name))
                .flatMap(voter -> voter.peerUrls().stream().map(url -> voter.name() + "=" + url))
                .collect(Collectors.joining(","));
        List<String> names = voters.stream().map(Member::name).toList();
        if (!names.contains(self) || names.contains("")) {
            throw new ConfigException("the snapshot has the voters \"" + text + "\", but each needs a name, and " + self
                    + " must be among them; give all members the same --initial-cluster");
        }
        // Those members would refuse the file, and this one would begin a cluster without them.
        List<String> missing = oldMembers.stream()
                .filter(member -> !member.learner() && !member.name().isEmpty())
                .map(Member::name)
                .filter(old -> !names.contains(old))
                .sorted()
                .toList();
        if (!missing.isEmpty()) {
            throw new ConfigException(
                    "the snapshot has the voters \"" + text + "\", but this member's cluster also has "
                            + String.join(", ", missing) + "; give all members the same --initial-cluster");
        }
        return text;
    }

    /** Empty unless a number is given. The value of a metric may have an exponent. */
    private OptionalLong seen() throws ConfigException {
        String text = seenRevision.orElse(EXPORTED);
        if (text.equals(EXPORTED)) {
            return OptionalLong.empty();
        }
        long seen;
        try {
            seen = new BigDecimal(text.strip()).longValueExact();
        } catch (NumberFormatException | ArithmeticException e) {
            seen = -1;
        }
        if (seen < 0 || seen > RevisionBump.FIRST_MAX) {
            throw new ConfigException(
                    "--seen-revision must be a revision or '" + EXPORTED + "', but is \"" + text + '"');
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
