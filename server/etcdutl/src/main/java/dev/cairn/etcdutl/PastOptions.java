package dev.cairn.etcdutl;

import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.client.EtcdClient;
import dev.cairn.config.ConfigException;
import dev.cairn.etcdutl.history.ClusterBackups;
import dev.cairn.etcdutl.history.HistoryWatch;
import dev.cairn.etcdutl.history.KnownTimes;
import dev.cairn.etcdutl.history.Past;
import dev.cairn.etcdutl.history.TypedTime;
import dev.cairn.files.Directories;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KeyText;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.proto.cairnpb.RevisionTimesResponse;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.storage.snapshot.WorkProgress;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Optional;
import java.util.OptionalLong;
import picocli.CommandLine.Option;

/** The options that lead {@code log} and {@code undo} to the cluster's backups. Confined to the main thread. */
final class PastOptions {
    /** Uses the past of a cluster. */
    interface Work {
        int run(Past past) throws Exception;
    }

    @Option(
            names = "--backups",
            paramLabel = "DIR|URL",
            defaultValue = "${env:ETCD_BACKUP_URL:-${env:ETCD_BACKUP_DIR:-}}",
            description = "The cluster's backups (default: ETCD_BACKUP_URL, or ETCD_BACKUP_DIR).")
    private String place = "";

    @Option(
            names = "--backup-key-file",
            defaultValue = "${env:ETCD_BACKUP_KEY_FILE:-}",
            description = BackupPlace.KEY_FILE_HELP)
    private String keyFile = "";

    @Option(
            names = "--branch",
            paramLabel = "ID",
            description = "Reads only this branch of the backups, and no history.")
    private Optional<String> branch = Optional.empty();

    @Option(names = "--temp-dir", description = "Where to put temporary files (default: that of the system).")
    private Path tempDir = Path.of(System.getProperty("java.io.tmpdir"));

    /** @param prefix the user may read it */
    int run(ClusterConnection cluster, ByteString prefix, WorkProgress progress, Work work) throws Exception {
        if (branch.isPresent() && place.isBlank()) {
            throw new CommandException("--branch needs --backups", CommandException.BAD_ARGUMENTS);
        }
        RangeRequest probe = RangeRequest.newBuilder()
                .setKey(KeyRange.ofPrefix(prefix).start())
                .setCountOnly(true)
                .build();
        ResponseHeader now = cluster.callFirst(cluster.endpoints(), KVGrpc::newBlockingStub, kv -> kv.range(probe))
                .getHeader();
        // The member's times are not those of another branch.
        KnownTimes times = new KnownTimes(
                branch.isPresent() ? RevisionTimesResponse.getDefaultInstance() : times(cluster), now.getRevision());
        Path scratch = Files.createTempDirectory(tempDir, "cairn-past-");
        // Downloads have the values of all keys, so a signal must not leave them behind.
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(() -> deleteAtExit(scratch)));
        try (EtcdClient client = cluster.client()) {
            OptionalLong chosen =
                    branch.isEmpty() ? OptionalLong.empty() : OptionalLong.of(PointOptions.branchId(branch.get()));
            ClusterBackups backups = place.isBlank()
                    ? null
                    : new ClusterBackups(this::open, chosen, now.getClusterId(), scratch, progress);
            return work.run(new Past(client, now.getRevision(), times, backups, scratch));
        } finally {
            Directories.deleteTree(scratch);
        }
    }

    private BackupSource open() throws IOException {
        try {
            return new BackupPlace(place.strip(), keyFile.isBlank() ? null : Path.of(keyFile.strip())).backups();
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static void deleteAtExit(Path scratch) {
        try {
            Directories.deleteTree(scratch);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static RevisionTimesResponse times(ClusterConnection cluster) throws IOException, ConfigException {
        try {
            return cluster.callCairn(admin ->
                    admin.withDeadlineAfter(Duration.ofSeconds(5)).revisionTimes(NoArguments.getDefaultInstance()));
        } catch (CommandException | StatusRuntimeException e) {
            // The cluster is etcd, and has no replica that responds.
            return RevisionTimesResponse.getDefaultInstance();
        }
    }

    static HistoryWatch watch(ClusterConnection cluster) {
        return request -> {
            try {
                cluster.callFirst(cluster.endpoints(), WatchGrpc::newBlockingV2Stub, stub -> {
                    request.accept(stub);
                    return stub;
                });
            } catch (ConfigException | CommandException e) {
                throw new IOException(e.getMessage(), e);
            }
        };
    }

    /** The JVM has replaced the bytes of the command line that are no text. */
    static ByteString keys(String prefix) throws CommandException {
        if (prefix.indexOf('\uFFFD') >= 0) {
            throw new CommandException(
                    "the prefix has bytes that are no text; escape them as the help shows",
                    CommandException.BAD_ARGUMENTS);
        }
        return KeyText.parse(prefix);
    }

    static Target.AtTime time(String flag, String text) throws CommandException {
        try {
            return new Target.AtTime(TypedTime.parse(text, ZonedDateTime.now(ZoneId.systemDefault())));
        } catch (ParseException e) {
            throw new CommandException(
                    "invalid " + flag + " " + text + ": " + e.getMessage(), CommandException.BAD_ARGUMENTS);
        }
    }
}
