package dev.cairn.config;

import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Finds the manual on this machine. Stateless. */
public final class Manual {
    private Manual() {}

    /** A sentence for help texts. Archives, packages and checkouts have the manual in a directory above the classes. */
    public static String sentence() {
        for (Path above = classes(); above != null; above = above.getParent()) {
            if (Files.exists(above.resolve("docs/operate/runbooks.md"))) {
                return "The manual begins at " + above.resolve("docs/README.md");
            }
        }
        return "The manual begins at docs/README.md in Cairn's archive";
    }

    private static Path classes() {
        try {
            return Path.of(Manual.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException("the location of the classes is not a path", e);
        }
    }
}
