package dev.cairn.storage.quorum;

import dev.cairn.member.guard.DirectoryIdFile;
import dev.cairn.member.guard.DirectoryIds;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmType;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What the data directory of a stopped member holds. {@link DirectoryInspection} creates it. Immutable.
 *
 * @param log null if the log is unreadable or ignored
 * @param content null if the store is unreadable
 * @param problems why no cluster can be recovered from the directory; empty if one can
 */
public record Survivor(
        Path dataDir, @Nullable Log log, @Nullable Content content, List<String> problems) {

    /** The place of an entry. Ordered as in Raft's elections: a later term wins over a longer log. */
    public record Position(long term, long index) implements Comparable<Position> {
        @Override
        public int compareTo(Position other) {
            return Comparator.comparingLong(Position::term)
                    .thenComparingLong(Position::index)
                    .compare(this, other);
        }

        @Override
        public String toString() {
            return "term " + term + ", index " + index;
        }
    }

    /**
     * @param changesMembers whether an entry that the store lacks changes the members
     * @param idFile null if no release with directory IDs has run on the log, or if their file is damaged
     */
    public record Log(
            MemberIdentity identity,
            Position end,
            long committed,
            boolean changesMembers,
            EntryDigests entries,
            DirectoryIdFile.@Nullable Content idFile) {}

    /**
     * The state at the last applied entry.
     *
     * @param database the file in etcd's format that holds the data; null if the store does
     */
    public record Content(
            Position applied,
            long revision,
            long keys,
            List<Member> members,
            List<AlarmMember> alarms,
            @Nullable Path database) {}

    public boolean isUsable() {
        return problems.isEmpty();
    }

    public Optional<DirectoryIds> ids() {
        return idFile().map(DirectoryIdFile.Content::ids);
    }

    /** Whether a quorum has accepted this directory. Another one may have replaced a directory that had more. */
    public boolean hasServed() {
        return idFile().filter(DirectoryIdFile.Content::served).isPresent();
    }

    private Optional<DirectoryIdFile.Content> idFile() {
        return Optional.ofNullable(log).map(Log::idFile);
    }

    /** Whether the store has a CORRUPT alarm for its own member. */
    public boolean isCorrupt() {
        return log != null
                && content != null
                && content.alarms().stream()
                        .filter(alarm -> alarm.getAlarm() == AlarmType.CORRUPT)
                        .map(AlarmMember::getMemberID)
                        .toList()
                        .contains(log.identity().memberId());
    }

    /** The last entry in the directory; empty if nothing is readable. */
    public Optional<Position> position() {
        return log != null
                ? Optional.of(log.end())
                : Optional.ofNullable(content).map(Content::applied);
    }

    /** The members according to the store. */
    public List<Member> members() {
        return content == null ? List.of() : content.members();
    }

    /** The member to which the directory belongs; empty if the log does not name it or the store does not list it. */
    public Optional<Member> self() {
        return members().stream().filter(this::belongsTo).findFirst();
    }

    public boolean belongsTo(Member member) {
        return log != null && log.identity().memberId() == member.id();
    }
}
