package dev.cairn.storage.scrub;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cairn.files.RegularFiles;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.stop.StopReason;
import dev.cairn.mvcc.backend.lmdb.PageCheck;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a data directory remembers of the processes that have used it, in {@code member/last-run}: how many have not
 * stopped in order since the store was last verified, and where their log was. Used by one thread at a time, while the
 * directory is locked.
 *
 * <p>A process that damaged pages end by a signal leaves no more trace than one that is killed. So one abrupt end only
 * brings the scrub forward, and costs the restart nothing. Damaged pages then end that process too, and after two
 * abrupt ends the start checks all pages before LMDB sees them.
 *
 * <p>The file is a hint. It is not synced, and a failure to write it is no reason to stop.
 */
public final class LastRun {
    private static final Logger LOG = LoggerFactory.getLogger(LastRun.class);
    private static final int ENDS_BEFORE_CHECK = 2;

    private final Path file;
    private final Path store;

    /** The directory of the log; relative if it moves with the data directory. */
    private final String log;

    /**
     * The content of the file: a digit, a space, the directory, a line feed.
     *
     * @param runs the abrupt ends, plus one while a process runs
     * @param log empty until a start has succeeded
     */
    private record Content(int runs, String log) {}

    public LastRun(Path memberDir, Path walDir) {
        Path member = memberDir.toAbsolutePath().normalize();
        Path wal = walDir.toAbsolutePath().normalize();
        this.file = member.resolve("last-run");
        this.store = member.resolve("lmdb");
        this.log = (wal.startsWith(member) ? member.relativize(wal) : wal).toString();
    }

    /** The directory of the store. */
    Path store() {
        return store;
    }

    /**
     * Counts this process. Call it before the store is opened.
     *
     * @throws StopException when the pages of the store were checked and are damaged
     */
    public void begin() throws IOException, StopException {
        Content before = read();
        int ends = before.runs();
        if (ends >= ENDS_BEFORE_CHECK) {
            LOG.info("checking the pages of the store, because the last processes have ended abruptly");
            Optional<String> damage = PageCheck.run(store);
            if (damage.isPresent()) {
                throw new StopException(
                        new StopReason.Checksum("the store in " + store + " is damaged: " + damage.get()));
            }
            ends = 0;
        }
        write(new Content(ends + 1, before.log()));
    }

    /**
     * The refusal of a start that finds only the log or only the store. If the last start has found both in the same
     * places, the other one is lost. Otherwise the flags may be wrong.
     */
    public StartException missing(String what) {
        return read().log().equals(log)
                ? new StopException(new StopReason.Incomplete(what))
                : new StartException(what + "; check --data-dir and --wal-dir, and if they are right, see "
                        + Runbook.REPLACE_A_MEMBER.link());
    }

    /** Notes that log and store are open. Returns whether the previous process has ended abruptly. */
    boolean opened() {
        int runs = read().runs();
        write(new Content(runs, log));
        return runs > 1;
    }

    /** Forgets the abrupt ends before this process. */
    void verified() {
        write(new Content(1, log));
    }

    /** Notes that this process stops in order. */
    void ended() {
        write(new Content(Math.max(0, read().runs() - 1), log));
    }

    private Content read() {
        try {
            String text = Files.readString(file);
            if (text.matches("(?s)\\d .*\n")) {
                return new Content(text.charAt(0) - '0', text.substring(2, text.length() - 1));
            }
        } catch (NoSuchFileException e) {
            return new Content(0, "");
        } catch (IOException e) {
            warn("failed to read the record of the last run", e);
        }
        // A power loss leaves an empty file.
        return new Content(1, "");
    }

    /** Writes in place, which also works on a full disk. */
    private void write(Content content) {
        ByteBuffer bytes = UTF_8.encode(content.runs() + " " + content.log() + "\n");
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            RegularFiles.writeFully(channel, bytes);
            channel.truncate(bytes.limit());
        } catch (IOException e) {
            warn("failed to write the record of the last run", e);
        }
    }

    private void warn(String message, IOException failure) {
        LOG.atWarn()
                .setMessage(message)
                .addKeyValue("path", file)
                .addKeyValue("error", GoErrors.text(failure))
                .log();
    }
}
