package dev.cairn.member.guard;

import static java.util.stream.Collectors.joining;

import dev.cairn.files.Directories;
import dev.cairn.files.RegularFiles;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The clusters that a recovery or a forced start has replaced by the present one, newest first. The initial member
 * writes them to a file beside its log, and each member that joins copies them from a peer. Immutable.
 *
 * <p>A record alone proves nothing, because a recovery may be a drill on a copy whose original goes on.
 * {@link Succession} decides when it takes effect.
 *
 * <p>The text is in hex, with a semicolon between two histories. 0 stands for an ID that is not known.
 *
 * <pre>
 * cluster/bootstrap/member=directory,member=directory/crc32c of a peer URL,crc32c of a peer URL
 * </pre>
 */
public final class SupersededClusters {
    public static final SupersededClusters NONE = new SupersededClusters(List.of());

    private static final String FILE = "supersedes";

    /** The name of the file until the new cluster first serves. It includes what the other file has. */
    private static final String PENDING_FILE = "supersedes.pending";

    /** The text must fit into an HTTP header, so the oldest histories are dropped. This holds 18 of three members. */
    private static final int CHARS_MAX = 3000;

    /** A longer file is damaged. */
    private static final int FILE_BYTES_MAX = 1 << 16;

    /** @param directories the directory ID by member ID */
    private record History(long cluster, long bootstrapId, Map<Long, Long> directories, List<Long> urls) {
        /** Member IDs follow from the flags, so they count only if no random ID is on record. */
        boolean includes(long clusterId, DirectoryIds member, boolean hasServed) {
            if (cluster != 0 && cluster != clusterId) {
                return false;
            }
            Long directory = directories.get(member.owner());
            if (directory != null && directory != 0) {
                return directory == member.directory();
            }
            return bootstrapId != 0 ? bootstrapId == member.bootstrapId() : directory != null && hasServed;
        }

        String text() {
            String members = directories.entrySet().stream()
                    .map(entry -> Long.toHexString(entry.getKey()) + "=" + Long.toHexString(entry.getValue()))
                    .collect(joining(","));
            return Long.toHexString(cluster) + "/" + Long.toHexString(bootstrapId) + "/" + members + "/"
                    + urls.stream().map(Long::toHexString).collect(joining(","));
        }
    }

    private final List<History> histories;
    private final String text;

    private SupersededClusters(List<History> histories) {
        this.histories = histories;
        text = histories.stream().map(History::text).collect(joining(";"));
    }

    /**
     * Adds the history that ends now.
     *
     * @param clusterId 0 if it is not known
     * @param ids the IDs in the surviving directory; null if it has none
     */
    public SupersededClusters and(long clusterId, @Nullable DirectoryIds ids, Collection<Member> members) {
        Map<Long, Long> directories = new LinkedHashMap<>();
        members.forEach(member -> directories.put(member.id(), ids == null ? 0 : ids.directoryOf(member.id())));
        List<Long> urls = members.stream()
                .flatMap(member -> member.peerUrls().stream())
                .map(SupersededClusters::checksum)
                .distinct()
                .toList();
        List<History> all = new ArrayList<>(histories);
        all.add(0, new History(clusterId, ids == null ? 0 : ids.bootstrapId(), directories, urls));
        while (all.size() > 1 && new SupersededClusters(all).text.length() > CHARS_MAX) {
            all.removeLast();
        }
        return new SupersededClusters(List.copyOf(all));
    }

    /**
     * Whether a member must stand down, because the cluster with these records runs at the URL of one of its peers. The
     * URL must have belonged to the member's cluster at the time of the recovery. So a clone with other URLs never
     * stops its original, even if one of them is later added to that cluster by mistake.
     *
     * @param hasServed whether a quorum has accepted the member's directory
     */
    boolean displace(long clusterId, DirectoryIds member, boolean hasServed, String peerUrl) {
        long url = checksum(peerUrl);
        return histories.stream()
                .anyMatch(history -> history.urls().contains(url) && history.includes(clusterId, member, hasServed));
    }

    /** Whether a member that has served belongs to one of these histories. */
    boolean include(long clusterId, DirectoryIds member) {
        return histories.stream().anyMatch(history -> history.includes(clusterId, member, true));
    }

    SupersededClusters without(SupersededClusters others) {
        return new SupersededClusters(histories.stream()
                .filter(history -> !others.histories.contains(history))
                .toList());
    }

    /** Whether this member began the present cluster with {@code --force-new-cluster}, which keeps both of its IDs. */
    boolean wereForcedBy(MemberIdentity member) {
        return newestHas(member.memberId()) && histories.getFirst().cluster() == member.clusterId();
    }

    /** Whether the history that has ended last had a member with this ID. */
    boolean newestHas(long member) {
        return !isEmpty() && histories.getFirst().directories().containsKey(member);
    }

    public boolean isEmpty() {
        return histories.isEmpty();
    }

    private static long checksum(String url) {
        CRC32C crc = new CRC32C();
        crc.update(url.getBytes(StandardCharsets.UTF_8));
        return crc.getValue();
    }

    /** Returns {@link #NONE} if the text is malformed. */
    static SupersededClusters parse(String text) {
        List<History> histories = new ArrayList<>();
        try {
            for (String history : items(text, ";")) {
                String[] fields = history.split("/", -1);
                if (fields.length != 4) {
                    return NONE;
                }
                Map<Long, Long> directories = new LinkedHashMap<>();
                for (String entry : items(fields[2], ",")) {
                    int equals = entry.indexOf('=');
                    if (equals < 0) {
                        return NONE;
                    }
                    directories.put(number(entry.substring(0, equals)), number(entry.substring(equals + 1)));
                }
                List<Long> urls = items(fields[3], ",").stream()
                        .map(SupersededClusters::number)
                        .toList();
                histories.add(new History(number(fields[0]), number(fields[1]), directories, urls));
            }
        } catch (NumberFormatException e) {
            return NONE;
        }
        return new SupersededClusters(histories);
    }

    private static List<String> items(String text, String separator) {
        return text.isEmpty() ? List.of() : List.of(text.split(separator, -1));
    }

    private static long number(String hex) {
        return Long.parseUnsignedLong(hex, 16);
    }

    /** Returns {@link #NONE} if the directory of this log has no readable record. */
    public static SupersededClusters load(Path log) throws IOException {
        Path file = log.resolve(isPending(log) ? PENDING_FILE : FILE);
        return Files.exists(file) && Files.size(file) <= FILE_BYTES_MAX
                ? parse(new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip())
                : NONE;
    }

    static boolean isPending(Path log) {
        return Files.exists(log.resolve(PENDING_FILE));
    }

    /** Keeps these records durably beside the log of a cluster that has not served yet. */
    public void storePending(Path log) throws IOException {
        write(log.resolve(PENDING_FILE));
    }

    /** Records durably that the pending cluster with this log serves. */
    static void confirm(Path log) throws IOException {
        Files.move(log.resolve(PENDING_FILE), log.resolve(FILE), StandardCopyOption.ATOMIC_MOVE);
        Directories.sync(log);
    }

    /** Keeps these records durably beside the log of a member that has joined. */
    void store(Path log) throws IOException {
        write(log.resolve(FILE));
    }

    private void write(Path file) throws IOException {
        RegularFiles.replace(file, (text + "\n").getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public String toString() {
        return text;
    }
}
