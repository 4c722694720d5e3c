package dev.cairn.storage.check;

import dev.cairn.gotext.GoErrors;
import dev.cairn.member.membership.Cluster;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.lmdb.PageCheck;
import dev.cairn.mvcc.inspection.StoreInspection;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.directory.DirectoryFacts;
import dev.cairn.storage.directory.LogFacts;
import dev.cairn.storage.directory.Misfit;
import dev.cairn.storage.directory.StoppedMember;
import dev.cairn.storage.directory.StoreFacts;
import dev.cairn.storage.install.StoreRecovery;
import dev.cairn.wal.EntrySink;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalContents;
import dev.cairn.wal.WalException;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks the data directory of a member: its store or database, its log, its snapshot files, and whether they match.
 * Used once, by one thread. Holds one record of each in memory.
 */
public final class MemberCheck {
    private final StoppedMember member;
    private final Findings findings;

    private MemberCheck(StoppedMember member, Findings findings) {
        this.member = member;
        this.findings = findings;
    }

    /** Runs all checks and reports to {@code findings}. */
    public static void run(StoppedMember member, Findings findings) throws IOException {
        new MemberCheck(member, findings).run();
    }

    /** Checks only the store, which must exist. Returns null when it is damaged. */
    public static StoreInspection.@Nullable Result store(StoppedMember member, Findings findings) throws IOException {
        return new MemberCheck(member, findings).store();
    }

    private void run() throws IOException {
        AppliedState applied = content();
        SnapshotMetadata start = start();
        StoreFacts store = applied == null || start == null ? null : storeFacts(start);
        LogFacts log = start == null ? null : log(start, store == null ? 0 : store.index());
        snapshots(log);
        if (applied == null || store == null || log == null) {
            return;
        }
        Misfit.of(DirectoryFacts.of(member.snap(), member.lmdb(), store, log))
                .ifPresent(misfit -> findings.problem(misfit.text()));
        if (store.index() != applied.index()) {
            findings.fact("the next start replaces the store by the received snapshot of index " + store.index());
        }
        if (member.hasStore()) {
            membership(store.members(), log);
        }
        if (member.hasStore() && member.database().isPresent()) {
            compareDatabase(log, applied);
        }
    }

    /** The last entry that the store includes; null when it cannot be determined. */
    private @Nullable AppliedState content() throws IOException {
        Optional<Path> database = member.database();
        AppliedState applied = database.isPresent()
                ? DatabaseCheck.run(database.get(), findings).orElse(null)
                : null;
        if (member.hasStore()) {
            StoreInspection.Result intact = store();
            return intact == null ? null : intact.applied();
        }
        if (database.isEmpty()) {
            findings.problem("neither a store (" + member.lmdb() + ") nor a database ("
                    + member.snap().resolve("db") + ") exists");
        }
        return applied;
    }

    private StoreInspection.@Nullable Result store() throws IOException {
        Path place = member.lmdb();
        if (Files.size(place.resolve("data.mdb")) == 0) {
            // LMDB would create a new store in an empty file.
            findings.problem(place.resolve("data.mdb") + " is empty");
            return null;
        }
        Optional<String> pages = PageCheck.run(place);
        if (pages.isPresent()) {
            // LMDB might not survive reading the records.
            findings.problem(place + ": " + pages.get());
            return null;
        }
        try {
            StoreInspection.Result result =
                    StoreInspection.run(StoreOptions.lmdb(place, 0), new StoreInspection.Listener() {
                        @Override
                        public void problem(String what) {
                            findings.problem(place + ": " + what);
                        }

                        @Override
                        public void at(String table, long done, long all) {
                            findings.at(table, done, all);
                        }
                    });
            findings.fact(place + ": " + result.records() + " records, " + result.keys() + " keys at revision "
                    + result.revision() + ", compacted revision " + result.compacted() + ", applied index "
                    + result.applied().index() + ", term " + result.applied().term());
            return result.problems() == 0 ? result : null;
        } catch (DamagedStoreException e) {
            findings.problem(place + ": " + e.damage());
        } catch (BackendException e) {
            findings.problem(place + ": " + e.getMessage());
        }
        return null;
    }

    private @Nullable StoreFacts storeFacts(SnapshotMetadata start) {
        try {
            return StoreFacts.read(member.snap(), member.lmdb(), start);
        } catch (IOException | UncheckedIOException | IllegalArgumentException e) {
            findings.problem((member.hasStore() ? member.lmdb() : member.snap()) + ": " + e.getMessage());
            return null;
        }
    }

    /** Reads all records of all segments, and returns the newest snapshot record; null when that fails. */
    private @Nullable SnapshotMetadata start() {
        if (!Files.isDirectory(member.wal())) {
            findings.problem("missing WAL directory: " + member.wal());
            return null;
        }
        try {
            findings.at("log", 0, 1);
            List<SnapshotMetadata> recorded = WalReader.validSnapshots(member.wal());
            return recorded.isEmpty() ? SnapshotMetadata.EMPTY : recorded.getLast();
        } catch (IOException e) {
            logProblem(e);
            return null;
        }
    }

    private @Nullable LogFacts log(SnapshotMetadata start, long applied) {
        try {
            LogFacts log = LogFacts.read(member.wal(), start, applied, EntrySink.DISCARD);
            WalContents contents = log.contents();
            findings.fact(member.wal() + ": " + contents.metadata() + ", " + (contents.lastIndex() - start.index())
                    + " entries after index " + start.index() + ", last index " + contents.lastIndex()
                    + ", commit index " + contents.hardState().commit());
            if (contents.torn()) {
                findings.fact(member.wal() + ": torn write at the end, which was never acknowledged;"
                        + " the next start truncates it");
            }
            return log;
        } catch (IOException e) {
            logProblem(e);
            return null;
        }
    }

    private void logProblem(IOException e) {
        findings.problem(
                e instanceof WalException ? String.valueOf(e.getMessage()) : member.wal() + ": " + GoErrors.text(e));
    }

    private void snapshots(@Nullable LogFacts log) throws IOException {
        if (!Files.isDirectory(member.snap())) {
            return;
        }
        for (Path file : new SnapStore(member.snap()).unreadable()) {
            findings.problem(file + ": invalid snapshot file or checksum mismatch");
        }
        if (log == null || log.start().index() == 0) {
            return;
        }
        String name = String.format(
                "%016x-%016x.snap", log.start().term(), log.start().index());
        Path file = member.snap().resolve(name);
        if (!Files.exists(file)) {
            // This server does not need the file, because its store contains the members. etcd does.
            String what = "missing " + file + ", the newest snapshot recorded in the WAL";
            if (member.hasStore()) {
                findings.fact(what + "; only etcd needs it");
            } else {
                findings.problem(what);
            }
        }
    }

    /** Checks that a start accepts the database of etcd that lies beside the store. */
    private void compareDatabase(LogFacts log, AppliedState applied) {
        try {
            StoreRecovery.conflict(member.wal(), member.snap(), member.lmdb(), applied.index(), log.start())
                    .ifPresentOrElse(
                            findings::problem,
                            () -> findings.fact("both a store and a database exist: the next start uses the store"));
        } catch (IOException e) {
            findings.problem("cannot compare the database with the store: " + GoErrors.text(e));
        }
    }

    /** Checks that the member belongs to its own cluster. */
    private void membership(Cluster.View view, LogFacts log) {
        if (view.removed().contains(log.identity().memberId())) {
            findings.problem("according to the store, " + log.contents().metadata() + " has been removed");
        }
        findings.fact("members: " + view.members().size() + ", cluster version "
                + (view.version() == null ? "not decided" : view.version()));
    }
}
