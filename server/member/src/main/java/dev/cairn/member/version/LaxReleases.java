package dev.cairn.member.version;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The releases of etcd that skip checks of permissions in a transaction: for nested transactions, for {@code prev_kv},
 * and for leases. Each member checks an entry for itself, so such a release applies writes that Cairn denies. The two
 * must not share a log while a user lacks the role root. Stateless.
 */
public final class LaxReleases {
    /** What the operator can do about such a member. */
    public static final String REMEDY = "upgrade etcd to 3.5.30, 3.6.11 or later, or stop all members of etcd and then"
            + " start Cairn on each; see docs/operate/migration.md#with-authentication";

    private static final int FIRST_STRICT_PATCH_OF_3_5 = 30;
    private static final int FIRST_STRICT_PATCH_OF_3_6 = 11;
    private static final Pattern RELEASE = Pattern.compile("3\\.([0-6])\\.(\\d{1,9})([-+].*)?");

    private LaxReleases() {}

    /** @param release the server version that a member reports, such as {@code 3.5.9} */
    public static boolean contains(String release) {
        Matcher parts = RELEASE.matcher(release);
        if (!parts.matches()) {
            return false;
        }
        int patch = Integer.parseInt(parts.group(2));
        return switch (parts.group(1)) {
            case "6" -> patch < FIRST_STRICT_PATCH_OF_3_6;
            case "5" -> patch < FIRST_STRICT_PATCH_OF_3_5;
            default -> true;
        };
    }
}
