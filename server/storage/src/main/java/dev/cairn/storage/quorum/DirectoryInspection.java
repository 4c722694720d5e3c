package dev.cairn.storage.quorum;

import com.google.protobuf.ByteString;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.guard.DirectoryIdFile;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.Tables;
import dev.cairn.mvcc.inspection.StoreInspection;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.check.DatabaseCheck;
import dev.cairn.storage.check.Findings;
import dev.cairn.storage.check.MemberCheck;
import dev.cairn.storage.directory.DirectoryFacts;
import dev.cairn.storage.directory.EtcdDirectory;
import dev.cairn.storage.directory.LogFacts;
import dev.cairn.storage.directory.LogTail;
import dev.cairn.storage.directory.Misfit;
import dev.cairn.storage.directory.StoppedMember;
import dev.cairn.storage.directory.StoreFacts;
import dev.cairn.storage.install.DatabaseTables;
import dev.cairn.storage.install.KeyCount;
import dev.cairn.storage.install.StreamFile;
import dev.cairn.storage.quorum.Survivor.Content;
import dev.cairn.storage.quorum.Survivor.Log;
import dev.cairn.storage.quorum.Survivor.Position;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads all that a recovery would use of a data directory: every record of the store, and the log from its newest
 * snapshot on. Damage in other files does not matter. Used once, by one thread. Holds the entries that the store lacks
 * in memory, as a start does, and the keys of a database of etcd.
 */
public final class DirectoryInspection {
    private final StoppedMember member;
    private final WorkProgress progress;
    private final List<String> problems = new ArrayList<>();

    private DirectoryInspection(StoppedMember member, WorkProgress progress) {
        this.member = member;
        this.progress = progress;
    }

    /** @param withoutLog whether to ignore the entries of the log */
    public static Survivor of(Path dataDir, StoppedMember member, boolean withoutLog, WorkProgress progress)
            throws IOException, StartException {
        return new DirectoryInspection(member, progress).run(dataDir, withoutLog);
    }

    private Survivor run(Path dataDir, boolean withoutLog) throws IOException, StartException {
        Content content = content();
        Log log = null;
        SnapshotMetadata start = withoutLog ? null : start();
        if (start != null) {
            StoreFacts store = content == null ? null : storeFacts(start);
            content = store == null ? null : content;
            if (content != null
                    && store != null
                    && store.index() != content.applied().index()) {
                // The member ended while it replaced its store by a snapshot from the leader.
                content = store.isDatabase() ? database(store.place()) : stream(store);
            }
            log = log(start, content == null ? null : store);
            if (log != null && content != null && !member.hasStore()) {
                content = withLoggedMembers(content);
            }
        } else if (withoutLog && content != null) {
            // A recovery replaces the log even if it ignores it.
            member.foreignLog().ifPresent(problems::add);
        }
        return new Survivor(dataDir, log, content, List.copyOf(problems));
    }

    private @Nullable StoreFacts storeFacts(SnapshotMetadata start) {
        try {
            return StoreFacts.read(member.snap(), member.lmdb(), start);
        } catch (IOException e) {
            problems.add(GoErrors.text(e));
            return null;
        }
    }

    private @Nullable Content content() throws IOException, StartException {
        if (!member.hasStore()) {
            Optional<Path> database = member.database();
            if (database.isEmpty()) {
                problems.add("there is no store in " + member.lmdb() + ", and no database of etcd in " + member.snap());
                return null;
            }
            return database(database.get());
        }
        FirstProblem findings = new FirstProblem();
        StoreInspection.Result intact = MemberCheck.store(member, findings);
        if (intact == null || findings.found) {
            return null;
        }
        try (MvccStore store = member.openStore()) {
            return content(intact.applied(), intact.revision(), intact.keys(), store, null);
        }
    }

    private @Nullable Content database(Path file) throws IOException {
        FirstProblem findings = new FirstProblem();
        Optional<AppliedState> applied = DatabaseCheck.run(file, findings);
        if (applied.isEmpty() || findings.found) {
            return null;
        }
        try (BoltFile database = BoltFile.open(file)) {
            DatabaseTables tables = new DatabaseTables(database);
            KeyCount keys = tables.countKeys();
            return content(applied.get(), keys.revision(tables), keys.count(), tables, file);
        }
    }

    private static Content stream(StoreFacts facts) throws IOException {
        StreamFile stream = StreamFile.read(facts.place());
        AppliedState applied = new AppliedState(facts.index(), facts.term(), ByteString.EMPTY);
        return content(
                applied,
                stream.keys().revision(stream.tables()),
                stream.keys().count(),
                stream.tables(),
                facts.place());
    }

    private static Content content(
            AppliedState applied, long revision, long keys, Tables tables, @Nullable Path database) {
        return new Content(
                new Position(applied.term(), applied.index()),
                revision,
                keys,
                new Cluster(new MemberIdentity(0, 0), tables).view().members(),
                new Alarms(tables).list(AlarmType.NONE),
                database);
    }

    /** The buckets of etcd may list former members, and outdated roles and URLs. */
    private Content withLoggedMembers(Content stored) {
        try {
            List<Member> members = EtcdDirectory.read(member.wal(), member.snap())
                    .membership()
                    .cluster()
                    .members();
            return new Content(
                    stored.applied(), stored.revision(), stored.keys(), members, stored.alarms(), stored.database());
        } catch (IOException | StartException e) {
            // A recovery replaces the members, so it must also work on a directory that cannot be taken over.
            return stored;
        }
    }

    private @Nullable SnapshotMetadata start() {
        if (!Files.isDirectory(member.wal())) {
            logProblem("there is no log in " + member.wal() + "; if the member has --wal-dir, give it here too");
            return null;
        }
        try {
            return WalReader.newestSnapshot(member.wal()).orElse(SnapshotMetadata.EMPTY);
        } catch (IOException e) {
            logProblem(GoErrors.text(e));
            return null;
        }
    }

    /** Reads the log also if the store is damaged, because its end tells what is lost with the directory. */
    private @Nullable Log log(SnapshotMetadata start, @Nullable StoreFacts store) throws IOException {
        long applied = store == null ? Long.MAX_VALUE : store.index();
        LogTail tail = new LogTail(start, new AppliedState(applied, 0, ByteString.EMPTY));
        EntryDigests entries = new EntryDigests(start.index());
        LogFacts log;
        try {
            log = LogFacts.read(member.wal(), start, applied, tail.andThen(entries));
        } catch (IOException e) {
            logProblem(GoErrors.text(e));
            return null;
        }
        Misfit misfit = store == null
                ? null
                : Misfit.of(DirectoryFacts.of(member.snap(), member.lmdb(), store, log))
                        .orElse(null);
        if (misfit != null && misfit.isForeign()) {
            problems.add(misfit.text());
            return null;
        }
        if (misfit != null) {
            logProblem(misfit.text());
            return null;
        }
        List<Entry> unapplied = tail.unappliedEntries();
        long term =
                unapplied.isEmpty() ? tail.before().term() : unapplied.getLast().term();
        return new Log(
                log.identity(),
                new Position(term, log.contents().lastIndex()),
                Math.max(log.contents().hardState().commit(), store == null ? 0 : applied),
                unapplied.stream().anyMatch(entry -> entry.type() != EntryType.NORMAL),
                entries,
                DirectoryIdFile.read(member.wal(), log.identity()));
    }

    private void logProblem(String what) {
        boolean storeIsIntact = problems.isEmpty();
        problems.add(what);
        if (storeIsIntact) {
            problems.add("the store is intact; --without-log uses it alone, and loses the entries after it");
        }
    }

    /** Keeps the first problem of a check. {@code etcdutl check} lists them all. */
    private final class FirstProblem implements Findings {
        boolean found;

        @Override
        public void problem(String what) {
            if (!found) {
                found = true;
                problems.add(what);
            }
        }

        @Override
        public void fact(String what) {}

        @Override
        public void at(String step, long done, long all) {
            progress.at(step, done, all);
        }
    }
}
