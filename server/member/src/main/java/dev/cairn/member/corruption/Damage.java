package dev.cairn.member.corruption;

import dev.cairn.member.api.DamagedMemberException;
import dev.cairn.member.api.Runbook;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.backend.lmdb.LmdbBackend;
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
 * helps. A full disk, a failed write, wrong flags and files of a newer release are not damage: the files are sound, and
 * new ones would fail in the same way.
 */
public final class Damage {
    /** Causes can form a cycle. */
    private static final int CAUSES_MAX = 32;

    private Damage() {}

    /** What is damaged; empty if the failure has another reason. */
    public static Optional<String> in(Throwable failure) {
        return causes(failure).map(Damage::describe).filter(Objects::nonNull).findFirst();
    }

    /** The runbook for a failure that ends the member. */
    public static Runbook runbookFor(Throwable failure) {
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
