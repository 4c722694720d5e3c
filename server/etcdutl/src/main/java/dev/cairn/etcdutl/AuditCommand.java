package dev.cairn.etcdutl;

import dev.cairn.admin.audit.AuditVerifier;
import dev.cairn.json.JsonWriter;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code etcdutl audit}: checks the files of an audit. */
@Command(
        name = "audit",
        description = "Checks the audit of a member.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND")
final class AuditCommand {
    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @Command(
            description = "Checks that no line was changed or removed, in rotated files too.",
            mixinStandardHelpOptions = true)
    void verify(
            @Parameters(index = "0", paramLabel = "FILE", description = "The member's --audit-log.") Path file,
            @Parameters(
                            index = "1..*",
                            paramLabel = "OLDER",
                            description = "Rotated files that are not beside it as FILE.N or FILE-DATE, plain or .gz.")
                    @Nullable
                    List<Path> older,
            @Option(names = "--from", paramLabel = "SEQ", description = "The first line that must be there.") long from,
            @Option(
                            names = "--expect",
                            paramLabel = "HASH",
                            description = "A hash noted earlier, which a line must have.")
                    @Nullable
                    String expected)
            throws Exception {
        AuditVerifier.Result chain = AuditVerifier.verify(file, older == null ? List.of() : older, from, expected);
        PrintWriter out = spec.commandLine().getOut();
        if (Main.of(spec).output().choosesJson()) {
            out.println(new JsonWriter()
                    .beginObject()
                    .field("first", chain.first())
                    .field("last", chain.last())
                    .field("hash", chain.hash())
                    .field("gaps", chain.gaps())
                    .endObject());
            return;
        }
        out.println("lines " + chain.first() + " to " + chain.last() + " are intact; last hash " + chain.hash());
        if (chain.gaps() > 0) {
            out.println(chain.gaps() + " of them report calls that the audit had no room for");
        }
    }
}
