package dev.cairn.storage.check;

import dev.cairn.gotext.GoErrors;
import dev.cairn.member.api.StartException;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.lmdb.PageCheck;
import dev.cairn.mvcc.inspection.StoreInspection;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.directory.StoppedMember;
import dev.cairn.storage.install.StoreRecovery;
import dev.cairn.wal.EntrySink;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalContents;
import dev.cairn.wal.WalException;
import dev.cairn.wal.WalMetadata;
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
        Log log = log(applied == null ? 0 : applied.index());
        snapshots(log);
        if (log != null && applied != null) {
            compare(log, applied);
            membership(log.contents().metadata());
            if (member.hasStore() && member.database().isPresent()) {
                compareDatabase(log, applied);
            }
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

    /**
     * The data read from a log.
     *
     * @param start the newest snapshot from which a member may start
     */
    private record Log(SnapshotMetadata start, WalContents contents, Reading reading) {}

    /** Counts the entries and finds the term of one of them. */
    private static final class Reading implements EntrySink {
        private final long wanted;

        long entries;

        /** The term of the last entry that the store includes; 0 when the log does not contain it. */
        long termOfWanted;

        Reading(long wanted) {
            this.wanted = wanted;
        }

        @Override
        public void entry(Entry entry) {
            entries++;
            if (entry.index() <= wanted) {
                termOfWanted = entry.index() == wanted ? entry.term() : 0;
            }
        }

        @Override
        public void restart() {
            termOfWanted = 0;
        }
    }

    /** Reads all records of all segments; null when that fails before the end. */
    private @Nullable Log log(long appliedIndex) {
        Path place = member.wal();
        if (!Files.isDirectory(place)) {
            findings.problem("missing WAL directory: " + place);
            return null;
        }
        try {
            findings.at("log", 0, 1);
            List<SnapshotMetadata> recorded = WalReader.validSnapshots(place);
            SnapshotMetadata start = recorded.isEmpty() ? SnapshotMetadata.EMPTY : recorded.get(recorded.size() - 1);
            Reading reading = new Reading(appliedIndex);
            WalContents contents;
            try (WalReader reader = WalReader.open(place, start.index(), start.term())) {
                contents = reader.read(reading);
            }
            findings.fact(place + ": " + contents.metadata() + ", " + reading.entries + " entries after index "
                    + start.index() + ", last index " + contents.lastIndex() + ", commit index "
                    + contents.hardState().commit());
            if (contents.torn()) {
                findings.fact(place + ": torn write at the end, which was never acknowledged;"
                        + " the next start truncates it");
            }
            return new Log(start, contents, reading);
        } catch (IOException e) {
            findings.problem(
                    e instanceof WalException ? String.valueOf(e.getMessage()) : place + ": " + GoErrors.text(e));
            return null;
        }
    }

    private void snapshots(@Nullable Log log) throws IOException {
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

    private void compare(Log log, AppliedState applied) {
        long first = log.start().index();
        long last = log.contents().lastIndex();
        if (applied.index() > last) {
            findings.problem(member.wal() + ": last index is " + last + ", but the store has applied index "
                    + applied.index() + ": acknowledged entries are missing");
        } else if (applied.index() < first) {
            if (!Files.exists(new SnapStore(member.snap()).databaseFile(first))) {
                findings.problem(member.wal() + ": the WAL starts after index " + first
                        + ", but the store has applied index " + applied.index());
            } else {
                findings.fact("the next start replaces the store by the received snapshot of index " + first);
            }
        } else {
            long there = applied.index() == first ? log.start().term() : log.reading().termOfWanted;
            if (applied.index() > 0 && there != applied.term()) {
                findings.problem(member.wal() + ": entry " + applied.index() + " has term " + there + ", but term "
                        + applied.term() + " in the store: store and WAL do not match");
            }
        }
    }

    /** Checks that a start accepts the database of etcd that lies beside the store. */
    private void compareDatabase(Log log, AppliedState applied) {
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
    private void membership(WalMetadata metadata) {
        try {
            member.foreignLog().ifPresent(findings::problem);
            if (member.hasStore()) {
                storedMembers(metadata);
            }
        } catch (UncheckedIOException | IllegalArgumentException | StartException e) {
            findings.problem((member.hasStore() ? member.lmdb() : member.snap()) + ": " + e.getMessage());
        }
    }

    private void storedMembers(WalMetadata metadata) throws StartException {
        try (MvccStore store = member.openStore()) {
            Cluster.View view = new Cluster(new MemberIdentity(metadata.clusterId(), metadata.nodeId()), store).view();
            if (view.removed().contains(metadata.nodeId())) {
                findings.problem("according to the store, " + metadata + " has been removed");
            }
            findings.fact("members: " + view.members().size() + ", cluster version "
                    + (view.version() == null ? "not decided" : view.version()));
        }
    }
}
