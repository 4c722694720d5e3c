package dev.cairn.config;

import java.util.Locale;

/**
 * The version that this server reports. Clients select features by the server version, so it is the version of etcd
 * that Cairn implements.
 */
public final class Release {
    /** The etcd release whose behaviour Cairn implements. */
    public static final String ETCD_VERSION = "3.7.5";

    private Release() {}

    /** The four lines of {@code --version}, in etcd's form. */
    public static String versionText() {
        return "etcd Version: " + ETCD_VERSION + "\nGit SHA: " + gitSha() + "\nGo Version: " + runtimeVersion()
                + "\nGo OS/Arch: " + operatingSystem() + "/" + architecture() + "\n";
    }

    /** The commit and the version of this build, in the field where etcd has its commit. */
    public static String gitSha() {
        String version = ownVersion();
        String commit = version.contains("+") ? version.substring(version.lastIndexOf('.') + 1) : "Not provided";
        return commit + " (" + version + ")";
    }

    /** The name and the version of this build. It ends in {@code +DATE.COMMIT} if it was built in a Git checkout. */
    public static String ownVersion() {
        String version = Release.class.getPackage().getImplementationVersion();
        return version == null ? "Cairn" : "Cairn " + version;
    }

    /** The Java version, in the field where etcd has its Go version. */
    public static String runtimeVersion() {
        return "java" + System.getProperty("java.version", "");
    }

    /** The operating system, by Go's name. */
    public static String operatingSystem() {
        String name = System.getProperty("os.name", "").toLowerCase(Locale.ROOT);
        return name.startsWith("mac") ? "darwin" : name.startsWith("windows") ? "windows" : name;
    }

    /** The processor architecture, by Go's name. */
    public static String architecture() {
        String name = System.getProperty("os.arch", "");
        return switch (name) {
            case "x86_64", "amd64" -> "amd64";
            case "aarch64" -> "arm64";
            default -> name;
        };
    }
}
