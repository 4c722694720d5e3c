package dev.cairn.etcdutl;

import static dev.cairn.etcdutl.RecoveryReport.quote;

import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.writer.Timelines;
import dev.cairn.config.BackupSettings;
import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.etcdutl.member.MemberSettings;
import dev.cairn.etcdutl.print.ProgressLine;
import dev.cairn.files.Directories;
import dev.cairn.member.guard.DirectoryIdFile;
import dev.cairn.member.guard.DirectoryIds;
import dev.cairn.member.membership.Member;
import dev.cairn.member.restore.PendingRaise;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.member.stop.StartException;
import dev.cairn.storage.directory.StoppedMember;
import dev.cairn.storage.quorum.DirectoryInspection;
import dev.cairn.storage.quorum.FileExchange;
import dev.cairn.storage.quorum.QuorumRecovery;
import dev.cairn.storage.quorum.RecoveryPlan;
import dev.cairn.storage.quorum.Survivor;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code etcdutl recover}: makes a new cluster from the newest surviving data directory. */
@Command(
        name = "recover",
        description = {
            "Makes a new cluster of one member from the newest data directory of a cluster that has lost its quorum,",
            "or from its backups if they are newer.",
            "Stop all members first. Without --yes, shows the plan and changes nothing. For directories on different",
            "machines, run it on each and compare bootstraps and positions."
        },
        mixinStandardHelpOptions = true)
final class RecoverCommand implements Callable<Integer> {
    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @Parameters(paramLabel = "DATA_DIR", arity = "1..*", description = "Data directories of Cairn or etcd.")
    private List<Path> dataDirs = List.of();

    @Option(names = "--yes", description = "Carry out the plan. The old files are kept.")
    private boolean confirmed;

    @Option(names = "--wal-dir", description = "Path to the WAL directory, if it is not in the data directory.")
    private Optional<Path> walDir = Optional.empty();

    @Option(names = "--without-log", description = "Use only the store, if the WAL is damaged or lost.")
    private boolean withoutLog;

    @Option(
            names = "--initial-advertise-peer-urls",
            split = ",",
            paramLabel = "URL",
            description = "Peer URLs of the member in the new cluster (default: those in the old one).")
    private List<String> peerUrls = new ArrayList<>();

    @Option(
            names = "--bump-revision",
            description = "How much to increase the latest revision, which is then marked as compacted"
                    + " (default: up to the revision of the date).")
    private Optional<Long> bumpRevision = Optional.empty();

    @Option(
            names = "--backups",
            paramLabel = "DIR|URL",
            description =
                    "The cluster's backups (default: ETCD_BACKUP_DIR and ETCD_BACKUP_URL, or ETCD_CONFIG_FILE's).")
    private Optional<String> backups = Optional.empty();

    @Option(names = "--backup-key-file", description = "With --backups: path to the keys of encrypted backups.")
    private Optional<Path> keyFile = Optional.empty();

    @Option(names = "--without-backups", description = "Use only the data directories, although backups may be newer.")
    private boolean withoutBackups;

    @Override
    public Integer call() throws Exception {
        checkArguments();
        List<StoppedMember> locked = new ArrayList<>();
        try {
            for (Path dataDir : dataDirs) {
                locked.add(StoppedMember.open(dataDir, walDir, Main.of(spec).timeout()));
            }
            RecoveryReport report = new RecoveryReport(spec.commandLine().getOut());
            if (!finishInterrupted(report)) {
                recover(locked, report);
            }
        } finally {
            for (StoppedMember member : locked) {
                member.close();
            }
        }
        return 0;
    }

    private void checkArguments() throws CommandException, IOException {
        if (bumpRevision.orElse(1L) <= 0) {
            throw badArguments("--bump-revision must be positive");
        }
        if (backups.isPresent() ? withoutBackups : keyFile.isPresent()) {
            throw badArguments("--backup-key-file needs --backups, which excludes --without-backups");
        }
        if (dataDirs.size() > 1 && (walDir.isPresent() || withoutLog)) {
            throw badArguments("--wal-dir and --without-log describe one member; give one data directory at a time");
        }
        List<Path> seen = new ArrayList<>();
        for (Path dataDir : dataDirs) {
            if (Files.exists(dataDir)) {
                if (seen.contains(dataDir.toRealPath())) {
                    throw badArguments(dataDir + " is given twice");
                }
                seen.add(dataDir.toRealPath());
            }
        }
        if (Main.of(spec).output() != Output.SIMPLE) {
            throw new CommandException("recover only has the output format simple", CommandException.BAD_FEATURE);
        }
    }

    /** Returns whether an earlier run had decided already. */
    private boolean finishInterrupted(RecoveryReport report) throws IOException, CommandException {
        for (Path dataDir : dataDirs) {
            Optional<FileExchange> exchange = FileExchange.interrupted(dataDir);
            if (exchange.isEmpty()) {
                continue;
            }
            if (!confirmed) {
                throw new CommandException(
                        "a recovery was interrupted; finish it with: etcdutl recover --yes " + quote(dataDir),
                        CommandException.FAILURE);
            }
            try (ProgressLine progress = new ProgressLine(spec.commandLine().getErr())) {
                report.finished(dataDir, exchange.get().finish(progress));
            }
            return true;
        }
        return false;
    }

    private void recover(List<StoppedMember> locked, RecoveryReport report) throws Exception {
        List<Survivor> survivors = new ArrayList<>();
        for (int i = 0; i < dataDirs.size(); i++) {
            try (ProgressLine progress = new ProgressLine(spec.commandLine().getErr())) {
                survivors.add(DirectoryInspection.of(dataDirs.get(i), locked.get(i), withoutLog, progress));
            }
            report.survivor(survivors.get(i));
        }
        RecoveryPlan plan = RecoveryPlan.of(survivors);
        Member initialMember = initialMember(plan.chosen());
        long bump = bumpRevision.isPresent() ? bumpRevision.get() : bumpByDate(plan.chosen());
        StoppedMember member = locked.get(survivors.indexOf(plan.chosen()));
        DirectoryIds ids = DirectoryIdFile.storedIds(member.wal());
        Map<Long, Long> terms = ids == null ? Map.of() : Timelines.storedTerms(member.wal(), ids.directory());
        List<BackupSource> places = withoutBackups ? List.of() : openBackups();
        Optional<BackupComparison> compared =
                compare(places, plan.chosen(), member.wal(), ids == null ? 0 : ids.bootstrapId(), terms);
        boolean missesBackups = places.isEmpty() && !terms.isEmpty() && !withoutBackups;
        report.plan(plan, initialMember, bump, compared);
        if (missesBackups) {
            report.uncomparedBackups();
        }
        if (!confirmed) {
            report.confirmation(confirmation(plan.chosen().dataDir()));
        } else if (!survivors.stream().allMatch(Survivor::isUsable)) {
            throw new CommandException(
                    "a directory is not usable, so nothing was changed; to go on without it: "
                            + confirmation(plan.chosen().dataDir()),
                    CommandException.FAILURE);
        } else if (missesBackups) {
            throw new CommandException(
                    "the cluster has backups, which may be newer, so nothing was changed; add --backups with their place,"
                            + " or --without-backups",
                    CommandException.FAILURE);
        } else {
            // A drill has other peer URLs, and leaves the backups to its original.
            if (compared.isPresent()
                    && plan.chosen().members().stream()
                            .anyMatch(old -> old.peerUrls().equals(initialMember.peerUrls()))) {
                OwnBackups.abandon(
                        () -> places,
                        compared.get().found().branch().id(),
                        spec.commandLine().getOut(),
                        err());
            }
            carryOut(member, plan.chosen(), initialMember, bump, compared, report);
        }
        report.nextSteps(plan.chosen(), initialMember);
    }

    private PrintWriter err() {
        return spec.commandLine().getErr();
    }

    private List<BackupSource> openBackups() throws CommandException {
        try {
            if (backups.isPresent()) {
                return List.of(new BackupPlace(backups.get(), keyFile.orElse(null)).backups());
            }
            Optional<BackupSettings> configured = new MemberSettings().backups();
            return configured.isEmpty() ? List.of() : new OwnBackups(configured.get()).openAll();
        } catch (IOException | ConfigException e) {
            throw unusableBackups(e);
        }
    }

    private Optional<BackupComparison> compare(
            List<BackupSource> places, Survivor chosen, Path wal, long bootstrapId, Map<Long, Long> terms)
            throws CommandException, IOException {
        if (places.isEmpty()) {
            return Optional.empty();
        }
        Path scratch = Files.createTempDirectory("cairn-backup-");
        try (ProgressLine progress = new ProgressLine(err())) {
            return BackupComparison.of(
                    places, chosen, bootstrapId, PendingRaise.load(wal).seen(), terms, scratch, progress);
        } catch (IOException e) {
            throw unusableBackups(e);
        } finally {
            Directories.deleteTree(scratch);
        }
    }

    private static CommandException unusableBackups(Exception cause) {
        return new CommandException(
                "cannot compare with the backups: " + Main.reason(cause)
                        + "\nTo go on without them, add --without-backups",
                CommandException.FAILURE);
    }

    private void carryOut(
            StoppedMember member,
            Survivor chosen,
            Member initialMember,
            long bump,
            Optional<BackupComparison> compared,
            RecoveryReport report)
            throws IOException, StartException {
        BackupComparison newer = compared.filter(BackupComparison::isNewer).orElse(null);
        QuorumRecovery.Result result;
        long revision;
        try (ProgressLine progress = new ProgressLine(err())) {
            QuorumRecovery recovery = new QuorumRecovery(member, chosen, progress);
            PointSource point = newer == null
                    ? null
                    : new PointSource(
                            newer.source(),
                            new Target.Latest(Instant.now()),
                            OptionalLong.of(newer.found().branch().id()),
                            /* skipHashCheck= */ false,
                            last -> last + bump,
                            (_, _) -> null,
                            progress);
            result = recovery.run(
                    point == null ? recovery.endOfLog() : point, initialMember.name(), initialMember.peerUrls(), bump);
            revision = point == null ? recovery.revision() : point.plan().revision();
        }
        report.recovered(chosen.dataDir(), revision, result, compared.isPresent());
    }

    /** An earlier recovery from another directory has left no trace in this one, so only the date leads above it. */
    private static long bumpByDate(Survivor chosen) throws IOException {
        long revision = Objects.requireNonNull(chosen.content()).revision();
        return RevisionBump.ofUndated(revision, Instant.now()) - revision;
    }

    /** The member of the old cluster that bootstraps the new one, with the peer URLs that it has there. */
    private Member initialMember(Survivor chosen) throws CommandException, ConfigException {
        List<String> urls = new ArrayList<>();
        for (String url : peerUrls) {
            urls.add(EtcdUrl.parse(url).text());
        }
        // Without the log, only the URLs tell which member it is.
        Optional<Member> known = chosen.self()
                .or(() -> chosen.members().stream()
                        .filter(member -> member.peerUrls().stream().anyMatch(urls::contains))
                        .findFirst());
        if (known.isEmpty() && urls.isEmpty()) {
            throw badArguments(chosen.dataDir()
                    + " does not tell the peer URLs of its member; give them with --initial-advertise-peer-urls");
        }
        return new Member(
                known.map(Member::id).orElse(0L),
                urls.isEmpty() ? known.orElseThrow().peerUrls() : urls,
                false,
                known.map(Member::name).filter(name -> !name.isEmpty()).orElse("default"),
                known.map(Member::clientUrls).orElse(List.of()));
    }

    /** The command that carries out this plan. */
    private String confirmation(Path dataDir) {
        StringBuilder command = new StringBuilder("etcdutl recover --yes " + quote(dataDir));
        walDir.ifPresent(path -> command.append(" --wal-dir=").append(quote(path)));
        if (withoutLog) {
            command.append(" --without-log");
        }
        if (!peerUrls.isEmpty()) {
            command.append(" --initial-advertise-peer-urls=").append(quote(String.join(",", peerUrls)));
        }
        backups.ifPresent(place -> command.append(" --backups=").append(quote(place)));
        keyFile.ifPresent(path -> command.append(" --backup-key-file=").append(quote(path)));
        if (withoutBackups) {
            command.append(" --without-backups");
        }
        bumpRevision.ifPresent(bump -> command.append(" --bump-revision=").append(bump));
        return command.toString();
    }

    private static CommandException badArguments(String message) {
        return new CommandException(message, CommandException.BAD_ARGUMENTS);
    }
}
