package dev.cairn.member.stop;

import dev.cairn.member.membership.Member;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.backend.lmdb.LmdbBackend;
import dev.cairn.raft.LostLogException;
import dev.cairn.wal.WalException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Why a member has failed, at its start or later. The supervisor derives from it whether a repair helps. Immutable. */
public sealed interface StopReason {
    /**
     * The member's files do not hold what it has written, so that only a copy from another member helps. A full disk, a
     * failed write, wrong flags and files of a newer release leave the files intact, and would fail new ones too.
     */
    sealed interface BadFiles extends StopReason {
        /** What is wrong and where, without advice. */
        String damage();
    }

    /** A file fails its own checks. That depends neither on peers nor on mounts. */
    record Checksum(String damage) implements BadFiles {}

    /** Files are missing or do not belong together. The right ones may exist, on a volume that is not mounted. */
    record Incomplete(String damage) implements BadFiles {}

    /**
     * The directory has no data, although its cluster runs and expects no new member at its URLs. With
     * {@code --auto-join}, every start without data has this reason, before any peer is asked.
     *
     * @param members the members of the cluster, as one of them has reported them
     */
    record NoData(List<Member> members) implements StopReason {}

    /**
     * Other members know this one by another data directory, or belong to another bootstrap.
     *
     * @param isNew whether the directory is new or restored, and was refused before the end of its trial; false for
     *     another bootstrap
     */
    record RefusedDirectory(boolean isNew) implements StopReason {}

    /** A peer knows of entries that the member has acknowledged and that its log lacks. */
    record LostLog() implements StopReason {}

    /**
     * The member has the log of the majority, but other data.
     *
     * @param isOutvoted whether each member of the majority has reached its data by itself, from a state that this
     *     member had too. If not, the majority may consist of copies of one wrong store.
     */
    record Diverged(boolean isOutvoted) implements StopReason {}

    /** The member has applied other entries than the majority, so it may have the only copy of acknowledged writes. */
    record Forked() implements StopReason {}

    /** A cluster and its recovery have met, and this member is on the side that stands down. */
    record Superseded() implements StopReason {}

    /** The member ID is removed. */
    record RemovedId() implements StopReason {}

    /** Any failure that new files would not mend, such as a full disk, a wrong flag or a replica that is too small. */
    record Other(Runbook runbook) implements StopReason {}

    default Runbook runbook() {
        return switch (this) {
            case BadFiles _ -> Runbook.DAMAGED_MEMBER;
            case RefusedDirectory _, LostLog _ -> Runbook.REPLACE_A_MEMBER;
            case Diverged _, Forked _ -> Runbook.DIFFERENT_DATA;
            case Superseded _ -> Runbook.LOST_QUORUM;
            case NoData _, RemovedId _ -> Runbook.MEMBER_DOWN;
            case Other(Runbook given) -> given;
        };
    }

    /** Whether {@code --auto-repair} may act on it. The others need no new files, or a person's judgement. */
    default boolean mayBeRepaired() {
        return switch (this) {
            case Checksum _, NoData _, LostLog _, Diverged _, RemovedId _ -> true;
            case RefusedDirectory(boolean isNew) -> isNew;
            case Incomplete _, Forked _, Superseded _, Other _ -> false;
        };
    }

    /** The reason of the outermost cause that has one. */
    static StopReason of(Throwable failure) {
        // The limit ends a cycle of causes.
        List<Throwable> causes = Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(32)
                .toList();
        return causes.stream()
                .map(StopReason::ofCause)
                .filter(Objects::nonNull)
                .findFirst()
                .orElseGet(() -> new Other(
                        causes.stream().anyMatch(StopReason::isFullDisk) ? Runbook.FULL_DISK : Runbook.MEMBER_DOWN));
    }

    private static @Nullable StopReason ofCause(Throwable cause) {
        return switch (cause) {
            case StopException stop -> stop.reason();
            case LostLogException _ -> new LostLog();
            case DamagedStoreException store -> new Checksum("the store is damaged: " + store.damage());
            case WalException log -> {
                String damage = log.damage();
                if (damage == null) {
                    yield null;
                }
                yield log instanceof WalException.Damaged ? new Checksum(damage) : new Incomplete(damage);
            }
            default -> LmdbBackend.isDamage(cause) ? new Checksum("the store is damaged: " + cause.getMessage()) : null;
        };
    }

    /** The JDK has no type for these errors, only the system's text. */
    private static boolean isFullDisk(Throwable cause) {
        String text = String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT);
        return text.contains("no space left on device") || text.contains("disk quota exceeded");
    }
}
