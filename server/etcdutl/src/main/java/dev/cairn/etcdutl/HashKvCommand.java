package dev.cairn.etcdutl;

import dev.cairn.etcdutl.print.ProgressLine;
import dev.cairn.etcdutl.print.TextTable;
import dev.cairn.json.JsonWriter;
import dev.cairn.member.request.EtcdErrors;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.storage.directory.StoppedMember;
import dev.cairn.storage.snapshot.DatabaseHash;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code etcdutl hashkv}: prints the hash of the key-values. */
@Command(
        name = "hashkv",
        description = {
            "Prints the KV hash of a snapshot, a database or the store in a data directory.",
            "It equals that of 'etcdctl endpoint hashkv', except for log entries that are not in the store yet."
        },
        mixinStandardHelpOptions = true)
final class HashKvCommand implements Callable<Integer> {
    private static final List<String> TITLES = List.of("HASH", "HASH REVISION", "COMPACT REVISION");

    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @Parameters(paramLabel = "FILE|DATA_DIR", description = "Path to the snapshot, database or data directory.")
    private Path place = Path.of("");

    @Option(
            names = "--rev",
            converter = CobraSyntax.Signed.class,
            description = "Maximum revision to hash (default: latest revision).",
            defaultValue = "0")
    private long revision;

    @Override
    public Integer call() throws Exception {
        Output output = Main.of(spec).output();
        if (!Files.exists(place)) {
            throw new CommandException("stat " + place + ": no such file or directory", CommandException.FAILURE);
        }
        HashKv hash;
        try {
            hash = Files.isDirectory(place) ? ofDirectory() : ofFile(place);
        } catch (KvException e) {
            throw new CommandException(
                    EtcdErrors.of(e).message().replace("etcdserver: ", ""), CommandException.FAILURE);
        }
        PrintWriter out = spec.commandLine().getOut();
        String digest = Integer.toUnsignedString(hash.hash());
        String at = Long.toString(hash.hashRevision());
        String compacted = Long.toString(hash.compactRevision());
        switch (output) {
            case SIMPLE -> out.println(digest + ", " + at + ", " + compacted);
            case TABLE -> TextTable.print(out, TITLES, List.of(digest, at, compacted));
            case JSON ->
                out.println(new JsonWriter()
                        .beginObject()
                        .name("hash")
                        .raw(digest)
                        .name("hashRevision")
                        .raw(at)
                        .name("compactRevision")
                        .raw(compacted)
                        .endObject());
            case FIELDS -> {
                out.println("\"Hash\" : " + digest);
                out.println("\"Hash revision\" : " + at);
                out.println("\"Compact revision\" : " + compacted);
            }
        }
        return 0;
    }

    private HashKv ofFile(Path file) throws Exception {
        try (ProgressLine progress = new ProgressLine(spec.commandLine().getErr())) {
            return DatabaseHash.of(file, revision, progress);
        }
    }

    private HashKv ofDirectory() throws Exception {
        try (StoppedMember member =
                StoppedMember.open(place, Optional.empty(), Main.of(spec).timeout())) {
            if (member.database().isPresent()) {
                return ofFile(member.database().get());
            }
            try (MvccStore store = member.openStore()) {
                return store.hashKv(revision);
            }
        }
    }
}
