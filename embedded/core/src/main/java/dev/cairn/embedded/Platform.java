package dev.cairn.embedded;

import java.nio.file.FileSystems;

/** What a member needs of its JVM. Stateless, and without a logger, because it checks that logging works. */
final class Platform {
    private Platform() {}

    /** Call before any class with a logger is used. */
    static void checkLogging() {
        try {
            Class.forName("org.slf4j.Logger").getMethod("atInfo");
        } catch (ClassNotFoundException | NoSuchMethodException e) {
            throw new EmbeddedEtcdException(
                    "Cairn needs org.slf4j:slf4j-api 2.0 or later, but the class path has none or an older one"
                            + "; on the module path, start with --add-modules=ALL-MODULE-PATH,ALL-DEFAULT",
                    e);
        }
    }

    static void checkLmdb() {
        if (!FileSystems.getDefault().supportedFileAttributeViews().contains("posix")) {
            throw new EmbeddedEtcdException("dataDirectory() needs Linux or macOS");
        }
    }
}
