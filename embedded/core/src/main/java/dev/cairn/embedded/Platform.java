package dev.cairn.embedded;

import java.nio.file.FileSystems;
import java.util.List;
import java.util.stream.Collectors;

/** What a member needs of its JVM. Stateless, and without a logger, because it checks that logging works. */
final class Platform {
    private static final List<String> OPENED_PACKAGES = List.of("java.nio", "sun.nio.ch");

    private static final String ALL_MODULES =
            "; on the module path, start with --add-modules=ALL-MODULE-PATH,ALL-DEFAULT";

    private Platform() {}

    /** Call before any class with a logger is used. */
    static void checkLogging() {
        try {
            Class.forName("org.slf4j.Logger").getMethod("atInfo");
        } catch (ClassNotFoundException | NoSuchMethodException e) {
            throw new EmbeddedEtcdException(
                    "Cairn needs org.slf4j:slf4j-api 2.0 or later, but the class path has none or an older one"
                            + ALL_MODULES,
                    e);
        }
    }

    static void checkLmdb() {
        if (!FileSystems.getDefault().supportedFileAttributeViews().contains("posix")) {
            throw new EmbeddedEtcdException("dataDirectory() needs Linux or macOS");
        }
        if (ModuleLayer.boot().findModule("jdk.unsupported").isEmpty()) {
            throw new EmbeddedEtcdException(
                    "dataDirectory() uses LMDB, which needs the JDK's module jdk.unsupported" + ALL_MODULES);
        }
        Module own = Platform.class.getModule();
        if (!OPENED_PACKAGES.stream().allMatch(name -> Object.class.getModule().isOpen(name, own))) {
            String target = own.isNamed() ? own.getName() : "ALL-UNNAMED";
            throw new EmbeddedEtcdException("dataDirectory() uses LMDB, which needs the JVM flags "
                    + OPENED_PACKAGES.stream()
                            .map(name -> "--add-opens=java.base/" + name + "=" + target)
                            .collect(Collectors.joining(" ")));
        }
    }
}
