package dev.cairn.member.corruption;

import dev.cairn.member.api.DamagedMemberException;
import dev.cairn.member.api.Runbook;
import dev.cairn.member.api.StoppedReplicaException;
import dev.cairn.member.history.DivergedException;
import dev.cairn.member.identity.RefusedDirectoryException;
import dev.cairn.member.identity.SupersededException;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.backend.lmdb.LmdbBackend;
import dev.cairn.raft.LostLogException;
import dev.cairn.wal.WalException;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells why a member has failed, at its start or later. Stateless.
 *
 * <p>Damage means that the member's files do not hold what it has written, so that only a copy from another member
 * helps. A full disk, a failed write, wrong flags and files of a newer release are not damage: the files are intact,
 * and new ones would fail in the same way.
 */
public final class Damage {
    /** Causes can form a cycle. */
    private static final int CAUSES_MAX = 32;

    private Damage() {}

    /** What is damaged; empty if the failure has another reason. */
    public static Optional<String> in(Throwable failure) {
        return causes(failure).map(Damage::describe).filter(Objects::nonNull).findFirst();
    }

    /** As {@link #in}, but only if a file fails its own checks. That depends neither on peers nor on mounts. */
    public static Optional<String> byChecksum(Throwable failure) {
        return causes(failure)
                .filter(cause -> !(cause instanceof DamagedMemberException member && member.isIncomplete()))
                .filter(cause -> !(cause instanceof WalException) || cause instanceof WalException.Damaged)
                .map(Damage::describe)
                .filter(Objects::nonNull)
                .findFirst();
    }

    /** The failure itself or its first cause of this type; null if there is none. */
    public static <T> @Nullable T cause(Throwable failure, Class<T> type) {
        return causes(failure)
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElse(null);
    }

    /** The runbook for a failure that ends the member. */
    public static Runbook runbookFor(Throwable failure) {
        if (failure instanceof StoppedReplicaException replica) {
            return replica.runbook();
        }
        if (cause(failure, LostLogException.class) != null || cause(failure, RefusedDirectoryException.class) != null) {
            return Runbook.REPLACE_A_MEMBER;
        }
        if (cause(failure, SupersededException.class) != null) {
            return Runbook.LOST_QUORUM;
        }
        if (cause(failure, DivergedException.class) != null) {
            return Runbook.DIFFERENT_DATA;
        }
        if (in(failure).isPresent()) {
            return Runbook.DAMAGED_MEMBER;
        }
        return causes(failure).anyMatch(Damage::isFullDisk) ? Runbook.FULL_DISK : Runbook.MEMBER_DOWN;
    }

    private static @Nullable String describe(Throwable cause) {
        if (cause instanceof DamagedMemberException member) {
            return member.damage();
        }
        if (cause instanceof DamagedStoreException store) {
            return "the store is damaged: " + store.damage();
        }
        if (LmdbBackend.isDamage(cause)) {
            return "the store is damaged: " + cause.getMessage();
        }
        return cause instanceof WalException log ? log.damage() : null;
    }

    /** The JDK has no type for these errors, only the system's text. */
    private static boolean isFullDisk(Throwable cause) {
        String text = String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT);
        return text.contains("no space left on device") || text.contains("disk quota exceeded");
    }

    private static Stream<Throwable> causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(CAUSES_MAX);
    }
}
