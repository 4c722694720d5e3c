package dev.cairn.supervisor.files;

import dev.cairn.files.RegularFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * An empty file beside the log of a learner that {@code etcdutl member replace} has added, which tells it to
 * {@linkplain SelfPromotion promote itself}. It stays there, because a voter never becomes a learner again. Immutable.
 *
 * @param log the directory of the log
 */
public record PromotionMarker(Path log) {
    private static final String NAME = "promote";

    public void store() throws IOException {
        RegularFiles.replace(log.resolve(NAME), new byte[0]);
    }

    public boolean exists() {
        return Files.exists(log.resolve(NAME));
    }
}
