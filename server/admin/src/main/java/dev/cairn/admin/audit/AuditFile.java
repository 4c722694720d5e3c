package dev.cairn.admin.audit;

import dev.cairn.config.AuditSettings;
import dev.cairn.files.Directories;
import dev.cairn.files.RetiredFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file of the audit, locked against other processes. A full file is renamed to its name plus the number of its
 * first line. When another program has moved or deleted the file, the next lines go to a new one at the same path.
 * Confined to one thread at a time.
 */
final class AuditFile implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AuditFile.class);
    private static final int NUMBER_DIGITS = 15;

    private final Path path;
    private final AuditSettings settings;
    private FileChannel channel;

    /** Distinguishes the open file from another one at the same path; null if the file system has no file keys. */
    private @Nullable Object fileKey;

    /** The end of the last complete line. */
    private long end;

    /** Opens the file. If a crash has torn its last line, the first append overwrites that line. */
    AuditFile(Path given, AuditSettings settings) throws IOException {
        this.path = given.toAbsolutePath();
        this.settings = settings;
        if (Files.exists(path) && !Files.isRegularFile(path)) {
            throw new IOException(path + " is not a regular file; use --audit-log=log for the server's log");
        }
        this.channel = open();
    }

    private FileChannel open() throws IOException {
        boolean posix = path.getFileSystem().supportedFileAttributeViews().contains("posix");
        if (posix && !Files.exists(path)) {
            Files.createFile(path, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            Directories.sync(path.resolveSibling(""));
        }
        // Read the key before opening the file. If the file is moved in between, the next append merely reopens it.
        fileKey = Files.exists(path) ? fileKey() : null;
        FileChannel opened =
                FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
        try {
            if (opened.tryLock() == null) {
                throw new OverlappingFileLockException();
            }
            end = endOfLines(opened);
            return opened;
        } catch (OverlappingFileLockException e) {
            opened.close();
            throw new IOException(path + " is in use; each member needs its own file", e);
        } catch (IOException e) {
            opened.close();
            throw e;
        }
    }

    private @Nullable Object fileKey() throws IOException {
        return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
    }

    private boolean hasMoved() throws IOException {
        try {
            return !Objects.equals(fileKey(), fileKey);
        } catch (NoSuchFileException e) {
            return true;
        }
    }

    /**
     * Returns where the last complete line ends. After a crash, it may be followed by the start of a line or by zeros.
     * Any other text was not written by the audit, so this throws rather than let it be overwritten.
     */
    private long endOfLines(FileChannel file) throws IOException {
        String tail = new String(bytesBefore(file, file.size()), StandardCharsets.ISO_8859_1);
        String torn = tail.substring(tail.lastIndexOf('\n') + 1);
        String start = "{\"seq\":";
        if (!torn.startsWith(start) && !start.startsWith(torn.replace("\0", ""))) {
            throw foreign(path);
        }
        return file.size() - torn.length();
    }

    /** The last line of the audit. If this file is empty, it comes from the newest rotated file. */
    AuditFormat.Line lastLine() throws IOException {
        if (end > 0) {
            return lineBefore(channel, end, path);
        }
        Map.Entry<Long, Path> newest = rotated(path).lastEntry();
        if (newest == null) {
            return AuditFormat.Line.BEFORE_FIRST;
        }
        try (FileChannel file = FileChannel.open(newest.getValue())) {
            return lineBefore(file, file.size(), newest.getValue());
        }
    }

    private static AuditFormat.Line lineBefore(FileChannel file, long offset, Path name) throws IOException {
        String tail = new String(bytesBefore(file, offset), StandardCharsets.UTF_8).stripTrailing();
        return parse(tail.substring(tail.lastIndexOf('\n') + 1), name);
    }

    private static AuditFormat.Line parse(String text, Path name) throws IOException {
        AuditFormat.Line line = AuditFormat.Line.parse(text);
        if (line == null) {
            throw foreign(name);
        }
        return line;
    }

    private static IOException foreign(Path name) {
        return new IOException(name + " holds other text than lines of an audit; move it away");
    }

    private static byte[] bytesBefore(FileChannel file, long offset) throws IOException {
        int length = (int) Math.min(offset, AuditFormat.LINE_BYTES_MAX);
        // The stream is not closed, because that would close the file.
        return Channels.newInputStream(file.position(offset - length)).readNBytes(length);
    }

    /**
     * Appends whole lines. May be repeated after a failure, and then writes all of them again.
     *
     * @param previous the line before them
     */
    void append(byte[] lines, AuditFormat.Line previous) throws IOException {
        if (channel.isOpen() && hasMoved()) {
            close();
            logRotation(previous);
        }
        if (channel.isOpen()) {
            // A tool such as logrotate may have emptied the file.
            end = Math.min(end, channel.size());
        }
        if (channel.isOpen() && end > 0 && end + lines.length > settings.bytesMax()) {
            rotate(previous);
        }
        if (!channel.isOpen()) {
            channel = open();
        }
        channel.truncate(end);
        ByteBuffer rest = ByteBuffer.wrap(lines);
        while (rest.hasRemaining()) {
            channel.write(rest, end + rest.position());
        }
        if (settings.sync()) {
            channel.force(false);
        }
        end += lines.length;
    }

    private void rotate(AuditFormat.Line last) throws IOException {
        String head =
                new String(bytesBefore(channel, Math.min(end, AuditFormat.LINE_BYTES_MAX)), StandardCharsets.UTF_8);
        long first = parse(head.lines().findFirst().orElse(""), path).sequence();
        close();
        Files.move(
                path,
                path.resolveSibling(
                        path.getFileName() + String.format(Locale.ROOT, ".%0" + NUMBER_DIGITS + "d", first)));
        logRotation(last);
        NavigableMap<Long, Path> kept = rotated(path);
        while (settings.filesMax() > 0 && kept.size() > settings.filesMax()) {
            RetiredFile.deleteIfExists(kept.pollFirstEntry().getValue());
        }
    }

    private static void logRotation(AuditFormat.Line last) {
        LOG.atInfo()
                .setMessage("rotated audit file")
                .addKeyValue("last-seq", last.sequence())
                .addKeyValue("last-hash", last.hash())
                .log();
    }

    /** The files that the member itself has rotated, by the number of their first line. */
    static NavigableMap<Long, Path> rotated(Path current) throws IOException {
        Pattern names = Pattern.compile(Pattern.quote(current.getFileName() + ".") + "([0-9]{" + NUMBER_DIGITS + "})");
        NavigableMap<Long, Path> found = new TreeMap<>();
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(current.toAbsolutePath().resolveSibling(""))) {
            for (Path file : files) {
                Matcher name = names.matcher(String.valueOf(file.getFileName()));
                if (name.matches()) {
                    found.put(Long.parseLong(name.group(1)), file);
                }
            }
        }
        return found;
    }

    /** Closes the file without truncating or syncing it. */
    void abandon() throws IOException {
        channel.close();
    }

    @Override
    public void close() throws IOException {
        try (FileChannel closing = channel) {
            if (closing.isOpen()) {
                closing.truncate(end).force(false);
            }
        }
    }
}
