package dev.cairn.admin.audit;

import dev.cairn.gotext.GoErrors;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The number and hash of the audit's last line, kept in the data directory. They let the hash chain continue after a
 * restart, even if the audit's files have been moved or deleted. Confined to one thread at a time.
 *
 * <pre>
 * number, 18 digits | blank | hash | blank | path of the audit | line feed
 * </pre>
 *
 * <p>The line is overwritten in place, which needs no free space, and the file is synced only when it is closed.
 */
final class AuditHead implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AuditHead.class);
    private static final Pattern FORMAT = Pattern.compile("([0-9]{18}) ([0-9a-f]{64}) (.*)\n");
    private static final int BYTES_MAX = 1 << 16;

    private final FileChannel channel;
    private final String audit;
    private boolean failing;

    AuditHead(Path memberDirectory, Path audit) throws IOException {
        this.audit = audit.toAbsolutePath().normalize().toString();
        this.channel = FileChannel.open(
                memberDirectory.resolve("audit-head"),
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE);
    }

    /**
     * Returns the number and hash of the last line, without its body. If the head is for an audit at another path, a
     * new chain begins.
     */
    AuditFormat.Line read() throws IOException {
        // The stream is not closed, because that would close the file.
        byte[] bytes = Channels.newInputStream(channel.position(0)).readNBytes(BYTES_MAX);
        Matcher head = FORMAT.matcher(new String(bytes, StandardCharsets.UTF_8));
        return head.lookingAt() && head.group(3).equals(audit)
                ? new AuditFormat.Line(Long.parseLong(head.group(1)), "", head.group(2))
                : AuditFormat.Line.BEFORE_FIRST;
    }

    /** Records the last line. A failure is only logged, because the audit's own file has that line too. */
    void write(AuditFormat.Line last) {
        ByteBuffer rest = StandardCharsets.UTF_8.encode(
                String.format(Locale.ROOT, "%018d %s %s\n", last.sequence(), last.hash(), audit));
        try {
            while (rest.hasRemaining()) {
                channel.write(rest, rest.position());
            }
            failing = false;
        } catch (IOException e) {
            if (!failing) {
                LOG.atWarn()
                        .setMessage("failed to note the last line of the audit in the data directory")
                        .addKeyValue("error", GoErrors.text(e))
                        .log();
            }
            failing = true;
        }
    }

    @Override
    public void close() throws IOException {
        try (channel) {
            channel.force(false);
        }
    }
}
