package dev.cairn.storage.check;

import dev.cairn.config.ServerConfig;
import dev.cairn.files.DiskReserve;
import dev.cairn.files.RegularFiles;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.stop.StartException;
import dev.cairn.raft.message.EntryType;
import dev.cairn.storage.directory.DataDirectory;
import dev.cairn.storage.directory.EtcdDirectory;
import dev.cairn.storage.recovery.PeerReleases;
import dev.cairn.storage.recovery.StartRules;
import dev.cairn.wal.WalDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/**
 * Tells whether a start would take over a data directory of etcd, by the rules of that start. It creates and changes no
 * file, and etcd may be running. Stateless.
 */
public final class TakeOverCheck {
    /** A read that meets a write of etcd may take it for damage. */
    private static final int ATTEMPTS_WHILE_IN_USE = 3;

    private TakeOverCheck() {}

    /**
     * Reports the obstacles to a move, and what the operator should know about it.
     *
     * @throws StartException when the directory holds no member of etcd that can be described
     */
    public static EtcdDirectory run(ServerConfig config, PeerReleases peers, Findings findings)
            throws IOException, StartException {
        Path snap = config.memberDir().resolve("snap");
        checkLayout(config, snap);
        boolean inUse = WalDirectory.isInUse(config.walDir());
        EtcdDirectory etcd = read(config.walDir(), snap, inUse ? ATTEMPTS_WHILE_IN_USE : 1);
        try {
            new StartRules(config).checkTakeOver(etcd, peers).forEach(findings::fact);
            etcd.membership()
                    .corrections()
                    .forEach(correction -> findings.fact(correction + "; the move corrects that"));
        } catch (StartException e) {
            findings.problem(GoErrors.text(e));
        }
        if (etcd.unapplied().stream().anyMatch(entry -> entry.type() == EntryType.CONF_CHANGE)) {
            findings.fact("the log has later changes of members, which etcd has not applied yet");
        }
        if (inUse) {
            findings.fact("etcd is running, so its keys and values were not read");
        } else {
            DatabaseCheck.run(etcd.database(), findings);
        }
        checkPermissions(config, snap, findings);
        checkDisk(config, Files.size(etcd.database()), findings);
        return etcd;
    }

    private static void checkLayout(ServerConfig config, Path snap) throws IOException, StartException {
        if (DataDirectory.hasStore(config.memberDir())) {
            throw new StartException(config.dataDir()
                    + " has a store of Cairn already; use 'etcdutl check', which also says what to do if etcd has run"
                    + " there since");
        }
        try {
            // Unlike a test for existence, this tells a missing file from a missing permission.
            Files.size(snap.resolve("db"));
        } catch (NoSuchFileException e) {
            throw new StartException("there is no database of etcd in " + snap + "; check --data-dir", e);
        }
        if (!WalDirectory.exists(config.walDir())) {
            throw new StartException("there is no log in " + config.walDir() + "; check --wal-dir");
        }
    }

    private static EtcdDirectory read(Path wal, Path snap, int attempts) throws IOException, StartException {
        for (int attempt = 1; ; attempt++) {
            try {
                return EtcdDirectory.read(wal, snap);
            } catch (IOException | StartException e) {
                if (attempt == attempts) {
                    throw e;
                }
            }
        }
    }

    private static void checkPermissions(ServerConfig config, Path snap, Findings findings) {
        for (Path directory : List.of(config.dataDir(), config.memberDir(), snap, config.walDir())) {
            if (!Files.isWritable(directory)) {
                findings.problem("this user cannot write to " + directory + ", which the server must");
            }
        }
        // A log with rotation creates its directory.
        for (String output : config.log().rotation().isEmpty() ? config.log().outputs() : List.<String>of()) {
            if (output.startsWith("/") && !RegularFiles.mayWrite(Path.of(output))) {
                findings.problem("cannot open --log-outputs: this user cannot create or write " + output);
            }
        }
    }

    private static void checkDisk(ServerConfig config, long databaseBytes, Findings findings) {
        Path lmdb = config.memberDir().resolve("lmdb");
        long free = DiskReserve.freeBytes(Files.exists(lmdb) ? lmdb : config.memberDir());
        if (free < databaseBytes) {
            findings.problem("the disk has " + free + " free bytes, and the new store may need the " + databaseBytes
                    + " bytes of the database again; make room, or run 'etcdctl defrag'");
        }
    }
}
