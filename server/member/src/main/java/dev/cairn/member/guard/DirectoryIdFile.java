package dev.cairn.member.guard;

import dev.cairn.files.Directories;
import dev.cairn.files.RegularFiles;
import dev.cairn.member.membership.MemberIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file with the {@link DirectoryIds} of a member. The directory ID vouches for the votes and entries in the WAL, so
 * the file is in the WAL directory, and is removed whenever the WAL is replaced. Each update replaces the file by a
 * rename. Confined to one thread at a time.
 *
 * <pre>
 * cluster &lt;hex&gt;
 * served &lt;true or false&gt;
 * directories &lt;the IDs&gt;
 * crc32c &lt;hex, of the lines above&gt;
 * </pre>
 */
public final class DirectoryIdFile {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryIdFile.class);

    public static final String NAME = "directory-ids";

    /** A longer file is damaged. */
    private static final int BYTES_MAX = 1 << 16;

    private static final Pattern FIELDS = Pattern.compile("served (\\w+)\ndirectories (\\S+)\n");

    /**
     * @param served whether the member has served clients from this directory for a while, which requires a quorum
     */
    public record Content(DirectoryIds ids, boolean served) {}

    private final Path directory;
    private final long clusterId;
    private final Content found;
    private final SupersededClusters superseded;
    private final boolean isPending;

    /**
     * Reads the file. If it is missing, damaged or of another member, the directory gets a new ID, durably.
     *
     * @param directory the directory of the log
     * @param random returns an ID that no other directory has
     */
    public DirectoryIdFile(Path directory, MemberIdentity identity, LongSupplier random) throws IOException {
        this.directory = directory;
        clusterId = identity.clusterId();
        Content content = read(directory, identity);
        if (content == null) {
            if (Files.exists(directory.resolve(NAME))) {
                LOG.atWarn()
                        .setMessage("the file of directory IDs is damaged or from another member;"
                                + " the directory gets a new ID")
                        .addKeyValue("path", directory.resolve(NAME))
                        .log();
            }
            content = new Content(DirectoryIds.of(identity.memberId(), random.getAsLong()), false);
            write(content);
        } else {
            // The last process may have ended between the rename and its sync.
            Directories.sync(directory);
        }
        found = content;
        superseded = SupersededClusters.load(directory);
        isPending = SupersededClusters.isPending(directory);
    }

    /** The text of the IDs in this WAL directory if its member has served from it; otherwise empty. Changes nothing. */
    public static String servedIds(Path directory) throws IOException {
        Matcher fields = fieldsIn(directory);
        return fields.find() && Boolean.parseBoolean(fields.group(1)) ? fields.group(2) : "";
    }

    /** The IDs of a stopped member, whether it has served or not; null if there are none that can be read. */
    public static @Nullable DirectoryIds storedIds(Path directory) throws IOException {
        Matcher fields = fieldsIn(directory);
        return fields.find() ? DirectoryIds.parse(fields.group(2)) : null;
    }

    private static Matcher fieldsIn(Path directory) throws IOException {
        Path file = directory.resolve(NAME);
        boolean readable = Files.exists(file) && Files.size(file) <= BYTES_MAX;
        return FIELDS.matcher(readable ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8) : "");
    }

    /** Durably gives a stopped member this new ID, as both its directory ID and its bootstrap ID. */
    public static void rebootstrap(Path directory, MemberIdentity identity, long id) throws IOException {
        DirectoryIdFile file = new DirectoryIdFile(directory, identity, () -> id);
        file.write(new Content(file.found.ids().rebootstrapped(id), file.found.served()));
    }

    /** The ID of this data directory. */
    public long directory() {
        return found.ids().directory();
    }

    /** The content of the file when the member started. */
    Content found() {
        return found;
    }

    /** The record beside the file when the member started. */
    SupersededClusters superseded() {
        return superseded;
    }

    /** Whether the cluster that this record begins had not served yet. */
    boolean isPending() {
        return isPending;
    }

    long clusterId() {
        return clusterId;
    }

    /** The directory of the log. */
    Path log() {
        return directory;
    }

    /** Changes nothing. Returns null if the file is missing, damaged or of another member. */
    public static @Nullable Content read(Path directory, MemberIdentity identity) throws IOException {
        Path file = directory.resolve(NAME);
        if (!Files.exists(file)) {
            return null;
        }
        String text = Files.size(file) > BYTES_MAX ? "" : new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        Matcher fields = FIELDS.matcher(text);
        DirectoryIds ids = fields.find() ? DirectoryIds.parse(fields.group(2)) : null;
        if (ids != null && ids.owner() == identity.memberId()) {
            Content content = new Content(ids, Boolean.parseBoolean(fields.group(1)));
            if (text.equals(text(identity.clusterId(), content))) {
                return content;
            }
        }
        return null;
    }

    /** Replaces the content durably. */
    void write(Content content) throws IOException {
        RegularFiles.replace(directory.resolve(NAME), text(clusterId, content).getBytes(StandardCharsets.UTF_8));
    }

    private static String text(long clusterId, Content content) {
        String lines = "cluster " + MemberIdentity.hex(clusterId) + "\nserved " + content.served() + "\ndirectories "
                + content.ids() + "\n";
        CRC32C crc = new CRC32C();
        crc.update(lines.getBytes(StandardCharsets.UTF_8));
        return lines + "crc32c " + Long.toHexString(crc.getValue()) + "\n";
    }
}
