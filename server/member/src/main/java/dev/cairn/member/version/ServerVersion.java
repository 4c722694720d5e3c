package dev.cairn.member.version;

import dev.cairn.proto.EtcdVersion;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A release, identified by its major and minor version. Immutable.
 *
 * @param major never negative
 * @param minor never negative
 */
public record ServerVersion(long major, long minor) {
    /** The cluster version that is set when the version of some member is unknown and none has been decided before. */
    public static final ServerVersion OLDEST = new ServerVersion(3, 0);

    private static final String IDENTIFIERS = "[0-9A-Za-z.-]*";
    /** A semantic version. Everything after the patch number is ignored. */
    private static final Pattern SEMANTIC =
            Pattern.compile("(\\d{1,18})\\.(\\d{1,18})\\.\\d{1,18}(-" + IDENTIFIERS + ")?(\\+" + IDENTIFIERS + ")?");

    /** The release that this server reports. */
    public static ServerVersion current() {
        return require(EtcdVersion.SERVER);
    }

    /** Parses {@code 3.6.1}, with or without a pre-release suffix; null when the text is not a semantic version. */
    public static @Nullable ServerVersion parse(String text) {
        Matcher matcher = SEMANTIC.matcher(text);
        return matcher.matches()
                ? new ServerVersion(Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(2)))
                : null;
    }

    /** Parses a version from an operator, who may also write {@code 3.6}; null when the text is not a version. */
    public static @Nullable ServerVersion parseShort(String text) {
        ServerVersion full = parse(text);
        return full != null ? full : parse(text + ".0");
    }

    /** Parses a version that is known to be valid. */
    public static ServerVersion require(String text) {
        ServerVersion version = parse(text);
        if (version == null) {
            throw new IllegalStateException("invalid version: " + text);
        }
        return version;
    }

    public boolean isOlderThan(ServerVersion other) {
        return major < other.major || (major == other.major && minor < other.minor);
    }

    /** Whether a cluster of this version may be downgraded to the target, which must be the previous minor release. */
    public boolean mayDowngradeTo(ServerVersion target) {
        return target.major == major && target.minor == minor - 1;
    }

    /** {@code 3.6}: the format for clients. */
    public String shortText() {
        return major + "." + minor;
    }

    /** {@code 3.6.0}: the format in the log and in the store. */
    @Override
    public String toString() {
        return shortText() + ".0";
    }
}
