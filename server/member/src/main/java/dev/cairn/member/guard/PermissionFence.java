package dev.cairn.member.guard;

import dev.cairn.member.version.LaxReleases;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drops all messages from and to members that run one of the {@link LaxReleases}, while a user lacks the role root. A
 * take-over refuses such peers beforehand. The fence covers what that cannot see: a peer that was down, users that were
 * added later, and a member that has joined with an empty directory. Thread-safe; has at most one entry for each peer.
 */
final class PermissionFence {
    private static final Logger LOG = LoggerFactory.getLogger(PermissionFence.class);

    private final BooleanSupplier hasRestrictedUser;

    /** The release of each member whose latest connection has named a lax one. */
    private final Map<Long, String> lax = new ConcurrentHashMap<>();

    /** The members whose exclusion was logged. */
    private final Set<Long> logged = ConcurrentHashMap.newKeySet();

    /** @param hasRestrictedUser whether authentication is enabled, and a user lacks the role root; must not block */
    PermissionFence(BooleanSupplier hasRestrictedUser) {
        this.hasRestrictedUser = hasRestrictedUser;
    }

    void report(long member, String release) {
        if (LaxReleases.contains(release)) {
            lax.put(member, release);
        } else {
            lax.remove(member);
            logged.remove(member);
        }
    }

    boolean excludes(long member) {
        String release = lax.isEmpty() ? null : lax.get(member);
        if (release == null || !hasRestrictedUser.getAsBoolean()) {
            return false;
        }
        if (logged.add(member)) {
            LOG.atError()
                    .setMessage("ignoring a member whose release applies transactions that Cairn denies to users"
                            + " without the role root; " + LaxReleases.REMEDY)
                    .addKeyValue("remote-peer-id", Long.toHexString(member))
                    .addKeyValue("remote-peer-server-version", release)
                    .log();
        }
        return true;
    }
}
