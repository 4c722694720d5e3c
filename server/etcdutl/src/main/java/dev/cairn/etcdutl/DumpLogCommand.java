package dev.cairn.etcdutl;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.entry.RequestText;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.raftpb.ConfChange;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.EntrySink;
import dev.cairn.wal.WalException;
import dev.cairn.wal.WalReader;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code etcdutl dump log}: shows the entries of a write-ahead log. */
@Command(
        name = "log",
        description = {
            "Prints log entries in the order they were written. An entry replaces earlier ones with the same index.",
            "Values and passwords in requests are omitted. The server may be running."
        },
        mixinStandardHelpOptions = true)
final class DumpLogCommand implements Callable<Integer> {
    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @Parameters(paramLabel = "DATA_DIR", description = "Path to the data directory.")
    private Path dataDir = Path.of("");

    @Option(names = "--wal-dir", description = "Path to the WAL directory, if it is not in the data directory.")
    private Optional<Path> walDir = Optional.empty();

    @Option(names = "--from", description = "First index.", defaultValue = "0")
    private long from;

    @Option(names = "--to", description = "Last index.", defaultValue = "" + Long.MAX_VALUE)
    private long to;

    @Option(names = "--limit", description = "Maximum number of entries, 0 for no limit.", defaultValue = "100")
    private long limit;

    /** Ends the reading when the limit is reached. */
    private static final class LimitReached extends RuntimeException {
        LimitReached() {
            super("limit reached", null, false, false);
        }
    }

    @Override
    public Integer call() throws Exception {
        Output output = Fields.checked(Main.of(spec).output());
        Path wal = walDir.orElseGet(() -> dataDir.resolve("member").resolve("wal"));
        if (!Files.isDirectory(wal)) {
            throw new CommandException("WAL directory not found: " + wal, CommandException.FAILURE);
        }
        PrintWriter out = spec.commandLine().getOut();
        EntrySink shown = new EntrySink() {
            private long count;

            @Override
            public void entry(Entry entry) {
                if (entry.index() < from || entry.index() > to) {
                    return;
                }
                if (limit > 0 && count++ == limit) {
                    throw new LimitReached();
                }
                out.println(fields(entry).render(output));
            }

            @Override
            public void restart() {
                // Entries that were already printed stay printed, as the description says.
            }
        };
        SnapshotMetadata start = start(wal);
        try (WalReader reader = WalReader.open(wal, start.index(), start.term())) {
            reader.read(shown);
        } catch (LimitReached e) {
            spec.commandLine()
                    .getErr()
                    .println("output truncated by --limit; use --limit or --from to print more entries");
        }
        return 0;
    }

    /** The oldest position from which the log can be read. */
    private static SnapshotMetadata start(Path wal) throws Exception {
        List<SnapshotMetadata> places = new ArrayList<>(List.of(SnapshotMetadata.EMPTY));
        places.addAll(WalReader.validSnapshots(wal));
        for (SnapshotMetadata place : places) {
            try (WalReader reader = WalReader.open(wal, place.index(), place.term())) {
                reader.read(EntrySink.DISCARD);
                return place;
            } catch (WalException.NotFound | WalException.SnapshotNotFound e) {
                // Older segments were purged. The next position may still be readable.
                continue;
            }
        }
        throw new CommandException(
                "log in " + wal + " cannot be read from index 0 or from any recorded snapshot",
                CommandException.FAILURE);
    }

    private static Fields fields(Entry entry) {
        Fields fields = new Fields()
                .number("index", entry.index())
                .number("term", entry.term())
                .text("type", entry.type().wireName())
                .number("bytes", entry.data().size());
        if (entry.data().isEmpty()) {
            return fields;
        }
        try {
            if (entry.type() == EntryType.NORMAL) {
                return fields.text("request", RequestText.of(InternalRaftRequest.parseFrom(entry.data())));
            }
            if (entry.type() == EntryType.CONF_CHANGE) {
                ConfChange change = ConfChange.parseFrom(entry.data());
                return fields.text("change", change.getType().name())
                        .text("member", Long.toHexString(change.getNodeId()))
                        .text("context", change.getContext().toStringUtf8());
            }
            return fields.bytes("data", entry.data());
        } catch (InvalidProtocolBufferException e) {
            return fields.text("error", GoErrors.text(e));
        }
    }
}
